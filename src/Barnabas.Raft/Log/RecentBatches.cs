using Barnabas.Raft.Consensus;

namespace Barnabas.Raft.Log;

/// <summary>Reads the log for fetches. All nodes ask for the same batches at about the same time, so these are read only once. Owned by the quorum's loop.</summary>
internal sealed class RecentBatches(MetadataLog log)
{
    private const int MaxBytes = 2 * MetadataLog.MaxBatchBytes;

    private readonly Dictionary<long, ReplicatedBatch> _byOffset = [];
    private long _bytes;

    /// <summary>Returns whole batches from the one that has an offset, and at least one if there are any.</summary>
    public IReadOnlyList<ReplicatedBatch> Read(long offset, int maxBytes)
    {
        List<ReplicatedBatch> batches = [];
        while (offset < log.EndOffset && _byOffset.TryGetValue(offset, out ReplicatedBatch? known))
        {
            if (batches.Count > 0 && known.Bytes.Length > maxBytes)
            {
                return batches;
            }

            batches.Add(known);
            maxBytes -= known.Bytes.Length;
            offset = known.EndOffset;
        }

        if (offset < log.EndOffset && maxBytes > 0)
        {
            IReadOnlyList<ReplicatedBatch> rest = log.ReadReplicated(offset, maxBytes);
            Keep(rest);
            if (batches.Count == 0 || (rest is [var first, ..] && first.Bytes.Length <= maxBytes))
            {
                batches.AddRange(rest);
            }
        }

        return batches;
    }

    /// <summary>Frees the memory. Call it also before the log can change other than by appends.</summary>
    public void Clear()
    {
        _byOffset.Clear();
        _bytes = 0;
    }

    private void Keep(IReadOnlyList<ReplicatedBatch> batches)
    {
        if (_bytes >= MaxBytes)
        {
            Clear();
        }

        foreach (ReplicatedBatch batch in batches)
        {
            _byOffset[batch.BaseOffset] = batch;
            _bytes += batch.Bytes.Length;
        }
    }
}
