using System.Buffers;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>Finds where a log and the batches of another replica diverge, byte by byte. Stateless.</summary>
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
}
