using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Comparing;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>A partition in both clusters. The source's bounds are 0 if it lacks the partition. Immutable.</summary>
internal sealed record PartitionPair(TopicPlan Plan, TopicPartition Partition, LogBounds Source, LogBounds Copy)
{
    public MirrorProgress? Progress { get; init; }

    public long Behind => Math.Max(0, Source.StableEnd - Math.Max(Copy.StableEnd, Source.Start));
}
