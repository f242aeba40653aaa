using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Background;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Peers;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>The progress of the share groups that this broker coordinates, also of those without members. Thread-safe.</summary>
internal sealed class ShareGroupMetrics(GroupCoordinator groups, ShareLag lag, Func<MetadataImage> image, NodeTasks tasks)
{
    public void Declare(Instruments instruments)
    {
        SampleCache<ShareLag.Progress[]> cache = new([], TakeAsync, tasks);
        instruments.BeforeCollecting(cache.RefreshAsync);
        instruments.Gauges(
            "kafka.sharegroup.lag", "Offsets of a partition that a share group has not settled; absent if unknown.", () => Each(static one => one.Lag));
        instruments.Gauges(
            "kafka.sharegroup.start_offset",
            "The stored start offset of a share group, below which everything is settled.",
            () => Each(static one => one.Summary.StartOffset < 0 ? null : one.Summary.StartOffset));
        instruments.Gauge(
            "barnabas.sharegroup.unknown_lags",
            "Share partitions whose lag is unknown, because a share coordinator or a leader did not answer.",
            () => cache.Latest.Count(static one => one.Lag is null && (one.Summary.Error != ErrorCode.None || ShareLag.HasLag(one.Summary))));

        IEnumerable<Measurement<long>> Each(Func<ShareLag.Progress, long?> read) =>
            cache.Latest.Where(one => read(one) is not null).Select(one => new Measurement<long>(
                read(one)!.Value, new("sharegroup", one.Queue.Key.GroupId), new("topic", one.Queue.Topic), new("partition", one.Queue.Key.Partition)));
    }

    private static IEnumerable<ShareLag.Queue> QueuesOf(GroupShard shard, ITopicCatalog topics) =>
        from shares in shard.Groups.Managed.OfType<ShareGroup>()
        from partitions in shares.State.Initialized.Topics
        let topic = topics.Find(partitions.TopicId)
        where topic is not null
        from partition in partitions.Partitions
        select new ShareLag.Queue(new(shares.Id, topic.Id, partition), topic.Name);

    /// <summary>The largest lags come first, because the number of series is limited.</summary>
    private async Task<ShareLag.Progress[]> TakeAsync()
    {
        if (image().Topics.Find(TopicName.ShareGroupState) is null)
        {
            return [];
        }

        ConcurrentQueue<ShareLag.Queue[]> shards = [];
        await groups.SampleAsync(
            (shard, decision) => shards.Enqueue([.. QueuesOf(shard, decision.Topics)]), PeerQuestions.RequestTimeout, tasks.Time).ConfigureAwait(false);
        var measured = await lag.MeasureAsync([.. shards.SelectMany(static shard => shard)], PeerQuestions.RequestTimeout).ConfigureAwait(false);
        return [.. measured.OrderByDescending(static one => one.Lag)];
    }
}
