using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Groups;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Monitoring;

/// <summary>
/// The groups and transactions that this broker coordinates. Their state belongs to the shards and instruments cannot wait, so they report a census.
/// Our exporters take a new one before they collect; other listeners see the one that their previous collection started. Thread-safe.
/// </summary>
internal sealed partial class CoordinatorMetrics(GroupCoordinator groups, TransactionCoordinator transactions, GroupLag lag, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan ShelfLife = TimeSpan.FromSeconds(5);

    private volatile Census _census = new(null, [], [], 0, []);
    private int _running;

    private Census Latest
    {
        get
        {
            if (Volatile.Read(ref _running) == 0 && (_census.TakenAt is not { } taken || time.GetElapsedTime(taken) > ShelfLife))
            {
                _ = RefreshInBackgroundAsync();
            }

            return _census;
        }
    }

    public void Declare(Instruments instruments)
    {
        instruments.Gauges(
            "barnabas.groups",
            "Groups that this broker coordinates.",
            () => Latest.Groups.CountBy(static group => (group.Protocol, group.State))
                .Select(static count => Instruments.Series(count.Value, "protocol", count.Key.Protocol, "state", count.Key.State)));
        instruments.Gauges("kafka.consumergroup.members", "Members of a group.", () => Each(static group => group.Members));
        instruments.Gauges("barnabas.consumergroup.epoch", "Generation or epoch of a group, which rises with each rebalance.", () => Each(static group => group.Epoch));
        instruments.Gauges("kafka.consumergroup.lag", "Offsets from a group's commits to the high watermarks, summed over a topic; absent if unknown.", () => Latest.Lags);
        instruments.Gauge("barnabas.consumergroup.unknown_lags", "Pairs of group and topic whose lag is unknown, because a leader did not answer.", () => Latest.UnknownLags);
        instruments.Gauge("barnabas.transactions.open", "Transactions that have begun and are not complete.", () => Latest.OpenForMs.Length);
        instruments.Gauge("barnabas.transactions.oldest.seconds", "Age of the oldest open transaction.", () => Latest.OpenForMs.DefaultIfEmpty().Max() / 1000);
    }

    /// <summary>Takes a new census. Coordinators that are still loading are left out.</summary>
    public async Task RefreshAsync()
    {
        Interlocked.Increment(ref _running);
        try
        {
            _census = await TakeAsync().ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task RefreshInBackgroundAsync()
    {
        try
        {
            await RefreshAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            LogFailed(failure);
        }
    }

    private async Task<Census> TakeAsync()
    {
        // The samples do not travel in the replies, because those wait for the shard's last write to be replicated.
        ConcurrentQueue<(GroupSample[] Groups, GroupLag.Position[] Positions)> shards = [];
        ConcurrentQueue<long> openForMs = [];
        Task ofGroups = groups.AskAllAsync<object>((shard, decision, reply) =>
        {
            shards.Enqueue(([.. shard.Groups.All.Select(GroupSample.Of)], [.. GroupLag.PositionsOf(shard, decision.Topics)]));
            decision.Reply(reply, this);
        });
        Task ofTransactions = transactions.AskAllAsync<object>((shard, decision, reply) =>
        {
            foreach (var open in shard.Transactions.Where(static transaction => transaction.Status == TransactionStatus.Ongoing || transaction.IsEnding))
            {
                openForMs.Enqueue(decision.NowMs - (open.StartedMs < 0 ? open.UpdatedMs : open.StartedMs));
            }

            decision.Reply(reply, this);
        });
        await Task.WhenAll(ofGroups, ofTransactions).WaitAsync(PeerQuestions.Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        GroupLag.Position[] positions = [.. shards.SelectMany(static shard => shard.Positions)];
        var lags = await lag.MeasureAsync(positions).ConfigureAwait(false);
        return new(time.GetTimestamp(), [.. shards.SelectMany(static shard => shard.Groups)], lags, positions.Length - lags.Length, [.. openForMs]);
    }

    private IEnumerable<Measurement<long>> Each(Func<GroupSample, long> read) => Latest.Groups.Select(group => Instruments.Series(read(group), "consumergroup", group.Id));

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metrics of groups and transactions could not be updated; the next collection tries again")]
    private partial void LogFailed(Exception failure);

    private sealed record Census(long? TakenAt, GroupSample[] Groups, Measurement<long>[] Lags, int UnknownLags, long[] OpenForMs);
}
