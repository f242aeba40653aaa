using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Tiering;

/// <summary>Local retention, and what a log with remote records answers, also after a restart.</summary>
public sealed class TwoStartsTests
{
    private static readonly EpochEntry[] AllEpochs = [new(1, 0), new(2, 10), new(3, 20)];

    [Fact]
    public void Local_retention_deletes_what_is_uploaded_and_keeps_the_start_and_the_epochs()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();

        Assert.Equal((0, 20), fixture.Log.Starts());
        Assert.Equal(AllEpochs, fixture.Log.Tiering.History.Epochs);
        Assert.Equal([(20, 30), (30, 30)], fixture.Log.Tiering.LocalSegments().Select(static segment => (segment.BaseOffset, segment.NextOffset)));
        Assert.Equal(ErrorCode.OffsetMovedToTieredStorage, fixture.Log.Read(19, 1000, minOneMessage: true, 30).ErrorCode);
        Assert.Equal(10, LogFixture.ReadAll(fixture.Log, from: 20).Count);
    }

    [Theory]
    [InlineData("nothing", 0, 0, 0)]
    [InlineData("a part of the segment", 0, 5, 1)]
    [InlineData("a later segment", 10, 20, 2)]
    [InlineData("another history", 0, 10, 0)]
    [InlineData("a segment whose end is of another history", 0, 15, 1)]
    public void Segment_stays_if_the_store_has(string uploaded, long start, long end, int epoch)
    {
        using LogFixture fixture = TieredLogSteps.WithThreeSegments();
        if (uploaded != "nothing")
        {
            fixture.Upload(start, end, new EpochEntry(epoch, start));
        }

        Assert.Equal(0, fixture.Expire());
        Assert.Equal((0, 0), fixture.Log.Starts());
    }

    [Fact]
    public void Segment_that_agrees_in_part_covers_local_ones_once_a_whole_one_follows()
    {
        using LogFixture fixture = TieredLogSteps.WithThreeSegments();
        fixture.Upload(0, 15, new EpochEntry(1, 0));
        fixture.Upload(10, 20, new EpochEntry(2, 10));

        Assert.Equal(2, fixture.Expire());
        Assert.Equal((0, 20), fixture.Log.Starts());
    }

    [Fact]
    public void Nothing_is_deleted_before_the_catalog_is_loaded()
    {
        using LogFixture fixture = TieredLogSteps.WithThreeSegments();
        fixture.Upload(0, 10, new EpochEntry(1, 0));
        fixture.Context.RemoteCatalog!.IsLoaded = static (_, _) => false;

        Assert.Equal(0, fixture.Expire());
        Assert.Equal(ErrorCode.ReplicaNotAvailable, fixture.Log.FetchOffsetByTimestamp(ListOffsetsTimestamp.LatestTiered).ErrorCode);
    }

    [Fact]
    public void Local_size_limit_keeps_at_least_that_many_bytes()
    {
        using LogFixture fixture = TieredLogSteps.WithThreeSegments();
        fixture.Upload(0, 30, AllEpochs);
        fixture.Log.UpdateConfig(TieredLogSteps.Config with { Tiering = new TieringConfig { LocalRetentionBytes = (fixture.Log.Size / 3) + 1 } });

        fixture.Expire();

        Assert.Equal((0, 10), fixture.Log.Starts());
    }

    [Fact]
    public void Idle_active_segment_is_rolled_and_stays_until_it_is_uploaded()
    {
        using LogFixture fixture = TieredLogSteps.Empty();
        fixture.Add(records: 3);

        Assert.Equal(0, fixture.Expire());

        Assert.Equal([0, 3], fixture.Log.Tiering.LocalSegments().Select(static segment => segment.BaseOffset));
    }

    [Theory]
    [InlineData(true, -600_000)]
    [InlineData(true, 600_000)]
    [InlineData(false, 0)]
    public void Quiet_segment_closes_after_segment_ms_if_it_is_to_be_uploaded(bool isTiered, long skewMs)
    {
        using LogFixture fixture = TieredLogSteps.Empty();
        var config = fixture.Log.Config;
        var tiering = isTiered ? config.Tiering! with { LocalRetentionMs = -1 } : null;
        fixture.Log.UpdateConfig(config with { SegmentMs = 1000, RetentionMs = -1, Tiering = tiering });
        fixture.Add(timestamp: Batch.Time + skewMs);

        int[] segments = [SegmentsAfter(1000), SegmentsAfter(1001), SegmentsAfter(5000)];

        Assert.Equal(isTiered ? [1, 2, 2] : [1, 1, 1], segments);

        int SegmentsAfter(long milliseconds)
        {
            fixture.Log.DeleteOldSegments(fixture.Now + milliseconds);
            return fixture.Log.Tiering.LocalSegments().Count();
        }
    }

    [Fact]
    public void Segment_with_a_timestamp_in_the_future_goes_by_the_age_of_its_file()
    {
        using LogFixture fixture = TieredLogSteps.Empty();
        fixture.Add(timestamp: Batch.Time + 600_000);
        fixture.Log.Roll();
        fixture.Upload(0, 1, new EpochEntry(0, 0));
        fixture.Context.Disk.SetLastModified(LogFileNames.Of(fixture.Path, 0, LogFileNames.Log), Batch.Time);

        Assert.Equal(0, fixture.Log.DeleteOldSegments(fixture.Now));
        Assert.Equal(1, fixture.Expire());
    }

    /// <summary>Producers choose timestamps, so the remote records may be younger than the local ones.</summary>
    [Fact]
    public void With_copying_disabled_retention_raises_the_log_start()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();
        fixture.Log.UpdateConfig(TieredLogSteps.Config with { Tiering = new TieringConfig { IsCopyDisabled = true } });
        fixture.Expire();
        Assert.Equal((0, 20), fixture.Log.Starts());

        // The leader finds that the remote records have expired too.
        fixture.Log.DeleteRecords(20);
        fixture.Expire();

        Assert.Equal((30, 30), fixture.Log.Starts());
    }

    [Fact]
    public void DeleteRecords_moves_only_the_log_start_until_it_reaches_the_local_one()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();

        fixture.Log.DeleteRecords(12);
        Assert.Equal((12, 20), fixture.Log.Starts());
        Assert.Equal(ErrorCode.OffsetOutOfRange, fixture.Log.Read(11, 1000, minOneMessage: true, 30).ErrorCode);

        fixture.Log.DeleteRecords(30);
        Assert.Equal(1, fixture.Expire());
        Assert.Equal((30, 30), fixture.Log.Starts());
    }

    /// <summary>Apache Kafka 4.3 answers 0, 3072, 3071 and 3072 if the offsets up to 3071 are only remote.</summary>
    [Theory]
    [InlineData(ListOffsetsTimestamp.Earliest, 0, 1)]
    [InlineData(ListOffsetsTimestamp.EarliestLocal, 20, 3)]
    [InlineData(ListOffsetsTimestamp.LatestTiered, 19, 2)]
    [InlineData(ListOffsetsTimestamp.EarliestPendingUpload, 20, 3)]
    [InlineData(Batch.Time, 20, 3)]
    public void ListOffsets_has_the_offset_and_its_epoch(long timestamp, long offset, int epoch)
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();

        TimestampOffset found = fixture.Log.FetchOffsetByTimestamp(timestamp);

        Assert.Equal((ErrorCode.None, offset, epoch), (found.ErrorCode, found.Offset, found.LeaderEpoch));
    }

    [Fact]
    public void Without_remote_segments_the_first_pending_upload_is_known_only_if_both_starts_are_equal()
    {
        using LogFixture local = TieredLogSteps.WithThreeSegments();
        using LogFixture moved = TieredLogSteps.WithTwoRemoteSegments();
        moved.Context.RemoteCatalog!.Remove(TieredLogSteps.TopicId, 0);

        Assert.Equal(TimestampOffset.None, local.Log.FetchOffsetByTimestamp(ListOffsetsTimestamp.LatestTiered));
        Assert.Equal(0, local.Log.FetchOffsetByTimestamp(ListOffsetsTimestamp.EarliestPendingUpload).Offset);
        Assert.Equal(TimestampOffset.None, moved.Log.FetchOffsetByTimestamp(ListOffsetsTimestamp.EarliestPendingUpload));
    }

    [Fact]
    public void Searches_that_continue_locally_notice_a_gap()
    {
        using LogFixture fixture = TieredLogSteps.Empty();
        fixture.Append(Batch.Of(producerId: 7, epoch: 0, sequence: 0, transactional: true), origin: AppendOrigin.Coordinator);
        fixture.Log.Roll();
        fixture.Append(Batch.Marker(commit: false, producerId: 7, epoch: 0), origin: AppendOrigin.Coordinator);
        fixture.Upload(0, 1, new EpochEntry(0, 0));
        fixture.Expire();
        List<AbortedTransaction> aborted = [];

        Assert.Equal(ErrorCode.OffsetMovedToTieredStorage, fixture.Log.Tiering.CollectAbortedTransactions(0, 1, searchedUpTo: 0, aborted));
        Assert.Equal(ErrorCode.None, fixture.Log.Tiering.CollectAbortedTransactions(0, 1, searchedUpTo: 1, aborted));
        Assert.Equal([new AbortedTransaction(7, 0, 1, 2)], aborted);
        Assert.Equal(ErrorCode.OffsetMovedToTieredStorage, fixture.Log.Tiering.FindLocalTimestamp(Batch.Time, searchedUpTo: 0).ErrorCode);
        Assert.Equal(1, fixture.Log.Tiering.FindLocalTimestamp(Batch.Time, searchedUpTo: 1).Offset);
    }

    [Fact]
    public void Switching_tiering_off_raises_the_start_for_good()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();

        fixture.Log.UpdateConfig(LogConfig.Default);

        Assert.Equal((20, 20), fixture.Log.Starts());
        Assert.Equal([new EpochEntry(3, 20)], fixture.Log.Tiering.History.Epochs);
        fixture.Log.CloseHandles();
        PartitionLog tieredAgain = fixture.Open(clean: false, logStartOffset: 0);
        Assert.Equal((20, 20), tieredAgain.Starts());
        tieredAgain.CloseHandles();
    }

    [Theory]
    [InlineData(false, 20)]
    [InlineData(true, 0)]
    public void Confirmation_ends_tiering_unless_it_has_returned(bool hasReturned, long start)
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();
        LogConfig provisional = TieredLogSteps.Config with { IsProvisional = true };
        fixture.Log.UpdateConfig(provisional);
        fixture.Upload(20, 30, AllEpochs[2]);
        Assert.Equal(0, fixture.Expire());
        fixture.Log.UpdateConfig(hasReturned ? TieredLogSteps.Config : provisional);

        fixture.Log.Tiering.End(provisional);

        Assert.Equal((start, 20), fixture.Log.Starts());
    }

    /// <summary>Apache Kafka and earlier releases delete the notes.</summary>
    [Theory]
    [InlineData(true, 12, "0\n2\n2 12\n3 20\n")]
    [InlineData(false, 0, "0\n3\n1 0\n2 10\n3 20\n")]
    public void Log_whose_settings_are_unknown_keeps_its_start_its_epochs_and_its_segments(bool keepsNotes, long start, string epochs)
    {
        using var fixture = TieredLogSteps.WithThreeSegments(LogConfig.Default with { RetentionMs = 1, IsProvisional = true });
        fixture.Log.UpdateConfig(TieredLogSteps.Config);
        fixture.Upload(0, 20, AllEpochs[..2]);
        fixture.Expire();
        fixture.Log.DeleteRecords(12);
        fixture.Log.CloseHandles();
        Array.ForEach(keepsNotes ? [] : Directory.GetFiles(fixture.Path, "*.deleted"), File.Delete);

        PartitionLog log = fixture.Open(clean: false, logStartOffset: 0);

        Assert.Equal(0, log.DeleteOldSegments(fixture.Now));
        Assert.Equal((start, 20), log.Starts());
        Assert.Equal((20, 20), (log.HighWatermark, log.LastStableOffset));
        Assert.Equal(2, log.Epochs.EpochOf(12));
        Assert.Equal(ErrorCode.None, log.Close());
        Assert.Equal(epochs, File.ReadAllText(Path.Combine(fixture.Path, LeaderEpochCache.FileName)));
    }

    [Fact]
    public void Epochs_of_a_damaged_checkpoint_return_from_the_segments_of_the_own_history()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();
        fixture.Upload(5, 25, new EpochEntry(1, 5));
        string file = Path.Combine(fixture.Path, LeaderEpochCache.FileName);
        fixture.Log.Close();
        File.WriteAllText(file, "garbage");

        PartitionLog log = fixture.Open(clean: true);

        Assert.Equal(AllEpochs, log.Tiering.History.Epochs);
        Assert.Equal("0\n3\n1 0\n2 10\n3 20\n", File.ReadAllText(file));
        log.CloseHandles();
    }

    [Fact]
    public void Cut_below_the_local_start_starts_over_at_the_log_start()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();
        fixture.Log.DeleteRecords(5);

        fixture.Log.TruncateTo(15);

        Assert.Equal((5, 5), fixture.Log.Starts());
        Assert.Equal(5, fixture.Log.LogEndOffset);
    }

    [Fact]
    public void Cut_at_the_local_start_keeps_the_history()
    {
        using LogFixture fixture = TieredLogSteps.WithTwoRemoteSegments();

        fixture.Log.TruncateTo(20);

        Assert.Equal((0, 20), fixture.Log.Starts());
        Assert.Equal(AllEpochs[..2], fixture.Log.Tiering.History.Epochs);
    }

    [Fact]
    public void Copy_that_is_cut_below_its_local_start_gets_no_hole()
    {
        using LogFixture original = TieredLogSteps.WithThreeSegments();
        using LogFixture copy = TieredLogSteps.Empty();
        Assert.Equal(ErrorCode.None, copy.Log.Tiering.Restart(new RestartPoint(LogStart: 0, Offset: 7, AllEpochs[..1], [])));

        Assert.Equal(ErrorCode.None, LogCopy.Next(original.Log, copy.Log, maxBytes: 4096).Error);

        Assert.Equal(LogFixture.ReadAll(original.Log).Take(10), LogFixture.ReadAll(copy.Log));
    }
}
