using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Peers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Groups;

/// <summary>The groups that this broker coordinates. Coordinators that are still loading are left out. Thread-safe.</summary>
internal sealed class GroupMetrics(GroupCoordinator groups, GroupLag lag, TimeProvider time, ILogger logger)
{
    public void Declare(Instruments instruments)
    {
        SampleCache<Figures> cache = new(new([], [], 0), TakeAsync, time, logger);
        instruments.BeforeCollecting(cache.RefreshAsync);
        instruments.Gauges(
            "barnabas.groups",
            "Groups that this broker coordinates.",
            () => cache.Latest.Groups.CountBy(static group => (group.Protocol, group.State))
                .Select(static count => Instruments.Series(count.Value, "protocol", count.Key.Protocol, "state", count.Key.State)));
        instruments.Gauges("kafka.consumergroup.members", "Members of a group.", () => Each(static group => group.Members));
        instruments.Gauges("barnabas.consumergroup.epoch", "Generation or epoch of a group, which rises with each rebalance.", () => Each(static group => group.Epoch));
        instruments.Gauges("kafka.consumergroup.lag", "Offsets from a group's commits to the high watermarks, summed over a topic; absent if unknown.", () => cache.Latest.Lags);
        instruments.Gauge("barnabas.consumergroup.unknown_lags", "Pairs of group and topic whose lag is unknown, because a leader did not answer.", () => cache.Latest.UnknownLags);

        IEnumerable<Measurement<long>> Each(Func<GroupSample, long> read) => cache.Latest.Groups.Select(group => Instruments.Series(read(group), "consumergroup", group.Id));
    }

    private async Task<Figures> TakeAsync()
    {
        ConcurrentQueue<(GroupSample[] Groups, GroupLag.Position[] Positions)> shards = [];
        await groups.SampleAsync(
            (shard, decision) => shards.Enqueue(([.. shard.Groups.All.Select(GroupSample.Of)], [.. GroupLag.PositionsOf(shard, decision.Topics)])),
            PeerQuestions.RequestTimeout,
            time).ConfigureAwait(false);
        GroupLag.Position[] positions = [.. shards.SelectMany(static shard => shard.Positions)];
        var lags = await lag.MeasureAsync(positions).ConfigureAwait(false);
        return new([.. shards.SelectMany(static shard => shard.Groups)], lags, positions.Length - lags.Length);
    }

    private sealed record Figures(GroupSample[] Groups, Measurement<long>[] Lags, int UnknownLags);
}
