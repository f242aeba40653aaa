using System.Buffers.Binary;

namespace Barnabas.Protocol.Records;

/// <summary>Reads and writes control records. The key holds a version and the type, which determines the schema of the value. Stateless.</summary>
internal static class ControlRecords
{
    private const short KeyVersion = 0;
    private const int KeySize = 2 * sizeof(short);

    public static byte[] EncodeKey(ControlRecordType type)
    {
        byte[] key = new byte[KeySize];
        BinaryPrimitives.WriteInt16BigEndian(key, KeyVersion);
        BinaryPrimitives.WriteInt16BigEndian(key.AsSpan(sizeof(short)), (short)type);
        return key;
    }

    /// <summary>The type of a control record, or Unknown if a later version defined it.</summary>
    /// <exception cref="InvalidRecordsException">The key is too short, or its version is negative.</exception>
    public static ControlRecordType TypeOf(in Record record)
    {
        ReadOnlySpan<byte> key = record.KeySpan;
        if (key.Length < KeySize || BinaryPrimitives.ReadInt16BigEndian(key) < 0)
        {
            throw new InvalidRecordsException($"The control record at offset {record.Offset} has a malformed key of {key.Length} bytes.");
        }

        var type = (ControlRecordType)BinaryPrimitives.ReadInt16BigEndian(key[sizeof(short)..]);
        return type is >= ControlRecordType.Abort and <= ControlRecordType.KRaftVoters ? type : ControlRecordType.Unknown;
    }

    /// <summary>Appends a control record whose value is an encoded message, such as LeaderChangeMessage or SnapshotHeaderRecord.</summary>
    public static void AppendControl(this RecordBatchBuilder builder, long timestamp, ControlRecordType type, ReadOnlyMemory<byte> value) =>
        builder.Append(timestamp, EncodeKey(type), value);

    /// <summary>
    /// Builds a batch with the single control record that ends a transaction. The timestamp is in Unix milliseconds. Pass 0 as <paramref name="baseOffset"/>
    /// and -1 as <paramref name="partitionLeaderEpoch"/> if the log assigns them.
    /// </summary>
    public static byte[] EndTransactionBatch(
        EndTransactionMarker marker, long producerId, short producerEpoch, long timestamp, long baseOffset = 0, int partitionLeaderEpoch = -1)
    {
        var options = new RecordBatchOptions
        {
            BaseOffset = baseOffset,
            PartitionLeaderEpoch = partitionLeaderEpoch,
            ProducerId = producerId,
            ProducerEpoch = producerEpoch,
            IsTransactional = true,
            IsControl = true,
        };
        using var builder = new RecordBatchBuilder(options);
        builder.AppendControl(timestamp, marker.Type, marker.EncodeValue());
        return builder.ToArray();
    }
}
