using Barnabas.Broker.Checks;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Groups;

/// <summary>Reports the verdict on the mirror topics, if this broker coordinates the group with their progress. Thread-safe.</summary>
internal sealed class MirrorCheck(GroupCoordinator groups, Func<MetadataImage> image, TimeProvider time)
{
    private const long MaxAgeSeconds = 120;

    private static readonly Problem Stale = ProblemKind.MirrorStale.Of(
        "Mirror topics are behind their source, so a failover would lose recent records or offsets.",
        "Check that `barnabas mirror run` is running. `barnabas mirror status` shows its progress.");

    private static readonly Problem Incomplete = ProblemKind.MirrorIncomplete.Of(
        "The mirror differs from its source in a way that mirroring does not correct.",
        "`barnabas mirror status` names each difference and its remedy.");

    public async Task RunAsync(Inspection inspection)
    {
        if (MirrorMetrics.CopiesIn(image()) is not [_, ..] topics)
        {
            return;
        }

        // The reply waits until the shard's last write is replicated, but the result does not.
        inspection.Figures.HasMirrors = true;
        Task replied = groups.AskAsync<object>(MirrorProgress.Group, (shard, decision, reply) =>
        {
            long?[] ages = [.. topics.Select(topic => Check(inspection, topic, shard))];
            inspection.Figures.MirrorAgeMs = Array.Exists(ages, static age => age is null) ? -1 : ages.Max()!.Value;
            inspection.Figures.HasCheckedMirrors = true;
            decision.Reply(reply, this);
        });
        await replied.WaitAsync(NodeChecks.Timeout / 2, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns the topic's age in milliseconds, or null if that is unknown.</summary>
    private static long? Check(Inspection inspection, TopicImage topic, GroupShard shard)
    {
        var progress = MirrorProgress.OfTopic(topic.Id, Enumerable.Range(0, topic.Partitions.Length).Select(
            index => shard.Offsets.TryGet(new OffsetKey(MirrorProgress.Group, topic.Name, index), out var commit) ? commit.Metadata : null));
        long? ageMs = MirrorAge.Of(progress, inspection.NowMs).Milliseconds;
        var differences = MirrorVerdict.Of(topic.Name, progress, inspection.NowMs, MaxAgeSeconds);
        foreach (MirrorDifference difference in differences.Where(static difference => !difference.IsAccepted))
        {
            Problem problem = difference.Kind == DifferenceKind.Stale ? Stale with { SinceMs = inspection.NowMs - ageMs } : Incomplete;
            var affected = new PartitionName(difference.Topic is "" ? topic.Name : difference.Topic);
            inspection.Report(problem with { Partitions = [affected], Details = [difference.Message] });
        }

        return ageMs;
    }
}
