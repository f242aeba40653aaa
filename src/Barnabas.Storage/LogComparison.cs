using System.Buffers;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>Finds where a log and the batches of another replica diverge, if their epochs do not tell. Stateless.</summary>
internal static class LogComparison
{
    /// <summary>
    /// Compares batches with those in a log, starting at an offset. Returns the size of the leading batches that are equal, and the offset after them.
    /// </summary>
    public static (ErrorCode Error, int Bytes, long End) SharedWith(PartitionLog log, long offset, ReadOnlySpan<byte> batches)
    {
        int shared = 0;
        while (FetchedBatches.HasBatch(batches[shared..]))
        {
            // A read stops at the end of its segment.
            (ErrorCode error, IMemoryOwner<byte>? memory, int length) = log.ReadToMemory(offset, batches.Length - shared, minOneMessage: true, long.MaxValue);
            using (memory)
            {
                int same = length == 0 ? 0 : memory!.Memory.Span[..length].CommonPrefixLength(batches[shared..]);
                int end = shared + same;
                for (; BatchFrame.TryParse(batches[shared..end], out BatchFrame frame) && frame.Size <= end - shared; shared += (int)frame.Size)
                {
                    offset = frame.LastOffset + 1;
                }

                if (length == 0 || same < length || shared < end)
                {
                    return (error, shared, offset);
                }
            }
        }

        return (ErrorCode.None, shared, offset);
    }

    /// <summary>
    /// Whether another replica's records from this log's start on lie in a gap that no known epoch covers. A log begins with such a gap if it was copied after
    /// compaction. Any epoch may have written the missing offsets, so the replica has to start over. That loses nothing, because the records have been replaced.
    /// </summary>
    /// <param name="log">The log that the replica copies.</param>
    /// <param name="end">The replica's log end offset.</param>
    /// <param name="lastEpoch">The epoch of the replica's last record.</param>
    public static (ErrorCode Error, bool IsHidden) IsHiddenByGap(PartitionLog log, long end, int lastEpoch)
    {
        long start = log.LogStartOffset;
        if (end <= start || start < log.LocalLogStartOffset || log.Epochs.Entries is not [var first, ..] || first.Epoch <= lastEpoch || first.StartOffset <= start)
        {
            return (ErrorCode.None, false);
        }

        // Messages of formats v0 and v1 precede the first epoch too, and the replica needs those.
        (ErrorCode error, IMemoryOwner<byte>? memory, int length) = log.ReadToMemory(start, maxBytes: 1, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            return (error, memory is not null && FetchedBatches.OffsetsOfFirst(memory.Memory[..length]) is var (offset, _) && offset >= first.StartOffset);
        }
    }
}
