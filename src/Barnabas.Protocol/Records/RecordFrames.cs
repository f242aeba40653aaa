using System.Buffers.Binary;
using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Steps through records of any format by their lengths alone. This works because v2 batches and messages of formats 0 and 1 have offset, size and
/// magic in the same places. Nothing else is checked. Stateless and thread-safe.
/// </summary>
internal static class RecordFrames
{
    /// <summary>The size of the smallest message, which has format 0 and neither key nor value.</summary>
    private const int MinSize = 14;
    private const int SizeOffset = RecordBatchHeader.BatchLengthOffset;

    /// <summary>The size of the first batch or message, or 0 if it is incomplete.</summary>
    /// <exception cref="InvalidRecordsException">Its size or format is impossible.</exception>
    public static int SizeOfFirst(ReadOnlySpan<byte> records)
    {
        if (records.Length < RecordBatchHeader.LogOverhead)
        {
            return 0;
        }

        int size = BinaryPrimitives.ReadInt32BigEndian(records[SizeOffset..]);
        if (size < MinSize)
        {
            throw new InvalidRecordsException($"A batch or message claims {size} bytes.", ErrorCode.CorruptMessage);
        }

        if (records.Length > RecordBatchHeader.MagicOffset && records[RecordBatchHeader.MagicOffset] > RecordBatchHeader.CurrentMagic)
        {
            throw new InvalidRecordsException($"There is no message format {records[RecordBatchHeader.MagicOffset]}.", ErrorCode.CorruptMessage);
        }

        return size <= records.Length - RecordBatchHeader.LogOverhead ? RecordBatchHeader.LogOverhead + size : 0;
    }

    /// <summary>The total size of all batches and messages before the first incomplete one.</summary>
    /// <exception cref="InvalidRecordsException">The size or format of one of them is impossible.</exception>
    public static int SizeOfWhole(ReadOnlySpan<byte> records)
    {
        int whole = 0;
        for (int size = SizeOfFirst(records); size > 0; size = SizeOfFirst(records[whole..]))
        {
            whole += size;
        }

        return whole;
    }
}
