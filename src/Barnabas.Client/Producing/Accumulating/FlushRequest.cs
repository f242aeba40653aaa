namespace Barnabas.Client.Producing.Accumulating;

/// <summary>A flush: waits until all batches that exist when it starts have completed. Owned by the sender's loop, except for its task.</summary>
internal sealed class FlushRequest
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _left;

    public Task Done => _done.Task;

    public void Add(ProducerBatch batch)
    {
        batch.IsDue = true;
        (batch.Flushes ??= []).Add(this);
        _left++;
    }

    /// <summary>Counts the second half of an added batch that was split.</summary>
    public void OnSplit() => _left++;

    public void OnEnded()
    {
        _left--;
        CompleteIfEmpty();
    }

    public void CompleteIfEmpty()
    {
        if (_left == 0)
        {
            _done.TrySetResult();
        }
    }
}
