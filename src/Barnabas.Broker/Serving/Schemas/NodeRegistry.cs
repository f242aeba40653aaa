using System.Net;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Background;
using Barnabas.Network.Security;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// A broker's registry, from its first use until the broker stops. It answers from memory, catches up with the leader before any answer that could be stale, and
/// forwards changes to the leader. Thread-safe.
/// </summary>
internal sealed class NodeRegistry
{
    /// <summary>Limits the calls that wait for a thread or for another broker.</summary>
    public const int MaxWaitingCalls = 2000;

    private const long MaxWaitingBytes = 64 * 1024 * 1024;

    private readonly RegistryContext _context;
    private readonly RegistryDecider _decider;
    private readonly RegistryWriter _writer;
    private readonly SharedRounds<string?> _creation;
    private readonly OnceAMinute _warnings;
    private readonly Lock _gate = new();
    private (int Calls, long Bytes) _waiting;

    public NodeRegistry(RegistryContext context)
    {
        _warnings = new OnceAMinute(context.Node.Time);
        _context = context;
        var memory = new RegistryMemory(context.Node.Memory);
        Follower = new(context, memory);
        _decider = new(context, memory);
        _writer = new(context, Follower, _decider);
        _creation = new("creating the topic of the schema registry", context.Tasks, CreateTopicAsync);
        context.Tasks.StartLoop("refreshing the schema registry", Follower.RefreshAsync);
    }

    public RegistryFollower Follower { get; }

    /// <inheritdoc cref="SchemasPart.ServeAsync"/>
    public async Task<RegistryResponse> ServeAsync(RegistryRequest request, KafkaPrincipal principal, IPAddress client, CancellationToken cancellation)
    {
        var response = _context.Topic.FindError() is { } error ? RegistryRefusals.Unusable(Warn(error)) : null;
        using var memory = _decider.OpenMemory(principal, client);
        Call call = new(request, principal, client, RegistryAccess.Of(_context, principal, client), memory);
        if (response is null && RegistryDecider.IsQuick(request))
        {
            call.DecidedOn = Follower.Known;
            call.Decision = _decider.Decide(call.DecidedOn, request, call.Access, call.Memory);
            response = call.Decision.SafeWhenBehind ? call.Decision.Response : null;
        }

        response ??= await WaitAsync(call, cancellation).ConfigureAwait(false);
        _context.Metrics.OnCall(response.Status);
        bool isAllowed = response.Status != (int)HttpStatusCode.Forbidden;
        _context.Node.Audit?.NoteCall(AccessAudit.Registry, client, principal, request.Method, request.Target, isAllowed);
        return response;
    }

    /// <summary>Answers <see cref="RegistryQueryKind.Write"/>.</summary>
    public async Task<RegistryReply> WriteAsync(RegistryQuery query, ForwardedCall call)
    {
        if (!TryEnter(call.Body.Length))
        {
            return new(ErrorCode.LeaderNotAvailable, $"too many calls are waiting on broker {_context.Node.Id}");
        }

        try
        {
            return await _writer.WriteAsync(query, call).ConfigureAwait(false);
        }
        finally
        {
            Leave(call.Body.Length);
        }
    }

    /// <inheritdoc cref="RegistryWriter.AdoptAsync"/>
    public Task<bool> AdoptAsync(Guid topicId) => _writer.AdoptAsync(topicId);

    /// <summary>Waits until no write touches the log any more. Call it after the stop has begun.</summary>
    public Task DrainAsync() => _writer.DrainAsync();

    /// <summary>Returns why the topic could not be created, or null.</summary>
    private async Task<string?> CreateTopicAsync()
    {
        if (_context.Topic.Current is not null)
        {
            return null;
        }

        try
        {
            return await _context.Tasks.UntilStopping(_context.Topic.CreateAsync()).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_context.Tasks.IsStopping)
        {
            return "the broker is stopping";
        }
    }

    private async Task<RegistryResponse> WaitAsync(Call call, CancellationToken cancellation)
    {
        if (call.Request.Body.Length > RegistryApi.MaxBodyBytes)
        {
            return RegistryErrors.TooLarge($"The body has {call.Request.Body.Length} bytes, but the limit is {RegistryApi.MaxBodyBytes}.");
        }

        if (!TryEnter(call.Request.Body.Length))
        {
            return RegistryRefusals.Unavailable(Warn("too many calls are waiting"));
        }

        using var timeout = new CancellationTokenSource(RegistryTimeouts.Call, _context.Node.Time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _context.Stopping, cancellation);
        try
        {
            for (int attempt = 0; ; attempt++)
            {
                if (await AttemptAsync(call, any.Token).ConfigureAwait(false) is { } response)
                {
                    return response;
                }

                await _context.BackOffAsync(attempt, any.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            string reason = _context.Stopping.IsCancellationRequested ? "the broker is stopping" : Warn(call.WaitReason);
            return call.Committed ?? (call.MayBeWritten ? RegistryRefusals.Uncertain(reason) : RegistryRefusals.Unavailable(reason));
        }
        finally
        {
            Leave(call.Request.Body.Length);
        }
    }

    /// <summary>Returns null if the call has to be tried again.</summary>
    private async Task<RegistryResponse?> AttemptAsync(Call call, CancellationToken cancellation)
    {
        if (!RegistryApi.IsWrite(call.Request) && (await DecideAsync(call, Follower.Known, cancellation).ConfigureAwait(false)).SafeWhenBehind)
        {
            return call.Decision.Response;
        }

        var (snapshot, doubt) = await Follower.CatchUpAsync().WaitAsync(cancellation).ConfigureAwait(false);
        call.WaitReason = doubt ?? call.WaitReason;
        var decision = await DecideAsync(call, doubt is null ? snapshot.State : Follower.Known, cancellation).ConfigureAwait(false);
        if (decision.Records.Count == 0)
        {
            return doubt is null || decision.SafeWhenBehind ? decision.Response : null;
        }

        if (doubt is not null)
        {
            return null;
        }

        if (_context.Topic.Current is not { } topic)
        {
            call.WaitReason = await _creation.NextAsync().WaitAsync(cancellation).ConfigureAwait(false) ?? call.WaitReason;
            return _context.Topic.Current is null ? null : await AttemptAsync(call, cancellation).ConfigureAwait(false);
        }

        return await ForwardAsync(call, topic.Id, topic.Partitions[0].Leader, topic.Partitions[0].LeaderEpoch, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<RegistryDecision> DecideAsync(Call call, RegistryState state, CancellationToken cancellation)
    {
        if (!ReferenceEquals(call.DecidedOn, state))
        {
            // The earlier response must not stay in memory beside the new one.
            call.Decision = default;
            call.Decision = await _decider.DecideAsync(state, call.Request, call.Access, call.Memory, cancellation).ConfigureAwait(false);
            call.DecidedOn = state;
        }

        return call.Decision;
    }

    private async Task<RegistryResponse?> ForwardAsync(Call call, Guid topicId, int leader, int leaderEpoch, CancellationToken cancellation)
    {
        var request = call.Request;
        RegistryQuery query = new(RegistryQueryKind.Write, topicId, leaderEpoch)
        {
            Call = new(call.Principal, call.Client, request.Method, request.Target, request.Body.ToArray()),
        };
        bool wasUncertain = call.MayBeWritten;
        call.MayBeWritten = true;
        var reply = await _context.Peers.AskAsync(leader, query).WaitAsync(cancellation).ConfigureAwait(false);
        if (reply.Error == ErrorCode.None)
        {
            // Otherwise this broker could go on serving a schema that the caller has just deleted.
            call.Committed = new((int)reply.Number, reply.Data);
            await Follower.CatchUpAsync().WaitAsync(cancellation).ConfigureAwait(false);
            return call.Committed;
        }

        if (reply.IsIgnored)
        {
            return RegistryRefusals.ReadOnly($"broker {leader} leads {SchemasTopic.Name} and has no registry. Make a broker of Barnabas with a registry the leader");
        }

        bool isUncertain = reply.Error is ErrorCode.RequestTimedOut or ErrorCode.NetworkException;
        (call.WaitReason, call.MayBeWritten) = (reply.Message!, wasUncertain || isUncertain);

        // Registering and setting can be repeated. Deleting the latest version twice would delete two.
        return isUncertain && request.Method == "DELETE" ? RegistryRefusals.Uncertain(Warn(call.WaitReason)) : null;
    }

    private bool TryEnter(int bytes)
    {
        lock (_gate)
        {
            bool fits = _waiting.Calls < MaxWaitingCalls && _waiting.Bytes + bytes <= MaxWaitingBytes;
            _waiting = fits ? (_waiting.Calls + 1, _waiting.Bytes + bytes) : _waiting;
            return fits;
        }
    }

    private void Leave(int bytes)
    {
        lock (_gate)
        {
            _waiting = (_waiting.Calls - 1, _waiting.Bytes - bytes);
        }
    }

    /// <summary>Logs why a call failed, at most once a minute, and returns the reason.</summary>
    private string Warn(string reason)
    {
        if (_warnings.TryPass())
        {
            RegistryLog.Unavailable(_context.Logger, reason);
        }

        return reason;
    }

    /// <summary>A call, with what its attempts have achieved.</summary>
    private sealed record Call(RegistryRequest Request, KafkaPrincipal Principal, IPAddress Client, IRegistryAccess Access, CallMemory Memory)
    {
        public RegistryState? DecidedOn { get; set; }

        public RegistryDecision Decision { get; set; }

        public string WaitReason { get; set; } = $"it is busy, or waits for the leader of {SchemasTopic.Name}";

        public bool MayBeWritten { get; set; }

        public RegistryResponse? Committed { get; set; }
    }
}
