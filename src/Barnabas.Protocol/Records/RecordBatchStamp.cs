using System.Buffers.Binary;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Sets header fields of a v2 batch in place, as the leader does when it appends. The span starts at the batch's base offset. For methods that update
/// the CRC, it must contain exactly one whole batch. Stateless; the bytes belong to the caller.
/// </summary>
internal static class RecordBatchStamp
{
    private const long NoTimestamp = -1;

    /// <summary>Sets the base offset, which the CRC does not cover.</summary>
    public static void SetBaseOffset(Span<byte> batch, long baseOffset) => BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);

    /// <summary>Sets the partition leader epoch, which the CRC does not cover.</summary>
    public static void SetPartitionLeaderEpoch(Span<byte> batch, int epoch) =>
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchHeader.PartitionLeaderEpochOffset..], epoch);

    /// <summary>
    /// Changes the timestamp type to LogAppendTime with this <paramref name="timestamp"/> (milliseconds since the epoch), and updates the CRC.
    /// </summary>
    public static void SetLogAppendTime(Span<byte> batch, long timestamp)
    {
        RecordBatchAttributes attributes = new RecordBatchHeader(batch).Attributes.WithLogAppendTime();
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchHeader.AttributesOffset..], attributes.Bits);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchHeader.MaxTimestampOffset..], timestamp);
        RenewCrc(batch);
    }

    /// <summary>Changes the timestamp type to CreateTime, keeps the timestamps, and updates the CRC.</summary>
    public static void SetCreateTime(Span<byte> batch)
    {
        RecordBatchAttributes attributes = new RecordBatchHeader(batch).Attributes.WithCreateTime();
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchHeader.AttributesOffset..], attributes.Bits);
        RenewCrc(batch);
    }

    /// <summary>Creates a batch with the same offsets, producer and sequences but without records, as compaction leaves it.</summary>
    public static byte[] WithoutRecords(ReadOnlySpan<byte> batch)
    {
        byte[] empty = batch[..RecordBatchHeader.Size].ToArray();
        RecordBatchAttributes attributes = new RecordBatchHeader(batch).Attributes.WithCodec(CompressionCodec.None).WithoutDeleteHorizon();
        BinaryPrimitives.WriteInt32BigEndian(empty.AsSpan(RecordBatchHeader.BatchLengthOffset), RecordBatchHeader.Size - RecordBatchHeader.LogOverhead);
        BinaryPrimitives.WriteInt16BigEndian(empty.AsSpan(RecordBatchHeader.AttributesOffset), attributes.Bits);
        BinaryPrimitives.WriteInt64BigEndian(empty.AsSpan(RecordBatchHeader.BaseTimestampOffset), NoTimestamp);
        BinaryPrimitives.WriteInt32BigEndian(empty.AsSpan(RecordBatchHeader.RecordCountOffset), 0);
        RenewCrc(empty);
        return empty;
    }

    /// <summary>Recomputes the CRC of the whole span.</summary>
    public static void RenewCrc(Span<byte> batch) =>
        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchHeader.CrcOffset..], Crc32C.Compute(batch[RecordBatchHeader.AttributesOffset..]));
}
