using Barnabas.Storage.Context;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>The events of partitions that this broker leads and tiers.</summary>
internal static class TieringEvent
{
    public sealed record Uploaded(TopicPartition Partition, long First, long Last) : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"uploaded offsets {First} to {Last}";
    }

    public sealed record Expired(TopicPartition Partition, long Start) : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"retention has moved the start of the tiered log to {Start}";
    }

    public sealed record Recovered(TopicPartition Partition, int Segments) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text =>
            $"found {Segments} segments in the store that {RemoteMetadataRecords.Topic} had lost, and recorded them again. "
            + "Check the retention and the replicas of that topic";
    }

    public sealed record BehindStore(TopicPartition Partition, long Last) : PartitionEvent(Partition, LogLevel.Error)
    {
        public override string Text =>
            $"the store has committed records up to offset {Last} that this leader lacks, as after an unclean election or a lost "
            + "disk. Their offsets are used again, and their objects are deleted when the log start passes them";
    }

    public sealed record Gap(TopicPartition Partition, long From, long To) : PartitionEvent(Partition, LogLevel.Error)
    {
        public override string Text =>
            $"offsets {From} to {To - 1} are neither on this broker nor in a known remote segment, so readers wait there until the next segment expires. "
            + $"If they are lost, give them up with barnabas delete-records and offset {To}";
    }
}
