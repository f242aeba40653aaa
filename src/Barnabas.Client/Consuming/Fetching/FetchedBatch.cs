using Barnabas.Client.Consuming.Positions;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>The fields that all records of a batch share. Immutable.</summary>
internal readonly record struct FetchedBatch(int? LeaderEpoch, TimestampType TimestampType, Position After)
{
    public CompressionCodec Codec { get; init; }

    public static FetchedBatch Of(RecordBatchHeader header)
    {
        int? epoch = header.PartitionLeaderEpoch >= 0 ? header.PartitionLeaderEpoch : null;
        TimestampType type = header.Attributes.IsLogAppendTime ? TimestampType.LogAppendTime : TimestampType.CreateTime;
        return new(epoch, type, new Position(header.NextOffset, epoch)) { Codec = header.Attributes.Codec };
    }
}
