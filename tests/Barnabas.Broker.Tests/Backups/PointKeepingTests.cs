using System.Text.Json;
using Barnabas.Broker.Backups;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Tests.Backups;

/// <summary>Which restore points stay, with one round a minute.</summary>
public sealed class PointKeepingTests
{
    private const long Minute = 60_000;
    private const int MinutesOfDay = 24 * 60;

    private static readonly Guid Orders = Guid.AllBitsSet;
    private static readonly RestorePoint Consistent = new()
    {
        WriterEpoch = 0,
        Round = 0,
        TakenAtMs = 0,
        Cluster = BackupContents.OfCluster(MetadataImage.Empty, "id", 0),
        Logs = [new SavedLog(Orders, 0, new LogCopy(1, 0, 0, 1))],
        Excluded = [],
    };

    private PointKeeping _keeping = new(HistoryMs: 10 * Minute, DeletedMs: 100 * Minute);
    private PointList _list = new() { WriterEpoch = 0, Series = Orders, Latest = Consistent, Kept = [], Indexes = [] };

    private IEnumerable<long> Rounds => _list.Kept.Select(static kept => kept.Round);

    [Fact]
    public void History_has_every_minute_of_an_hour_then_every_tenth_then_every_hour()
    {
        _keeping = new PointKeeping(MinutesOfDay * Minute, 7 * MinutesOfDay * Minute);

        Run(1500, Consistent);

        Assert.Equal([.. Every(60, 60, 1140), .. Every(10, 1150, 1430), .. Every(1, 1440, 1499)], Rounds);

        static IEnumerable<long> Every(long step, long first, long last) => Enumerable.Sequence(first, last, step);
    }

    [Fact]
    public void Point_is_not_thinned_out_if_it_alone_has_deleted_records()
    {
        _keeping = new PointKeeping(MinutesOfDay * Minute, 7 * MinutesOfDay * Minute);
        Run(3, With(0, 100));
        Run(2, With(100, 200));
        Run(2, With(200, 300));
        Run(2, With(200, 400));
        Run(200, With(400, 400));

        Assert.Equal([1, 3, 5, 9], Rounds.Where(static round => round < 10));
        Run(MinutesOfDay, With(400, 400));
        Assert.True(Rounds.First() > 10);
    }

    [Fact]
    public void Points_on_demand_take_no_place_from_the_regular_ones()
    {
        const long Interval = 10 * Minute;
        _keeping = new PointKeeping(MinutesOfDay * Minute, 7 * MinutesOfDay * Minute) { IntervalMs = Interval };
        Run(60, Consistent, stepMs: Interval);
        Run(200, Consistent, stepMs: 1000);

        Assert.Equal(Enumerable.Sequence(1L, 60, 1), Rounds.Take(60));
        Assert.InRange(Rounds.Count(), 120, 124);
    }

    [Fact]
    public void Ordinary_retention_keeps_only_one_further_point()
    {
        _keeping = new PointKeeping(MinutesOfDay * Minute, 7 * MinutesOfDay * Minute);
        for (int start = 0; start < 200; start++)
        {
            Run(1, With(start, start + 10_000));
        }

        Assert.Single(_list.Kept, static kept => kept.HasOwnOffsets);
    }

    [Fact]
    public void Last_point_of_a_topic_outlives_the_history_but_only_with_that_topic()
    {
        Run(5, Consistent);
        Run(100, Consistent with { Logs = [] });

        Assert.Equal((5, false, Orders), (_list.Kept[0].Round, _list.Kept[0].IsWhole, _list.Kept[0].Topics.Single()));
        Run(1, Consistent with { Logs = [] });
        Assert.Equal(96, Rounds.First());
    }

    [Fact]
    public void Last_consistent_point_stays_until_another_can_be_used()
    {
        _keeping = new PointKeeping(0, 0);
        Run(5, Consistent);
        Assert.Empty(Rounds);

        Run(200, Consistent with { Flaw = "A broker is slow." });
        Assert.Equal([5], Rounds);

        Run(1, Consistent with { Flaw = "It has no leader.", Offline = [new OfflineLog(Orders, 0)] });
        Assert.Empty(Rounds);
    }

    [Fact]
    public void Points_before_a_loss_stay_whole_as_long_as_deleted_topics()
    {
        Run(5, Consistent);
        Run(20, Consistent with { Flaw = "A broker is down." });
        Run(1, Consistent, hasLost: true);
        Run(99, Consistent);

        Assert.Equal([(5, true), (25, true)], _list.Kept.Take(2).Select(static kept => (kept.Round, kept.IsWhole)));
        Run(1, Consistent);
        Assert.Equal(116, Rounds.First());
    }

    [Theory]
    [InlineData(0, false, false)]
    [InlineData(0, false, true)]
    [InlineData(0, true, false)]
    [InlineData(0, true, true)]
    [InlineData(10, false, false)]
    [InlineData(10, false, true)]
    public void Last_consistent_point_stays_for_a_deletion_or_a_loss(int historyMinutes, bool hasLost, bool hasSecondEntry)
    {
        _keeping = _keeping with { HistoryMs = historyMinutes * Minute };
        RestorePoint later = hasLost ? Consistent : Consistent with { Logs = [] };
        Run(5, Consistent);
        Run(3, later with { Flaw = "A broker restarts." }, hasLost);
        KeptPoint consistent = Assert.Single(_list.Kept, static kept => kept.Round == 5);
        Assert.Same(consistent, _list.LastConsistent);
        if (hasSecondEntry)
        {
            // As releases up to 0.9.0 stored the list.
            KeptPoint second = consistent with { Topics = [], PrecedesLoss = false };
            _list = _list with { Kept = _keeping.Remaining([.. _list.Kept, second], _list.Latest, _list.Latest.TakenAtMs) };
        }

        Run(50, later);

        Assert.Equal(hasLost ? KeptFor.Loss : KeptFor.Deletion, Assert.Single(_list.Kept, static kept => kept.Round == 5).Reason);
    }

    [Fact]
    public void Large_point_is_compressed_and_its_damage_is_noticed()
    {
        SavedLog[] logs = [.. Enumerable.Range(0, 3000).Select(static index => new SavedLog(Orders, index, new LogCopy(1, 0, 0, index)))];
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(Consistent with { Logs = logs }, BackupJson.Default.RestorePoint);

        byte[] stored = BackupCompression.CompressIfLarge(json);

        Assert.InRange(stored.Length, 1, 30_000);
        Assert.Equal(logs, BackupJson.Parse(stored, BackupJson.Default.RestorePoint).Logs);
        Assert.ThrowsAny<JsonException>(() => BackupJson.Parse(stored.AsSpan(0, 5000), BackupJson.Default.RestorePoint));
        stored[5000] ^= 1;
        Assert.ThrowsAny<JsonException>(() => BackupJson.Parse(stored, BackupJson.Default.RestorePoint));
    }

    private static RestorePoint With(long start, long end) => Consistent with { Logs = [new SavedLog(Orders, 0, new LogCopy(1, start, start, end))] };

    private void Run(int rounds, RestorePoint state, bool hasLost = false, long stepMs = Minute)
    {
        for (int i = 0; i < rounds; i++)
        {
            long round = _list.Latest.Round + 1;
            RestorePoint next = state with { Round = round, TakenAtMs = _list.Latest.TakenAtMs + stepMs };
            RestorePoint replaced = _list.Latest;
            _list = _list with { Kept = _keeping.After(_list, next, hasLost, $"{round}.point"), Latest = next };
            _keeping = _keeping.Following(replaced, _list);
        }
    }
}
