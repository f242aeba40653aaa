using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>What the destination has recorded about one partition of a copy. Immutable.</summary>
/// <param name="Topic">The copy.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Progress">Null if nothing is recorded for this topic id.</param>
internal sealed record CopyState(TopicFacts Topic, TopicPartition Partition, MirrorProgress? Progress)
{
    public string? Hold => Topic switch
    {
        { HasEnded: true } => null,
        { Mirror.SourceCluster: TopicPlan.Rejoining } => TopicPlan.RejoiningReason,
        _ => Progress?.Hold,
    };

    public static async Task<CopyState[]> ReadAsync(MirrorSession session, IEnumerable<TopicFacts> topics)
    {
        var stored = await session.Destination.ReadProgressAsync().ConfigureAwait(false);
        return
        [
            .. from topic in topics
               from partition in topic.Partitions
               let progress = stored.GetValueOrDefault(partition)
               select new CopyState(topic, partition, progress?.TopicId == topic.Id ? progress : null),
        ];
    }

    public static string Held(string what, string clause) => $"{what} is held, because {clause}.";

    public static string Missed(string what, long offsets) =>
        $"{what} lacks {Counted.Of(offsets, "offset")} that the source deleted before they were copied.";

    /// <summary>How long ago the partition was last complete, or its copy began; null if that is unknown.</summary>
    public long? AgeSeconds(long nowMs) => Progress is { SinceMs: > 0 } ? Math.Max(0, nowMs - Progress.SinceMs) / 1000 : null;
}
