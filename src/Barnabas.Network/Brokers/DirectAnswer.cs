using Barnabas.Network.Connecting;
using Barnabas.Threading;

namespace Barnabas.Network.Brokers;

/// <summary>
/// A response as a task whose continuation runs on the thread that received it. Meant for our own continuations that are short and very frequent. Failures
/// continue on another thread, because they may be detected under any lock. Thread-safe.
/// </summary>
internal sealed class DirectAnswer(Threads threads) : IResponseReceiver
{
    private readonly TaskCompletionSource<ResponseFrame> _source = new();

    /// <summary>Returns the response, which the caller must dispose. If the wait is cancelled, a response that arrives later is disposed here.</summary>
    public async Task<ResponseFrame> WaitAsync(CancellationToken cancellation)
    {
        try
        {
            return await _source.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = DropAsync();
            throw;
        }
    }

    public void OnResponse(ResponseFrame response) => _source.SetResult(response);

    public void OnFailure(IOException failure) =>
        threads.Post(() => _source.SetException(failure));

    private async Task DropAsync()
    {
        await ((Task)_source.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_source.Task.IsCompletedSuccessfully)
        {
            _source.Task.Result.Dispose();
        }
    }
}
