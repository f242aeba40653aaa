using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Background;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Peers;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Groups;

/// <summary>The groups that this broker coordinates. Coordinators that are still loading are left out. Thread-safe.</summary>
internal sealed class GroupMetrics(GroupCoordinator groups, GroupLag lag, MemoryBudget memory, Func<MetadataImage> image, NodeTasks tasks)
{
    public void Declare(Instruments instruments, bool isLagByTopic)
    {
        SampleCache<Figures> cache = new(new([], [], [], [], 0, []), TakeAsync, tasks);
        instruments.BeforeCollecting(cache.RefreshAsync);
        instruments.Gauges(
            "barnabas.groups",
            "Groups that this broker coordinates.",
            () => cache.Latest.Counts
                .Select(static count => Instruments.Series(count.Value, "protocol", count.Key.Protocol, "state", count.Key.State)));
        instruments.Gauges("kafka.consumergroup.members", "Members of a group.", () => Each(static group => group.Members));
        instruments.Gauges("barnabas.consumergroup.epoch", "Generation or epoch of a group, which rises with each rebalance.", () => Each(static group => group.Epoch));
        instruments.Gauges("kafka.consumergroup.current_offset", "A group's committed offset.", () => ByPartition(static lag => lag.Committed));

        // Never both kinds of series, because every query that sums the metric would count the lag twice.
        instruments.Gauges(
            "kafka.consumergroup.lag",
            "Offsets from a group's commit to the high watermark; absent if unknown.",
            () => isLagByTopic ? cache.Latest.Sums : ByPartition(static lag => lag.Offsets));
        instruments.Gauges("kafka.consumergroup.lag_sum", "The lag summed over a topic; absent if a part is unknown.", () => cache.Latest.Sums);
        instruments.Gauges(
            "barnabas.consumergroup.lag.seconds",
            "Estimated time for which the first record after a group's commit has been waiting.",
            () => ByPartition(static lag => lag.Seconds).OrderByDescending(static series => series.Value));
        instruments.Gauge("barnabas.consumergroup.unknown_lags", "Pairs of group and topic whose lag is unknown, because a leader did not answer.", () => cache.Latest.UnknownLags);
        instruments.Gauges(
            "barnabas.consumergroup.backlog",
            "Offsets in the log that a group has not committed, also in subscribed partitions without a commit.",
            () => ByTopic(static total => total.Backlog));
        instruments.Gauges(
            "barnabas.consumergroup.backlog.held",
            "The part of the backlog that lies behind an open transaction.",
            () => ByTopic(static total => total.Held));
        instruments.Gauges(
            "barnabas.consumergroup.backlog.never_committed",
            "The part of the backlog in partitions without a commit.",
            () => ByTopic(static total => total.NeverCommitted));
        instruments.Gauges(
            "barnabas.consumergroup.deleted_unread",
            "Offsets from a group's commit to the log start offset.",
            () => ByTopic(static total => total.DeletedUnread));

        IEnumerable<Measurement<long>> ByTopic(Func<GroupLag.TopicLag, long> read) => cache.Latest.Totals.OrderByDescending(read)
            .Select(total => Instruments.Series(read(total), "consumergroup", total.Group, "topic", total.Topic));

        IEnumerable<Measurement<long>> Each(Func<GroupSample, long> read) => cache.Latest.Groups.Select(group => Instruments.Series(read(group), "consumergroup", group.Id));

        IEnumerable<Measurement<long>> ByPartition(Func<GroupLag.PartitionLag, long?> read) =>
            cache.Latest.Lags.Where(lag => read(lag) is not null).Select(lag => new Measurement<long>(
                read(lag)!.Value, new("consumergroup", lag.Group), new("topic", lag.Partition.Topic), new("partition", lag.Partition.Partition)));
    }

    private async Task<Figures> TakeAsync()
    {
        ConcurrentQueue<(GroupSample[] Groups, GroupLag.Position[] Positions)> shards = [];
        ConcurrentDictionary<(string Protocol, string State), int> counts = [];
        var room = new ScrapeRoom(memory, lag.MaxSeries);
        await groups.SampleAsync(
            (shard, decision) =>
            {
                foreach (GroupSample group in shard.Groups.All.Select(GroupSample.Of))
                {
                    counts.AddOrUpdate((group.Protocol, group.State), 1, static (_, count) => count + 1);
                }

                GroupSample[] taken = [.. shard.Groups.All.Where(group => room.TryTake(shard, group)).Select(GroupSample.Of)];
                shards.Enqueue((taken, [.. GroupLag.PositionsOf(shard, decision.Topics, [.. taken.Select(static group => group.Id)])]));
            },
            PeerQuestions.RequestTimeout,
            tasks.Time).ConfigureAwait(false);
        GroupLag.Position[] positions = [.. shards.SelectMany(static shard => shard.Positions).Where(position => !IsEndedMirror(position))];
        var (lags, totals) = await lag.MeasureAsync(positions).ConfigureAwait(false);
        var topics = lags.ToLookup(static one => (one.Group, one.Partition.Topic), static one => one.Offsets);

        // A sum with an unknown part is left out, because it would look better than it is.
        Measurement<long>[] sums =
        [
            .. topics.Where(static topic => !topic.Contains(null))
                .Select(static topic => Instruments.Series(topic.Sum() ?? 0, "consumergroup", topic.Key.Group, "topic", topic.Key.Topic))
                .OrderByDescending(static series => series.Value),
        ];
        return new(counts.ToArray(), [.. shards.SelectMany(static shard => shard.Groups)], lags, sums, topics.Count - sums.Length + room.LeftOut, totals);
    }

    /// <summary>Such offsets only record where mirroring ended, so their lag would raise alerts until they expire.</summary>
    private bool IsEndedMirror(GroupLag.Position position) => position.Group == MirrorProgress.Group
        && image().Configurations.OfTopic(position.Topic).GetValueOrDefault(MirrorSetting.Key) == MirrorSetting.Ended;

    private sealed record Figures(
        KeyValuePair<(string Protocol, string State), int>[] Counts,
        GroupSample[] Groups,
        GroupLag.PartitionLag[] Lags,
        Measurement<long>[] Sums,
        int UnknownLags,
        GroupLag.TopicLag[] Totals);
}
