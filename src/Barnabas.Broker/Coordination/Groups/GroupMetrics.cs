using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Background;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Peers;
using Barnabas.Coordination.Groups;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Groups;

/// <summary>The groups that this broker coordinates. Coordinators that are still loading are left out. Thread-safe.</summary>
internal sealed class GroupMetrics(GroupCoordinator groups, GroupLag lag, MemoryBudget memory, Func<MetadataImage> image, NodeTasks tasks)
{
    private readonly ConditionalWeakTable<GroupShard, StrongBox<ShardSample?>> _spares = [];

    public void Declare(Instruments instruments, bool isLagByTopic)
    {
        SampleCache<Figures> cache = new(new Figures([], [], 0), TakeAsync, tasks)
        {
            Retire = static figures => Array.ForEach(figures.Shards, static shard => shard.Retire()),
        };
        instruments.BeforeCollecting(cache.RefreshAsync);
        instruments.Gauges(
            "barnabas.groups",
            "Groups that this broker coordinates.",
            () => cache.Latest.Counts
                .Select(static count => Instruments.Series(count.Value, "protocol", count.Key.Protocol, "state", count.Key.State)));
        instruments.Gauges("kafka.consumergroup.members", "Members of a group.", () => Each(static group => group.Members));
        instruments.Gauges("barnabas.consumergroup.epoch", "Generation or epoch of a group, which rises with each rebalance.", () => Each(static group => group.Epoch));
        instruments.Gauges(
            "kafka.consumergroup.current_offset",
            "A group's committed offset.",
            () => ByPartition(static figures => figures.Commits, static one => one.Commit.Offset, static one => one.Commit.Lag));

        // Never both kinds of series, because every query that sums the metric would count the lag twice.
        instruments.Gauges(
            "kafka.consumergroup.lag",
            "Offsets from a group's commit to the high watermark; absent if unknown.",
            () => isLagByTopic ? Sums() : Known(static one => one.Commit.Lag));
        instruments.Gauges("kafka.consumergroup.lag_sum", "The lag summed over a topic; absent if a part is unknown.", Sums);
        instruments.Gauges(
            "barnabas.consumergroup.lag.seconds",
            "Estimated time for which the first record after a group's commit has been waiting.",
            () => Known(static one => one.Commit.Seconds));
        instruments.Gauge("barnabas.consumergroup.unknown_lags", "Pairs of group and topic whose lag is unknown, because a leader did not answer.", () => cache.Latest.UnknownLags);
        instruments.Gauges(
            "barnabas.consumergroup.backlog",
            "Offsets in the log that a group has not committed, also in subscribed partitions without a commit.",
            () => Totals(static total => total.Backlog));
        instruments.Gauges(
            "barnabas.consumergroup.backlog.held",
            "The part of the backlog that lies behind an open transaction.",
            () => Totals(static total => total.Held));
        instruments.Gauges(
            "barnabas.consumergroup.backlog.never_committed",
            "The part of the backlog in partitions without a commit.",
            () => Totals(static total => total.NeverCommitted));
        instruments.Gauges(
            "barnabas.consumergroup.deleted_unread",
            "Offsets from a group's commit to the log start offset.",
            () => Totals(static total => total.DeletedUnread));

        IEnumerable<Measurement<long>> Each(Func<GroupSample, long> read) => cache.Read(figures => figures.Shards
            .SelectMany(static shard => shard.Groups)
            .Select(group => Instruments.Series(read(group), "consumergroup", group.Id)));

        IEnumerable<Measurement<long>> Sums() =>
            ByTopic(static topic => topic.HasCommits && topic.Lag != ShardSample.Unknown, static topic => topic.Lag);

        IEnumerable<Measurement<long>> Totals(Func<ShardSample.TopicLag, long> read) =>
            ByTopic(static topic => topic.Backlog != ShardSample.Unknown, read);

        IEnumerable<Measurement<long>> ByTopic(Func<ShardSample.TopicLag, bool> isKnown, Func<ShardSample.TopicLag, long> read) =>
            cache.Read(figures => instruments.Highest(figures.Topics.Where(isKnown), read)
                .Select(topic => Instruments.Series(read(topic), "consumergroup", topic.Group, "topic", topic.Topic)));

        IEnumerable<Measurement<long>> Known(Func<NamedCommit, long> read) =>
            ByPartition(figures => figures.Commits.Where(one => read(one) != ShardSample.Unknown), read, read);

        IEnumerable<Measurement<long>> ByPartition(
            Func<Figures, IEnumerable<NamedCommit>> commitsOf, Func<NamedCommit, long> read, Func<NamedCommit, long> rank) =>
            cache.Read(figures => instruments.Highest(commitsOf(figures), rank).Select(one => new Measurement<long>(
                read(one), new("consumergroup", one.Group), new("topic", one.Topic), new("partition", one.Commit.Partition))));
    }

    private async Task<Figures> TakeAsync()
    {
        ConcurrentQueue<ShardSample> samples = [];
        ConcurrentDictionary<(string Protocol, string State), int> counts = [];
        var room = new ScrapeRoom(memory, lag.MaxSeries);
        await groups.SampleAsync(
            (shard, decision) =>
            {
                foreach (var (kind, count) in shard.Groups.All.CountBy(static group => (group.TypeName, group.StateName)))
                {
                    counts.AddOrUpdate(kind, count, (_, others) => others + count);
                }

                StrongBox<ShardSample?> spare = _spares.GetValue(shard, static _ => new StrongBox<ShardSample?>());
                ShardSample sample = Interlocked.Exchange(ref spare.Value, null) ?? new ShardSample(spare);
                sample.Fill(shard, decision.Topics, [.. shard.Groups.All.Where(group => room.TryTake(shard, group))], IsReported);
                samples.Enqueue(sample);
            },
            PeerQuestions.RequestTimeout,
            tasks.Time).ConfigureAwait(false);

        // The last shard would otherwise wait for the measurement of all.
        await tasks.Threads.Yield().ConfigureAwait(false);
        ShardSample[] shards = samples.ToArray();
        await lag.MeasureAsync(shards).ConfigureAwait(false);
        int unknown = shards.Sum(static shard => shard.Topics.Count(static topic => topic.Lag == ShardSample.Unknown));
        return new(counts.ToArray(), shards, unknown + room.LeftOut);
    }

    /// <summary>The offsets of a mirror that has ended only record where, so their lag would raise alerts until they expire.</summary>
    private bool IsReported(string group, string topic) => group != MirrorProgress.Group
        || image().Configurations.OfTopic(topic).GetValueOrDefault(MirrorSetting.Key) != MirrorSetting.Ended;

    private readonly record struct NamedCommit(string Group, string Topic, ShardSample.Commit Commit);

    private sealed record Figures(KeyValuePair<(string Protocol, string State), int>[] Counts, ShardSample[] Shards, int UnknownLags)
    {
        public IEnumerable<ShardSample.TopicLag> Topics => Shards.SelectMany(static shard => shard.Topics);

        public IEnumerable<NamedCommit> Commits
        {
            get
            {
                foreach (ShardSample shard in Shards)
                {
                    foreach (ShardSample.TopicLag topic in shard.Topics)
                    {
                        for (int i = topic.Commits.Start.Value; i < topic.Commits.End.Value; i++)
                        {
                            yield return new(topic.Group, topic.Topic, shard.Commits[i]);
                        }
                    }
                }
            }
        }
    }
}
