using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Resuming.ResumingLog;

namespace Barnabas.Storage.Tests.Resuming;

public sealed class ResumePointTests : IDisposable
{
    private readonly ResumingLog _broker = new();

    private PartitionLog Log => _broker.Log;

    public void Dispose() => _broker.Dispose();

    [Fact]
    public void Recovery_reads_only_what_came_after_the_point()
    {
        _broker.Fill(100);
        Assert.Equal(0, Log.RecoveryPoint);
        _broker.RunBackground();
        _broker.Fill(3);

        _broker.Crash();

        Assert.Equal(3 * BatchBytes, Log.Recovery!.BytesScanned);
        Assert.Equal(Enumerable.Range(0, 206).Select(static offset => (long)offset), LogFixture.ReadAll(Log).Select(static record => record.Offset));
        Assert.Equal(77, Log.FetchOffsetByTimestamp(Batch.Time + 77).Offset);
    }

    [Fact]
    public void Slow_log_gets_one_point_after_a_minute_and_then_costs_nothing()
    {
        _broker.Fill(5);
        _broker.RunBackground();
        _broker.Tick(59);
        Assert.Empty(_broker.Files("*.resume-*"));

        _broker.Tick(1);
        Assert.Single(_broker.Files("*.resume-*"));

        _broker.Restart();
        _broker.Crash();
        Assert.Equal(0, Log.Recovery!.BytesScanned);
        Assert.Null(Log.Home!.DuePoints.Take(long.MaxValue, delayMs: 0));
    }

    [Fact]
    public void Idle_log_of_other_software_gets_a_point()
    {
        _broker.Fill(5);
        _broker.Restart();
        _broker.Tick(60);

        _broker.Crash();

        Assert.Equal(0, Log.Recovery!.BytesScanned);
    }

    [Fact]
    public void Point_spares_the_sealed_segments_that_the_checkpoint_does_not_cover_yet()
    {
        _broker.Fill(10);
        Log.Roll();
        _broker.Fill(10);
        _broker.SavePoint();
        _broker.Fill(1);
        Log.Roll();
        _broker.Fill(1);

        _broker.Crash();

        Assert.Equal((2L * BatchBytes, 44), (Log.Recovery!.BytesScanned, Log.LogEndOffset));
    }

    [Fact]
    public void Indexes_are_those_of_a_whole_scan()
    {
        _broker.Fill(21);
        Abort(producer: 1);
        _broker.Append(Batch.Of(1, Batch.Time + 1_000_000));
        _broker.SavePoint();
        _broker.Fill(20);
        Abort(producer: 2);
        _broker.Crash();
        byte[][] resumed = [.. _broker.Files("*index").Select(SharedFile.ReadAllBytes)];

        _broker.Crash(() => File.Delete(_broker.Files("*.resume-*").Single()));

        Assert.Equal(Log.Size, Log.Recovery!.BytesScanned);
        Assert.Equal(3, resumed.Length);
        Assert.Equal(resumed, _broker.Files("*index").Select(SharedFile.ReadAllBytes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_batch_in_flight_is_still_a_duplicate(bool isCutAfterwards)
    {
        // Records that are older than producer.id.expiration.ms must not make the log forget their producer either.
        static byte[] Sent(int sequence) => Batch.Of(1, timestamp: 1, producerId: 7, epoch: 0, sequence: sequence);
        for (int sequence = 0; sequence < 7; sequence++)
        {
            _broker.Append(Sent(sequence));
        }

        _broker.SavePoint();
        _broker.Append(Batch.Of(1, timestamp: 1));
        _broker.Crash();
        if (isCutAfterwards)
        {
            Log.TruncateTo(7);
        }

        for (int sequence = 2; sequence < 7; sequence++)
        {
            AppendResult retry = _broker.Append(Sent(sequence));
            Assert.Equal((true, sequence), (retry.IsDuplicate, retry.BaseOffset));
        }
    }

    [Fact]
    public void Transactions_stay_unstable_while_they_are_open_or_their_marker_is_not_replicated()
    {
        _broker.Fill(1);
        Abort(producer: 1);
        _broker.Append(Batch.Of(1, producerId: 2, epoch: 0, sequence: 0, transactional: true), origin: AppendOrigin.Coordinator);
        _broker.SavePoint();

        _broker.Crash();

        Log.UpdateHighWatermark(3);
        Assert.Equal(2, Log.LastStableOffset);
        Log.UpdateHighWatermark(5);
        Assert.Equal(4, Log.LastStableOffset);
    }

    [Fact]
    public void Epochs_below_the_point_survive_the_loss_of_their_file()
    {
        _broker.Fill(2, leaderEpoch: 1);
        _broker.Fill(2, leaderEpoch: 3);
        _broker.SavePoint();
        _broker.Fill(1, leaderEpoch: 3);
        _broker.Fill(1, leaderEpoch: 4);

        _broker.Crash(() => File.Delete(_broker.Files("leader-epoch-checkpoint").Single()));

        Assert.Equal([new EpochEntry(1, 0), new EpochEntry(3, 4), new EpochEntry(4, 10)], Log.Epochs.Entries);
    }

    [Theory]
    [InlineData("*.index", true)]
    [InlineData("*.index", false)]
    [InlineData("*.timeindex", true)]
    [InlineData("*.timeindex", false)]
    [InlineData("*.txnindex", true)]
    [InlineData("*.txnindex", false)]
    [InlineData("*.resume-*", true)]
    [InlineData("*.resume-*", false)]
    public void Damaged_index_or_point_means_a_whole_scan(string pattern, bool isShortened)
    {
        Abort(producer: 1);
        _broker.Fill(20);
        _broker.SavePoint();
        string path = _broker.Files(pattern).Single();

        _broker.Crash(isShortened ? () => Shorten(path, 5) : () => Overwrite(path, 5, 0x77));

        Assert.Equal((Log.Size, 42, false), (Log.Recovery!.BytesScanned, Log.LogEndOffset, Log.WasDamaged));
        Assert.Empty(_broker.Files("*.resume-*"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void File_that_ends_below_the_point_is_damage(int tornBytes)
    {
        _broker.Fill(20);
        _broker.SavePoint();

        _broker.Crash(() => Shorten(_broker.FirstSegment, (15 * BatchBytes) + tornBytes));

        Assert.Equal((30, true), (Log.LogEndOffset, Log.WasDamaged));
        Assert.Empty(_broker.Files("*.resume-*"));
    }

    /// <summary>Other software deletes the note. Here it comes back, and the log has the same offsets, sizes and indexes as before.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Point_that_has_come_back_is_not_trusted(bool isOtherTopic)
    {
        _broker.Fill(20);
        _broker.SavePoint();
        string path = _broker.Files("*.resume-*").Single();
        byte[] stale = File.ReadAllBytes(path);
        Log.TruncateTo(10);
        Assert.False(File.Exists(path));
        _broker.Fill(15, prefix: isOtherTopic ? "v" : "w");
        Log.Close();
        string identity = _broker.Files("partition.metadata").Single();

        _broker.Manager.Dispose();
        File.WriteAllBytes(path, stale);
        if (isOtherTopic)
        {
            File.WriteAllText(identity, "version: 0\ntopic_id: 4L6g3nShT-eMCtK--X86sw");
        }

        PartitionLog reopened = PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = Log.TopicPartition,
            Directory = Log.DirectoryPath,
            Context = new StorageContext(TimeProvider.System, new Random(1)),
        });
        reopened.CloseHandles();

        Assert.Equal(20 * BatchBytes, reopened.Recovery!.BytesScanned);
    }

    [Fact]
    public void Cut_while_a_point_is_synced_leaves_no_point()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add();
        fixture.Add();
        fixture.Log.Follow(1);
        fixture.Log.Flush();
        disk.Flushing = () =>
        {
            disk.Flushing = null;
            Assert.False(fixture.Log.IsLockedByThisThread);
            fixture.Log.TruncateTo(1, leaderEpoch: 1);
            Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(Batch.Of(1, baseOffset: 1, leaderEpoch: 1)).ErrorCode);
        };

        fixture.Log.ResumePoints.Advance();

        Assert.Equal(1, fixture.Log.Epochs.LatestEpoch);
        Assert.DoesNotContain(fixture.Files(), static name => name.Contains("resume", StringComparison.Ordinal));
    }

    private void Abort(long producer)
    {
        _broker.Append(Batch.Of(1, producerId: producer, epoch: 0, sequence: 0, transactional: true), origin: AppendOrigin.Coordinator);
        _broker.Append(Batch.Marker(commit: false, producer, epoch: 0), origin: AppendOrigin.Coordinator);
    }
}
