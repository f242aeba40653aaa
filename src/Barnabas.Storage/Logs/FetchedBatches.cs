using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>Inspects batches that come from another log, which may hold any message format (v0 to v2). Stateless and thread-safe.</summary>
internal static class FetchedBatches
{
    /// <summary>Checks frames and checksums. <paramref name="validBytes"/> is the size of the batches before the first fault.</summary>
    public static RecordBatchFault Check(ReadOnlySpan<byte> bytes, out int validBytes)
    {
        for (validBytes = 0; validBytes < bytes.Length;)
        {
            ReadOnlySpan<byte> rest = bytes[validBytes..];
            RecordBatchFault fault = LegacyConverter.IsLegacy(rest) ? CheckLegacy(rest, out int size) : RecordBatchValidator.Check(rest, out size);
            if (fault != RecordBatchFault.None)
            {
                return fault;
            }

            validBytes += size;
        }

        return RecordBatchFault.None;
    }

    /// <summary>Returns the first and last offset of the first batch, or null if it is not complete. Decompresses a message of format 0 or 1 to find its first.</summary>
    public static (long First, long Last)? OffsetsOfFirst(ReadOnlyMemory<byte> batches)
    {
        if (!BatchFrame.TryParse(batches.Span, out BatchFrame frame) || frame.Size > batches.Length)
        {
            return null;
        }

        if (frame.Magic == RecordBatchHeader.CurrentMagic)
        {
            return (frame.BaseOffset, frame.LastOffset);
        }

        try
        {
            using var set = new LegacyMessageSet(batches[..(int)frame.Size], BatchOpener.MaxBytes);
            return (set.MoveNext() && set.Current.Offset is >= 0 and long first ? Math.Min(first, frame.LastOffset) : frame.LastOffset, frame.LastOffset);
        }
        catch (InvalidRecordsException)
        {
            // A replica needs only the frame, and has to keep batches that it cannot read. The append reports a wrong checksum.
            return (frame.LastOffset, frame.LastOffset);
        }
    }

    /// <summary>Whether the bytes begin with a complete batch.</summary>
    public static bool HasBatch(ReadOnlySpan<byte> bytes) => BatchFrame.TryParse(bytes, out BatchFrame frame) && frame.Size <= bytes.Length;

    /// <summary>
    /// Returns the size of the checked batches before the first one of a later leader epoch. A leader sends from its file, which may be truncated and refilled by
    /// its successor in the meantime. Appending such a batch would hide that the records before it have diverged.
    /// </summary>
    public static int SizeUpToEpoch(ReadOnlySpan<byte> batches, int leaderEpoch)
    {
        int size = 0;
        while (BatchFrame.TryParse(batches[size..], out BatchFrame frame) && frame.LeaderEpoch <= leaderEpoch)
        {
            size += (int)frame.Size;
        }

        return size;
    }

    private static RecordBatchFault CheckLegacy(ReadOnlySpan<byte> bytes, out int size)
    {
        size = 0;
        if (new RecordBatchHeader(bytes).BatchLength > bytes.Length - RecordBatchHeader.LogOverhead)
        {
            return RecordBatchFault.Incomplete;
        }

        if (!BatchFrame.TryParse(bytes, out BatchFrame frame))
        {
            return RecordBatchFault.InvalidLength;
        }

        size = (int)frame.Size;
        return !frame.HasValidCrc(bytes[..size]) ? RecordBatchFault.CrcMismatch
            : frame.LastOffset is < 0 or long.MaxValue ? RecordBatchFault.InvalidOffsetRange
            : RecordBatchFault.None;
    }
}
