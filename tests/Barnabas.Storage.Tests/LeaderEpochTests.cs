using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class LeaderEpochTests
{
    private const string Warning = "did not match";

    private static readonly LogConfig SmallSegments = new() { SegmentBytes = 500, IndexIntervalBytes = 100 };

    [Fact]
    public void Leader_that_is_replaced_before_it_writes_keeps_the_start_of_the_earlier_epoch()
    {
        using var fixture = new LogFixture();
        Copy(fixture, (0, 0, 1), (1, 1, 5));
        fixture.Log.BeginLeaderEpoch(2);

        fixture.Log.Follow(3);
        Assert.Equal([new(0, 0), new(1, 1)], fixture.Log.Epochs.Entries);
        Copy(fixture, (1, 6, 1));

        Assert.Equal([new(0, 0), new(1, 1)], fixture.Log.Epochs.Entries);
        Assert.Equal(new EpochEndOffset(0, 1), fixture.Log.OffsetForLeaderEpoch(0));
    }

    [Theory]
    [InlineData(6)]
    [InlineData(9)]
    public void Records_of_an_earlier_epoch_remove_only_the_empty_epoch(long offset)
    {
        using var fixture = new LogFixture();
        Copy(fixture, (0, 0, 1), (1, 1, 5));
        fixture.Log.BeginLeaderEpoch(2);

        Copy(fixture, (1, offset, 1));

        Assert.Equal([new(0, 0), new(1, 1)], fixture.Log.Epochs.Entries);
    }

    [Fact]
    public void Leader_that_has_written_nothing_knows_where_the_epochs_before_its_own_end()
    {
        using var fixture = new LogFixture();
        Copy(fixture, (1, 0, 5));

        fixture.Log.BeginLeaderEpoch(3);

        Assert.Equal(new EpochEndOffset(1, 5), fixture.Log.OffsetForLeaderEpoch(2));
    }

    [Fact]
    public void Truncation_at_the_end_drops_an_empty_epoch()
    {
        using var fixture = new LogFixture();
        Copy(fixture, (1, 0, 5));
        fixture.Log.BeginLeaderEpoch(2);

        Assert.Equal(ErrorCode.None, fixture.Log.TruncateTo(5));

        Assert.Equal([new(1, 0)], fixture.Log.Epochs.Entries);
    }

    [Theory]
    [InlineData(6, 4)]
    [InlineData(6, 6)]
    [InlineData(8, 8)]
    public void Deleted_records_that_were_never_compared_with_the_leader_do_not_return_after_a_crash(long start, long shared)
    {
        using var fixture = new LogFixture();
        Copy(fixture, (7, 0, 2), (7, 2, 2), (7, 4, 2), (7, 6, 2));
        fixture.Log.UpdateHighWatermark(8);
        fixture.Log.DeleteRecords(start);

        // An unclean election has chosen a leader that never had epoch 7.
        fixture.Log.Follow(11);
        Assert.Equal(ErrorCode.None, fixture.Log.TruncateTo(shared, leaderEpoch: 11));
        Copy(fixture, (3, shared, 2));

        fixture.Log.CloseHandles();
        PartitionLog log = fixture.Open(clean: false, logStartOffset: 0);
        Assert.Equal([shared, shared + 1], LogFixture.ReadAll(log).Select(static record => record.Offset));
        Assert.Equal([new(3, shared)], log.Epochs.Entries);
        log.CloseHandles();
    }

    [Fact]
    public void Append_that_fails_leaves_no_epochs()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        Copy(fixture, (0, 0, 1), (1, 1, 5));
        byte[] fetched = [.. Batch.Of(1, baseOffset: 6, leaderEpoch: 1), .. Batch.Of(1, baseOffset: 7, leaderEpoch: 2)];

        disk.Free = 0;
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.AppendAsFollower(fetched).ErrorCode);
        Assert.Equal([new(0, 0), new(1, 1)], fixture.Log.Epochs.Entries);
        disk.Free = long.MaxValue;
        Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(fetched).ErrorCode);

        Assert.Equal([new(0, 0), new(1, 1), new(2, 7)], fixture.Log.Epochs.Entries);
    }

    [Theory]
    [InlineData("0 0,1 6,4 20", true)]
    [InlineData("0 0,1 6,4 20", false)]
    [InlineData("0 0,4 20", true)]
    [InlineData("0 0,1 1", true)]
    [InlineData("0 0,1 1,4 9", true)]
    [InlineData("0 0,1 1,2 6,4 20", true)]
    [InlineData("0 0,1 1,7 25", false)]
    [InlineData("4 3,0 9,1 1", true)]
    public void Wrong_checkpoint_is_repaired_once(string entries, bool isClean)
    {
        using var fixture = new LogFixture(SmallSegments);
        Copy(fixture, [.. Enumerable.Range(0, 30).Select(offset => (offset < 1 ? 0 : offset < 20 ? 1 : 4, (long)offset, 1))]);

        Assert.Equal([new(0, 0), new(1, 1), new(4, 20)], Reopen(fixture, entries, isClean));

        Assert.Equal("0\n3\n0 0\n1 1\n4 20\n", File.ReadAllText(CheckpointOf(fixture)));
        Reopen(fixture, entries: null);
        Assert.Single(fixture.Lines.Texts, text => text.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public void Epochs_that_start_or_lie_in_gaps_of_a_compacted_log_are_no_damage()
    {
        using var fixture = new LogFixture(SmallSegments);
        Copy(fixture, (1, 10, 2), (4, 40, 2));
        fixture.Log.Roll();
        Copy(fixture, (6, 60, 2));

        Assert.Equal([new(0, 0), new(1, 5), new(2, 20), new(3, 25), new(4, 30), new(5, 42), new(6, 60)], Reopen(fixture, "0 0,1 5,2 20,3 25,4 30,5 42,6 60"));
        Assert.DoesNotContain(fixture.Lines.Texts, text => text.Contains(Warning, StringComparison.Ordinal));
        Assert.Equal([new(0, 0), new(1, 5), new(2, 20), new(4, 40), new(6, 60)], Reopen(fixture, "0 0,1 5,2 20,4 41,6 60"));
    }

    [Fact]
    public void Epochs_are_completed_down_to_a_log_start_inside_a_batch()
    {
        using var fixture = new LogFixture();
        Copy(fixture, (0, 0, 4), (1, 4, 4), (2, 8, 4));

        Assert.Equal([new(1, 6), new(2, 8)], Reopen(fixture, "2 9", logStart: 6));
        Assert.DoesNotContain(fixture.Lines.Texts, text => text.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public void Batches_without_an_epoch_or_out_of_order_prove_nothing()
    {
        using var fixture = new LogFixture();
        Copy(fixture, (-1, 0, 4), (2, 4, 4), (9, 8, 4), (3, 12, 4));

        Assert.Equal([new(2, 4), new(3, 12)], Reopen(fixture, entries: null));
        Assert.DoesNotContain(fixture.Lines.Texts, text => text.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public void Unreadable_segment_keeps_its_epochs_and_does_not_stop_the_start()
    {
        using var fixture = new LogFixture();
        Copy(fixture, (0, 0, 4), (1, 4, 4));
        fixture.Log.Roll();
        Copy(fixture, (1, 8, 4), (2, 12, 4));
        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        SharedFile.WriteAllBytes(Path.Combine(fixture.Path, "00000000000000000000.log"), [.. Enumerable.Repeat((byte)0xFF, 200)]);

        Assert.Equal([new(0, 0), new(1, 4), new(2, 12)], Reopen(fixture, "0 0,1 4,2 14"));
    }

    [Fact]
    public void Any_checkpoint_is_made_to_fit_the_batches()
    {
        var random = new Random(7);
        using var fixture = new LogFixture(SmallSegments);
        var batches = new List<(int Epoch, long Offset, int Records)>();
        for ((int epoch, long offset) = (0, 0L); batches.Count < 60; offset += batches[^1].Records + (random.Next(4) == 0 ? random.Next(9) : 0))
        {
            batches.Add((epoch += random.Next(5) == 0 ? random.Next(1, 3) : 0, offset, random.Next(1, 4)));
        }

        Copy(fixture, [.. batches]);
        for (int round = 0; round < 40; round++)
        {
            IEnumerable<string> entries = Enumerable.Range(0, batches[^1].Epoch + 3)
                .Zip(Enumerable.Range(0, 40).Select(_ => random.Next(200)).Order(), static (epoch, offset) => $"{epoch} {offset}")
                .Where(_ => random.Next(3) > 0);

            IReadOnlyList<EpochEntry> repaired = Reopen(fixture, string.Join(',', entries));

            Assert.All(repaired.Zip(repaired.Skip(1)), static pair => Assert.True(pair.First.Epoch < pair.Second.Epoch && pair.First.StartOffset < pair.Second.StartOffset));
            Assert.All(batches, batch => Assert.All(
                Enumerable.Range(0, batch.Records), i => Assert.Equal(batch.Epoch, repaired.Last(entry => entry.StartOffset <= batch.Offset + i).Epoch)));
        }
    }

    [Fact]
    public void Check_opens_only_the_segments_in_which_epochs_start()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(SmallSegments, disk);
        Copy(fixture, [.. Enumerable.Range(0, 600).Select(offset => (offset / 300, (long)offset, 1))]);

        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        int before = disk.Opened;
        fixture.Open(clean: true).CloseHandles();

        Assert.InRange(disk.Opened - before, 1, 12);
    }

    [Fact]
    public void Empty_checkpoint_of_apache_kafka_is_no_damage()
    {
        using var fixture = new LogFixture();
        SharedFile.WriteAllBytes(CheckpointOf(fixture), []);

        Assert.Empty(Reopen(fixture, entries: null));
        Assert.Empty(fixture.Lines.Texts);
    }

    private static string CheckpointOf(LogFixture fixture) => Path.Combine(fixture.Path, LeaderEpochCache.FileName);

    private static void Copy(LogFixture fixture, params (int Epoch, long Offset, int Records)[] batches)
    {
        foreach ((int epoch, long offset, int records) in batches)
        {
            Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(Batch.Of(records, baseOffset: offset, leaderEpoch: epoch)).ErrorCode);
        }
    }

    private static IReadOnlyList<EpochEntry> Reopen(LogFixture fixture, string? entries, bool isClean = true, long logStart = 0)
    {
        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        if (entries?.Split(',', StringSplitOptions.RemoveEmptyEntries) is { } lines)
        {
            File.WriteAllText(CheckpointOf(fixture), $"0\n{lines.Length}\n{string.Join('\n', lines)}\n");
        }

        PartitionLog log = fixture.Open(isClean, recoveryPoint: fixture.Log.LogEndOffset, logStart);
        log.CloseHandles();
        return log.Epochs.Entries;
    }
}
