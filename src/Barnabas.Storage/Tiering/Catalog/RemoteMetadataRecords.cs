using System.Buffers.Binary;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.StorageRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>Writes the values of <c>__remote_log_metadata</c> (KIP-405), which are framed like metadata records. Stateless.</summary>
internal static class RemoteMetadataRecords
{
    public const string Topic = "__remote_log_metadata";

    public const uint FrameVersion = 1;

    /// <summary>Returns the partition of the topic that has a partition's records, as Apache Kafka chooses it.</summary>
    public static int PartitionOf(Guid topicId, int partition, int partitionCount)
    {
        Span<byte> bytes = stackalloc byte[16];
        topicId.TryWriteBytes(bytes, bigEndian: true, out _);
        int high = BinaryPrimitives.ReadInt32BigEndian(bytes) ^ BinaryPrimitives.ReadInt32BigEndian(bytes[4..]);
        int low = BinaryPrimitives.ReadInt32BigEndian(bytes[8..]) ^ BinaryPrimitives.ReadInt32BigEndian(bytes[12..]);

        // Java's Objects.hash of the id's low half, its high half and the partition.
        int hash = unchecked((31 * ((31 * (31 + low)) + high)) + partition);
        BinaryPrimitives.WriteInt32BigEndian(bytes, hash);
        return Murmur2.Partition(bytes[..sizeof(int)], partitionCount);
    }

    /// <inheritdoc cref="PartitionOf(Guid, int, int)"/>
    public static int PartitionOf(RemotePartition partition, int partitionCount) =>
        PartitionOf(partition.TopicId, partition.Partition, partitionCount);

    /// <summary>The record that announces an upload, whatever the segment's state.</summary>
    public static byte[] Added(RemoteSegment segment)
    {
        RemotePartition partition = segment.Partition;
        var record = new RemoteLogSegmentMetadataRecord
        {
            RemoteLogSegmentId = new()
            {
                Id = segment.Id,
                TopicIdPartition = new() { Name = partition.Topic, Id = partition.TopicId, Partition = partition.Partition },
            },
            StartOffset = segment.StartOffset,
            EndOffset = segment.EndOffset,
            BrokerId = segment.BrokerId,
            MaxTimestampMs = segment.MaxTimestampMs,
            EventTimestampMs = segment.EventTimestampMs,
            SegmentSizeInBytes = segment.SizeInBytes,
            CustomMetadata = CustomMetadataOf(segment),
            RemoteLogSegmentState = (sbyte)RemoteSegmentState.CopyStarted,
            TxnIndexEmpty = segment.TxnIndexEmpty,
        };
        foreach (var epoch in segment.Epochs)
        {
            record.SegmentLeaderEpochs.Add(new() { LeaderEpoch = epoch.Epoch, Offset = epoch.StartOffset });
        }

        return Encode(RemoteLogSegmentMetadataRecord.RecordType, record);
    }

    /// <summary>The record that moves a segment to its <see cref="RemoteSegment.State"/>.</summary>
    public static byte[] Updated(RemoteSegment segment)
    {
        RemotePartition partition = segment.Partition;
        var record = new RemoteLogSegmentMetadataUpdateRecord
        {
            RemoteLogSegmentId = new()
            {
                Id = segment.Id,
                TopicIdPartition = new() { Name = partition.Topic, Id = partition.TopicId, Partition = partition.Partition },
            },
            BrokerId = segment.BrokerId,
            EventTimestampMs = segment.EventTimestampMs,
            CustomMetadata = CustomMetadataOf(segment),
            RemoteLogSegmentState = (sbyte)segment.State,
        };
        return Encode(RemoteLogSegmentMetadataUpdateRecord.RecordType, record);
    }

    /// <summary>A null array would convert to empty memory, which is not the same on the wire.</summary>
    private static ReadOnlyMemory<byte>? CustomMetadataOf(RemoteSegment segment) =>
        segment.CustomMetadata is { } bytes ? new ReadOnlyMemory<byte>(bytes) : default(ReadOnlyMemory<byte>?);

    private static byte[] Encode(short type, IMessage record)
    {
        using var writer = new MessageWriter();
        writer.WriteUnsignedVarint(FrameVersion);
        writer.WriteUnsignedVarint((uint)type);
        writer.WriteUnsignedVarint(0);
        record.Encode(writer, 0);
        return writer.WrittenSpan.ToArray();
    }
}
