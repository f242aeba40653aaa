using Barnabas.Storage;
using Barnabas.Storage.Context;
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

    public sealed record Gap(TopicPartition Partition, long From, long To) : PartitionEvent(Partition, LogLevel.Error)
    {
        public override string Text =>
            $"offsets {From} to {To - 1} are neither on this broker nor in a known remote segment, so readers wait there and retention stops. "
            + $"If they are lost, give them up with kafka-delete-records.sh and offset {To}";
    }
}
