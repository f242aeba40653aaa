using Barnabas.Protocol.Wire;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Planning;
using static Barnabas.Storage.Tiering.Catalog.RemoteSegmentState;

namespace Barnabas.Storage.Tests.Tiering;

/// <summary>The catalog and a leader's decisions. Each record has one byte, and its offset as its timestamp.</summary>
public sealed class TieringPlanTests
{
    private static readonly RemotePartition Partition = new("orders", KafkaUuid.Parse("2MWwcwcRQZC_4HSU4j5F9A"), 0);

    private readonly RemoteMetadataState _state = new();
    private readonly Random _random = new(1);

    [Fact]
    public void Metadata_partition_is_the_one_that_Apache_Kafka_chose() => Assert.Equal(40, RemoteMetadataRecords.PartitionOf(Partition, 50));

    [Fact]
    public void Upload_that_another_leader_has_abandoned_never_becomes_readable()
    {
        RemoteSegment segment = Record(0, 99, CopyStarted);
        Update(segment, DeleteStarted);
        Update(segment, CopyFinished);
        Assert.Empty(_state.LogOf(Partition).Finished);

        Update(segment, DeleteFinished);
        _state.Replay(RemoteMetadataRecords.Added(segment));
        Update(segment, CopyFinished);
        Assert.True(_state.LogOf(Partition).IsEmpty);
        Assert.True(_state.IsAbandoned(segment.Id));
    }

    [Fact]
    public void Segment_from_before_an_unclean_election_counts_only_up_to_where_the_logs_part()
    {
        Record(0, 199);
        TieredLog log = Log(localStart: 0, 150, 300) with { History = new([new(0, 0), new(1, 150)], 400) };

        Assert.Equal(150, log.Remote.Find(10, log.History)?.End);
        Assert.Null(log.Remote.Find(150, log.History));
        Assert.Equal(-1, log.Remote.HighestOffset(log.History));
        Assert.Equal(0, UploadPlan.Next(log, now: 0)?.BaseOffset);
    }

    /// <summary>A replica that has copied a compacted log knows no epoch before the first record that was left.</summary>
    [Fact]
    public void Segment_that_agrees_at_the_first_known_epoch_covers_the_offsets_before_it()
    {
        TieredLog Compacted() => Log(localStart: 0, 100, 200) with { History = new([new(1, 5)], 300) };
        Record(0, 4, epoch: 1);
        Record(0, 99, epoch: 0);
        Assert.Null(Compacted().Remote.Find(0, Compacted().History));

        Record(0, 99, epoch: 1);

        Assert.Equal(100, UploadPlan.Next(Compacted(), now: 0)?.BaseOffset);
        Assert.Null(ExpiryPlan.FirstGap(Compacted() with { LocalStart = 100 }));
    }

    [Fact]
    public void New_leader_uploads_its_own_segment_that_the_store_has_in_part()
    {
        Record(0, 149);

        Assert.Equal(100, UploadPlan.Next(Log(localStart: 0, 100, 200, 300), now: 0)?.BaseOffset);
    }

    [Fact]
    public void Segment_with_an_open_transaction_waits() => Assert.Null(UploadPlan.Next(Log(localStart: 0, 100, 200) with { StableEnd = 99 }, now: 0));

    [Theory]
    [InlineData(0, -1, 99, true)]
    [InlineData(1000, -1, 1098, false)]
    [InlineData(1000, -1, 1099, true)]
    [InlineData(1000, -1, 98, true)]
    [InlineData(1000, 200, 99, true)]
    [InlineData(1000, 201, 99, false)]
    [InlineData(-1, -1, 1_000_000, false)]
    public void Either_lag_makes_a_segment_due(long lagMs, long lagBytes, long now, bool isDue)
    {
        var config = new LogConfig { Tiering = new TieringConfig { CopyLagMs = lagMs, CopyLagBytes = lagBytes } };

        Assert.Equal(isDue, UploadPlan.Next(Log(localStart: 0, 100, 200) with { Config = config }, now) is not null);
    }

    /// <summary>KAFKA-20732, and the overlaps that a change of the leader leaves.</summary>
    [Theory]
    [InlineData(400, 0)]
    [InlineData(201, 0)]
    [InlineData(200, 200)]
    [InlineData(0, 300)]
    public void Size_counts_no_record_twice_and_nothing_that_it_would_have_to_estimate(long retentionBytes, long start)
    {
        Record(0, 99);
        Record(50, 149);
        Record(100, 199);
        Record(200, 299, CopyStarted);
        TieredLog log = Log(localStart: 0, 100, 200, 300);

        Assert.Equal(start, ExpiryPlan.NewLogStart(log with { Config = log.Config with { RetentionBytes = retentionBytes } }, now: 0));
    }

    [Fact]
    public void Age_expires_the_oldest_segments_of_both_tiers_but_nothing_above_the_high_watermark()
    {
        Record(0, 99);
        TieredLog log = Log(localStart: 100, 200, 300);
        log = log with { Config = log.Config with { RetentionMs = 1000 } };

        Assert.Equal(0, ExpiryPlan.NewLogStart(log, now: 1099));
        Assert.Equal(100, ExpiryPlan.NewLogStart(log, now: 1100));
        Assert.Equal(300, ExpiryPlan.NewLogStart(log, now: 9000));
        Assert.Equal(200, ExpiryPlan.NewLogStart(log with { ExpiryLimit = 299 }, now: 9000));
        Assert.Equal(0, ExpiryPlan.NewLogStart(log with { Config = log.Config with { CleanupPolicy = CleanupPolicy.None } }, now: 9000));
    }

    [Fact]
    public void Gap_is_passed_only_if_a_leader_has_deleted_its_segments()
    {
        RemoteSegment first = Record(0, 99, CopyStarted);
        Record(100, 199);
        TieredLog log = Log(localStart: 200, 300);
        Assert.Equal((0L, 100L), ExpiryPlan.FirstGap(log));
        Assert.Equal(0, ExpiryPlan.NewLogStart(log with { Config = log.Config with { RetentionMs = 1 } }, now: 9000));

        Update(first, CopyFinished);
        Update(first, DeleteStarted);
        Assert.Equal(100, ExpiryPlan.NewLogStart(Log(localStart: 200, 300), now: 0));
    }

    [Fact]
    public void Unclean_leader_passes_what_was_deleted_even_beyond_its_own_end()
    {
        Update(Record(0, 199), DeleteStarted);
        Update(Record(200, 999), DeleteStarted);

        Assert.Equal(200, ExpiryPlan.NewLogStart(Log(localStart: 200, 300), now: 0));
    }

    [Fact]
    public void Unclean_leader_passes_a_deleted_segment_whose_last_epoch_it_lacks()
    {
        RemoteSegment segment = Record(0, 999) with { Epochs = [new EpochEntry(0, 0), new EpochEntry(1, 500)], State = CopyFinished };
        RemoteLog remote = RemoteLog.Empty.With(null, segment).With(segment, segment with { State = DeleteFinished });

        Assert.Equal(200, ExpiryPlan.NewLogStart(Log(localStart: 200, 300) with { Remote = remote }, now: 0));
    }

    [Fact]
    public void Segment_is_nested_only_within_one_of_its_own_history()
    {
        RemoteSegment[] needed = [Record(100, 199), Record(130, 160, epoch: 1), Record(180, 250)];

        Assert.Equal(needed, NestedSegments.Without([Record(100, 110), Record(120, 150), .. needed]));
    }

    [Fact]
    public void Segment_is_gone_even_if_the_start_of_its_deletion_was_not_readable()
    {
        Update(Record(0, 99), DeleteFinished);

        Assert.True(_state.LogOf(Partition).IsEmpty);
    }

    [Fact]
    public void Deleted_copy_of_records_that_are_still_there_does_not_raise_the_start()
    {
        Record(0, 199);
        Update(Record(100, 199), DeleteStarted);

        Assert.Equal(0, ExpiryPlan.NewLogStart(Log(localStart: 200, 300), now: 0));
    }

    [Fact]
    public void Only_segments_that_no_reader_needs_are_deleted()
    {
        RemoteSegment passed = Record(0, 99);
        Record(100, 199);
        RemoteSegment replaced = Record(100, 199, CopyStarted);
        RemoteSegment failed = Record(200, 299, CopyStarted);

        // Another leader may have finished the first of these, and the second is from a leader that this one does not know of.
        Record(200, 299, CopyStarted);
        Record(0, 49, epoch: 7);

        var deletable = ExpiryPlan.Deletable(Log(localStart: 200, 300) with { LogStart = 150 }, new HashSet<Guid> { failed.Id });

        Assert.Equal([replaced.Id, failed.Id, passed.Id], deletable.Select(static segment => segment.Id));
    }

    [Fact]
    public void Segments_from_before_a_compaction_stay_readable_but_cover_nothing_until_they_are_replaced()
    {
        RemoteSegment first = Record(0, 99);
        RemoteSegment late = Record(100, 199, CopyStarted);
        RemoteSegment mark = CatalogMark.OfCompaction(first, KafkaUuid.Create(_random))[0];
        _state.Replay(RemoteMetadataRecords.Added(mark));
        Update(mark, DeleteFinished);
        Update(late, CopyFinished);

        TieredLog log = Log(localStart: 0, 150, 200);
        Assert.Null(log.Remote.Unmarked);
        Assert.Equal(late.Id, log.Remote.Find(120, log.History)?.Segment.Id);
        Assert.Equal(0, log.Remote.CoveredEnd(0, log.History));

        RemoteSegment compacted = Record(0, 149);
        log = Log(localStart: 0, 150, 200);
        Assert.Equal(compacted.Id, log.Remote.Find(50, log.History)?.Segment.Id);
        Assert.Equal(150, UploadPlan.Next(log, now: 0)?.BaseOffset);
        Assert.Equal(first.Id, Assert.Single(ExpiryPlan.Deletable(log, new HashSet<Guid>())).Id);

        Update(first, DeleteFinished);
        Assert.Equal(0, _state.LogOf(Partition).DeletedEnd(log.History));
    }

    [Theory]
    [InlineData(0, 50, 149L)]
    [InlineData(0, 400, 149L)]
    [InlineData(2, 150, 149L)]
    [InlineData(2, 151, null)]
    [InlineData(3, 120, null)]
    public void New_leader_continues_the_history_with_the_latest_epoch(int lastEpoch, long logEnd, long? after)
    {
        Record(0, 299);
        Record(100, 149, epoch: 2);
        Record(150, 199, epoch: 6);

        var candidates = CatchUpPlan.Candidates(_state.LogOf(Partition), new([new(lastEpoch, 0)], logEnd), logStart: 0, leaderEpoch: 5);

        Assert.Equal(after, candidates.FirstOrDefault()?.EndOffset);
    }

    [Theory]
    [InlineData(0, 100L)]
    [InlineData(200, 100L)]
    [InlineData(250, null)]
    public void New_leader_starts_after_expired_segments_and_drops_no_record_that_the_store_lacks(long logEnd, long? start)
    {
        Update(Record(0, 99), DeleteFinished);
        Record(100, 199);
        Record(300, 399);

        Assert.Equal(start, CatchUpPlan.LogStart(_state.LogOf(Partition), new([new(0, 0)], 400), logStart: 0, localStart: 0, logEnd));
    }

    private RemoteSegment Record(long start, long end, RemoteSegmentState state = CopyFinished, int epoch = 0)
    {
        var segment = new RemoteSegment
        {
            Partition = Partition,
            Id = KafkaUuid.Create(_random),
            StartOffset = start,
            EndOffset = end,
            Epochs = [new EpochEntry(epoch, start)],
            SizeInBytes = (int)(end + 1 - start),
            MaxTimestampMs = end,
        };
        _state.Replay(RemoteMetadataRecords.Added(segment));
        Update(segment, state);
        return segment;
    }

    private void Update(RemoteSegment segment, RemoteSegmentState state) => _state.Replay(RemoteMetadataRecords.Updated(segment with { State = state }));

    /// <summary>A log whose further local segments begin at these offsets. The last has 100 records.</summary>
    private TieredLog Log(long localStart, params long[] bases)
    {
        long[] bounds = [localStart, .. bases, bases[^1] + 100];
        return new TieredLog
        {
            Config = new LogConfig { RetentionMs = -1, Tiering = new TieringConfig() },
            Remote = _state.LogOf(Partition),
            History = new EpochHistory([new EpochEntry(0, 0)], bounds[^1]),
            Local = [.. bounds.Zip(bounds[1..], static (start, next) => new LocalSegment(start, next, (int)(next - start), next - 1))],
            LogStart = 0,
            LocalStart = localStart,
            StableEnd = bounds[^1],
            ExpiryLimit = bounds[^1],
            LeaderEpoch = 1,
        };
    }
}
