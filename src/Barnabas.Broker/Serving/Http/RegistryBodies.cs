using System.Buffers;
using Barnabas.Schemas.Rest;

#pragma warning disable RS0030 // Only HTTP servers call this. They run on the thread pool, and never in a simulation.

namespace Barnabas.Broker.Http;

/// <summary>Reads the bodies of the registry's requests, and bounds their size, their time and how many are handled at once. Thread-safe.</summary>
internal sealed class RegistryBodies(TimeProvider time)
{
    /// <summary>Parsing takes the processor, and a write may wait for a leader.</summary>
    private const int MaxAtOnce = 32;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _places = new(MaxAtOnce);

    /// <summary>Passes the whole body to <paramref name="serve"/>, or returns an error.</summary>
    public async Task<RegistryResponse> ServeAsync(Stream input, Func<ReadOnlyMemory<byte>, Task<RegistryResponse>> serve, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        ArrayBufferWriter<byte> body = new();
        try
        {
            // The server's stream reserves the memory. A place is taken only afterwards, so slow clients hold none.
            if (!await ReadAsync(input, body, RegistryApi.MaxBodyBytes, either.Token).ConfigureAwait(false))
            {
                return TooLarge();
            }

            await _places.WaitAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return RegistryErrors.Of(408, $"The request took over {Timeout.TotalSeconds} s to arrive, or the registry is too busy. Try again.");
        }
        catch (IOException e)
        {
            return RegistryErrors.Of(400, $"The request's body cannot be read: {e.Message}");
        }

        try
        {
            return await serve(body.WrittenMemory).ConfigureAwait(false);
        }
        finally
        {
            _places.Release();
        }
    }

    public static RegistryResponse TooLarge() =>
        RegistryErrors.TooLarge($"The request is larger than {RegistryApi.MaxBodyBytes} bytes. Split the schema, and join the parts by references.");

    /// <summary>Returns false if the body is longer than the limit.</summary>
    private static async Task<bool> ReadAsync(Stream input, ArrayBufferWriter<byte> body, int limit, CancellationToken cancellation)
    {
        while (body.WrittenCount <= limit)
        {
            int read = await input.ReadAsync(body.GetMemory(4096), cancellation).ConfigureAwait(false);
            if (read == 0)
            {
                return true;
            }

            body.Advance(read);
        }

        return false;
    }
}
