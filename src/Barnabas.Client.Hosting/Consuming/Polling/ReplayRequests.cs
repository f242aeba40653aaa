namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>The replays that the application has asked for and the poll loop has yet to carry out. Thread-safe.</summary>
internal sealed class ReplayRequests
{
    private readonly Lock _gate = new();
    private readonly Queue<Request> _requests = [];
    private bool _isClosed;

    public Task<IReadOnlyDictionary<TopicPartition, long>> Add(DateTimeOffset from, CancellationToken cancellation)
    {
        var request = new Request(from, new(TaskCreationOptions.RunContinuationsAsynchronously), cancellation);
        lock (_gate)
        {
            if (_isClosed)
            {
                request.Outcome.SetException(Stopped());
            }
            else
            {
                _requests.Enqueue(request);
            }
        }

        return request.Outcome.Task;
    }

    /// <summary>The oldest open request. It stays until it has an outcome, so that a transient failure only delays it.</summary>
    public Request? Peek()
    {
        lock (_gate)
        {
            while (_requests.TryPeek(out Request? first) && (first.Outcome.Task.IsCompleted || first.Cancellation.IsCancellationRequested))
            {
                _requests.Dequeue().Outcome.TrySetCanceled(first.Cancellation);
            }

            return _requests.TryPeek(out Request? open) ? open : null;
        }
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            while (_requests.TryDequeue(out Request? request))
            {
                request.Outcome.TrySetException(Stopped());
            }
        }
    }

    private static InvalidOperationException Stopped() => new("The hosted consumer has stopped, so it cannot replay.");

    internal sealed record Request(
        DateTimeOffset From, TaskCompletionSource<IReadOnlyDictionary<TopicPartition, long>> Outcome, CancellationToken Cancellation);
}
