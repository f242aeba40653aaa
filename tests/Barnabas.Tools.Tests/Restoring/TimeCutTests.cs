using System.Buffers.Binary;
using Barnabas.Broker.History;
using Barnabas.Cli.Restoring;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>From a leader's appends to the sides of a cut: b is before, a is after, and ? is undecided.</summary>
public sealed class TimeCutTests
{
    private readonly AppendTimes _leader = new(0);
    private readonly List<(KeyedRecord Record, long AppendedMs)> _log = [];

    [Fact]
    public void A_backlog_with_old_timestamps_is_cut_by_when_it_was_appended()
    {
        Append(10_000, timestamp: 10_000);
        Append(15_000, timestamp: 11_000);
        Append(16_000, timestamp: 12_000);
        Append(17_000, timestamp: 17_000);

        Assert.Equal("baaa", SidesOf(CutAt(14_000)));
        Assert.Equal("bbaa", SidesOf(CutAt(16_000)));
        Assert.Equal("bbbb", SidesOf(CutAt(18_000)));
    }

    [Theory]
    [InlineData(0, "baa", false)]
    [InlineData(-5000, "???", true)]
    [InlineData(5000, "???", true)]
    public void Within_a_span_only_accurate_timestamps_decide(int skewMs, string sides, bool isMisleading)
    {
        Array.ForEach([10_100, 10_500, 10_900], atMs => Append(atMs, atMs + skewMs));

        TimeCut cut = CutAt(10_500);

        Assert.Equal((sides, isMisleading), (SidesOf(cut), cut.HasMisleadingTimestamps));
    }

    [Theory]
    [InlineData(new[] { 11_000, 12_000, 16_000 }, "??a", false)]
    [InlineData(new[] { 5000, 12_000, 16_000 }, "??a", true)]
    [InlineData(new[] { 11_000, 16_000, 12_000 }, "?aa", true)]
    [InlineData(new[] { 30_000, 12_000, 16_000 }, "??a", true)]
    public void Without_a_leader_timestamps_are_plausible_if_they_rise_between_the_points(int[] timestamps, string sides, bool isMisleading)
    {
        Array.ForEach(timestamps, timestamp => Append(0, timestamp));
        var cut = new TimeCut(15_000, [new AppendWindow(0, 3) { FromMs = 10_000, ToMs = 20_000 }]);

        Assert.Equal(sides, SidesOf(cut));
        Assert.Equal((sides, isMisleading), (SidesOf(cut), cut.HasMisleadingTimestamps));
    }

    [Fact]
    public void A_timestamp_of_the_broker_needs_no_confirmation()
    {
        var cut = new TimeCut(15_000, [new AppendWindow(0, 1)]);
        var record = new KeyedRecord(0, 0, 11_000, [], null, []) { HasAppendTime = true };

        Assert.Equal((false, false), (cut.IsAfter(record), cut.IsUndecided(record)));
    }

    [Fact]
    public void The_offsets_of_another_leader_remain_undecided()
    {
        Append(10_000, timestamp: 10_000);
        _log.Add((new KeyedRecord(0, 1, 11_000, [], null, []), 15_000));
        Append(20_000, timestamp: 20_000, leaderEpoch: 2);

        Assert.Equal("b?a", SidesOf(CutAt(14_000)));
    }

    [Fact]
    public void A_pause_stays_known_while_thousands_of_later_spans_are_joined()
    {
        for (long atMs = 10_000; atMs < 3_000_000; atMs += atMs == 100_000 ? 5000 : 500)
        {
            Append(atMs, timestamp: atMs - 8000);
        }

        Assert.Equal(string.Concat(_log.Select(static one => one.AppendedMs < 103_000 ? 'b' : 'a')), SidesOf(CutAt(103_000)));
        Assert.InRange(_log.SelectMany(one => _leader.Around(one.AppendedMs)).Distinct().Count(), 1, AppendTimes.MaxSpans);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void No_record_is_put_on_the_wrong_side_by_more_than_the_tolerated_skew(int seed)
    {
        var random = new Random(seed);
        long atMs = 100_000;
        for (int i = 0; i < 2000; i++)
        {
            atMs += random.Next(2000);
            Append(atMs, atMs + (random.Next(3) == 0 ? random.Next(-20_000, 20_000) : 0), leaderEpoch: i / 700);
        }

        for (long timeMs = 100_000; timeMs < atMs; timeMs += random.Next(50_000))
        {
            Assert.DoesNotContain(SidesOf(CutAt(timeMs)).Zip(_log), one => one.First switch
            {
                'b' => one.Second.AppendedMs > timeMs + AppendSpan.MaxSkewMs,
                'a' => one.Second.AppendedMs < timeMs - AppendSpan.MaxSkewMs,
                _ => false,
            });
        }
    }

    private void Append(long atMs, long timestamp, int leaderEpoch = 0)
    {
        byte[] batch = new byte[RecordBatchHeader.Size];
        batch[RecordBatchHeader.MagicOffset] = (byte)RecordBatchHeader.CurrentMagic;
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(RecordBatchHeader.BaseTimestampOffset), timestamp);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(RecordBatchHeader.MaxTimestampOffset), timestamp);
        _leader.Add(new AppendResult { BaseOffset = _log.Count, LastOffset = _log.Count, LeaderEpoch = leaderEpoch }, batch, atMs);
        _log.Add((new KeyedRecord(0, _log.Count, timestamp, [], null, []), atMs));
    }

    private TimeCut CutAt(long timeMs) => new(timeMs, [new AppendWindow(0, _log.Count).Narrow(timeMs, _leader.Around(timeMs))]);

    private string SidesOf(TimeCut cut) => string.Concat(_log.Select(one => (cut.IsAfter(one.Record), cut.IsUndecided(one.Record)) switch
    {
        (true, _) => 'a',
        (_, true) => '?',
        _ => 'b',
    }));
}
