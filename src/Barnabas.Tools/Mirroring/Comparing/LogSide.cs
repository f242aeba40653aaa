using Barnabas.Client;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>A partition in one of the two clusters. Immutable.</summary>
internal sealed record LogSide(MirrorSession Session, IMirrorSource Cluster, TopicFacts Topic, int Index)
{
    /// <summary>
    /// Whether reads are brief and fail at the first error, instead of following the leader. Then all that was read is from
    /// the leader that <see cref="Topic"/> names.
    /// </summary>
    public bool IsPinned { get; init; }

    public bool IsSource => Cluster != Session.Destination;

    public TopicPartition Partition => new(Topic.Name, Index);

    public async Task<long> BoundAsync(LogBound bound) => (await Cluster.OffsetsAsync([Partition], bound).ConfigureAwait(false))[Partition].Value;
}
