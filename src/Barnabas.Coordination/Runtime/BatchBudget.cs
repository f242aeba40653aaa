namespace Barnabas.Coordination.Runtime;

/// <summary>Counts the bytes of records that need not be written together, and says when the rest must go into the next batch. Used for one decision.</summary>
internal sealed class BatchBudget(Decision decision)
{
    /// <summary>Larger batches would hold up the shard's requests.</summary>
    private const int MaxBytes = 256 * 1024;

    /// <summary>The batch's header, and the framing of a compression codec.</summary>
    private const int BatchOverheadBytes = 128;

    private long _left = Math.Min(MaxBytes, decision.MaxBatchBytes) - BatchOverheadBytes;
    private bool _isEmpty = true;

    public bool IsFull { get; private set; }

    /// <summary>Reserves room for at most <paramref name="bytes"/>. The first call always succeeds, so that every batch makes progress.</summary>
    public bool TryTake(long bytes)
    {
        IsFull |= !_isEmpty && bytes > _left;
        _isEmpty = false;
        _left -= bytes;
        return !IsFull;
    }
}
