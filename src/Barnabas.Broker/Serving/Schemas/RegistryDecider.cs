using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Network.Security;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Schemas;

/// <summary>Applies the registry's rules. Calls that may parse or compare schemas run on its own two threads, so that they cannot starve the broker. Thread-safe.</summary>
internal sealed class RegistryDecider(RegistryContext context, RegistryMemory memory)
{
    private readonly RegistryApi _api = new(context.Node.Identity.ClusterId, memory);
    private readonly DiskThreads _threads = new(context.Node.Threads, "schema registry", static () => 2);

    /// <summary>Whether a call only looks something up. A parameter, also an escaped one, may ask for a format for which the schema is parsed.</summary>
    public static bool IsQuick(RegistryRequest request) => request.Method == "GET"
        && request.Target.AsSpan(request.Target.IndexOf('?', StringComparison.Ordinal) is >= 0 and int query ? query : request.Target.Length) is var parameters
        && !parameters.Contains("format", StringComparison.Ordinal) && !parameters.Contains('%');

    public CallMemory OpenMemory(KafkaPrincipal principal, IPAddress client) =>
        new(context.Node.Memory, MemoryOwners.Of(principal.ToString(), client));

    public ValueTask<RegistryDecision> DecideAsync(
        RegistryState state, RegistryRequest request, IRegistryAccess access, CallMemory held, CancellationToken cancellation) =>
        IsQuick(request) ? new(Decide(state, request, access, held)) : new(OffloadDecisionAsync(state, request, access, held, cancellation));

    /// <summary>Decides on the caller's thread.</summary>
    public RegistryDecision Decide(RegistryState state, RegistryRequest request, IRegistryAccess access, CallMemory held) =>
        Run(state, request, access, held, CancellationToken.None);

    private RegistryDecision Run(
        RegistryState state, RegistryRequest request, IRegistryAccess access, CallMemory held, CancellationToken cancellation)
    {
        try
        {
            return _api.Decide(state, request, access, held, cancellation);
        }
        catch (ConnectionRefusedException early)
        {
            return new(RegistryRefusals.Unavailable(early.Message), [], SafeWhenBehind: true);
        }
        catch (Exception failure)
        {
            RegistryLog.Failed(context.Logger, failure, $"serve a {request.Method} call");
            return new(RegistryErrors.Of(500, "The schema registry failed to serve the call. See the broker's log."), [], SafeWhenBehind: true);
        }
    }

    private async Task<RegistryDecision> OffloadDecisionAsync(
        RegistryState state, RegistryRequest request, IRegistryAccess access, CallMemory held, CancellationToken cancellation)
    {
        // The caller may have left, and reused its buffer, by the time a thread is free.
        request = request with { Body = request.Body.ToArray() };
        var decision = await _threads.Run(() => cancellation.IsCancellationRequested ? default : Run(state, request, access, held, cancellation))
            .WaitAsync(cancellation).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();

        // Gives the thread back for the next decision.
        await context.Node.Threads.Yield().ConfigureAwait(false);
        return decision;
    }
}
