using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 follows broker 1 in epoch 4.</summary>
public sealed class FollowerLogTests : IDisposable
{
    private const int Epoch = 4;

    private readonly TestDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly FetchPlan _plan = new(new FetchPlanOptions { BrokerId = 2, BrokerEpoch = static () => 1 });
    private readonly Partition _partition;

    public FollowerLogTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1))
            {
                Disk = _disk,

                // Records are set aside at once, but no truncation becomes durable by itself.
                Background = static work => work(),
                NewSyncThreads = static context => new(context.Threads, Background: static _ => { }),
            },
        });
        _partition = new(new("t", 0), Guid.NewGuid(), log, 0, StandaloneReplication.Of(2, TimeProvider.System, Threads.System));
        _partition.Follow(new() { Replicas = [1, 2], Directories = [Guid.Empty, Guid.Empty], Isr = [1], Leader = 1, LeaderEpoch = Epoch, PartitionEpoch = 1 });
    }

    public void Dispose() => _partition.Log.Close();

    [Fact]
    public void Follower_that_starts_over_within_a_batch_copies_the_whole_batch()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(_partition, followed, leaderStart: 11));
        Assert.Equal((11, 11), (_partition.Log.LogStartOffset, _partition.Log.LogEndOffset));

        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = 13, LogStartOffset = 11, Records = new(Batch(10, 3)) }));

        Assert.Equal((11, 13, 13), (_partition.Log.LogStartOffset, _partition.Log.LogEndOffset, _partition.HighWatermark));
    }

    [Fact]
    public void Follower_that_diverges_within_a_batch_ends_before_it()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        Take(followed, highWatermark: 0, [.. Batch(0, 3), .. Batch(3, 4)]);

        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { DivergingEpoch = new() { Epoch = Epoch, EndOffset = 5 } }));

        Assert.Equal(3, _partition.Log.LogEndOffset);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Follower_that_is_truncated_within_a_compressed_message_of_an_old_format_ends_before_it(sbyte magic)
    {
        byte[] compressed = LegacyConverter.DownConvert(Batch(3, 4, CompressionCodec.Gzip), magic, fetchOffset: 0, maxBytes: 1000);
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append((byte[])[.. Old(0, 3), .. compressed], Epoch, highWatermark: 0, logStart: 0));

        Assert.Equal(ErrorCode.None, FollowerLog.AlignEnd(_partition, FollowerLog.Begin(_partition, Epoch), leaderEnd: 5));

        Assert.Equal(3, _partition.Log.LogEndOffset);
    }

    [Fact]
    public void High_watermark_of_a_follower_that_starts_over_is_not_below_its_start()
    {
        FollowerLog.AlignStart(_partition, FollowerLog.Begin(_partition, Epoch), leaderStart: 11);

        Assert.Equal((11, 11), (_partition.HighWatermark, _partition.Log.LastStableOffset));
    }

    [Fact]
    public void Follower_whose_log_ends_where_the_leader_has_deleted_half_a_batch_copies_the_whole_batch()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        FollowerLog.Take(_partition, followed, new() { HighWatermark = 0, Records = new(Batch(0, 3)) });

        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = 5, LogStartOffset = 3, Records = new(Batch(1, 4)) }));
        Assert.Equal((3, 5), (_partition.Log.LogStartOffset, _partition.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(Epoch - 1, 0, 5)]
    [InlineData(Epoch - 1, 1, 1)]
    [InlineData(Epoch, 0, 1)]
    public void Follower_forgets_an_open_transaction_only_if_its_deleted_records_may_be_uncommitted(int recordEpoch, long highWatermark, long lastStableOffset)
    {
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append(Transactional(0, recordEpoch), Epoch, highWatermark, logStart: 0));

        var error = FollowerLog.Take(_partition, FollowerLog.Begin(_partition, Epoch), new() { HighWatermark = 5, LogStartOffset = 1, Records = new(Batch(1, 4)) });

        Assert.Equal((ErrorCode.None, 1, 5, lastStableOffset), (error, _partition.Log.LogStartOffset, _partition.Log.LogEndOffset, _partition.Log.LastStableOffset));
    }

    [Theory]
    [InlineData(2, 5)]
    [InlineData(0, 5)]
    [InlineData(1, 1)]
    public void Follower_that_diverges_at_the_leaders_start_keeps_its_transactions_only_if_that_is_its_high_watermark(long highWatermark, long lastStableOffset)
    {
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append((byte[])[.. Transactional(0, Epoch - 1), .. Transactional(1, Epoch - 1)], Epoch, highWatermark, logStart: 0));
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);

        FollowerLog.Take(_partition, followed, new() { HighWatermark = 5, LogStartOffset = 1, DivergingEpoch = new() { Epoch = Epoch - 1, EndOffset = 1 } });
        _partition.Log.Flush();
        Proceed(followed);
        FollowerLog.Take(_partition, followed, new() { HighWatermark = 5, LogStartOffset = 1, Records = new(Batch(1, 4)) });

        Assert.Equal((1, 5, lastStableOffset), (_partition.Log.LogStartOffset, _partition.Log.LogEndOffset, _partition.Log.LastStableOffset));
    }

    [Fact]
    public void Follower_that_starts_over_within_a_compressed_message_of_an_old_format_copies_the_whole_message()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        FollowerLog.AlignStart(_partition, followed, leaderStart: 11);
        byte[] message = LegacyConverter.DownConvert(Batch(10, 3, CompressionCodec.Gzip), magic: 1, fetchOffset: 0, maxBytes: 1000);

        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = 13, LogStartOffset = 11, Records = new(message) }));

        Assert.Equal((10, 11, 13), (_partition.Log.FirstSegmentBaseOffset, _partition.Log.LogStartOffset, _partition.Log.LogEndOffset));
    }

    [Fact]
    public async Task Record_that_was_truncated_between_two_terms_as_leader_is_not_acknowledged()
    {
        _partition.LeadAlone(Epoch + 1, broker: 2);
        AppendResult lost = _partition.Append(Batch(0, 1));
        _partition.Follow(new() { Replicas = [1, 2], Directories = [Guid.Empty, Guid.Empty], Isr = [1], Leader = 1, LeaderEpoch = Epoch + 2, PartitionEpoch = 2 });
        _partition.AsFollower.Truncate(0, Epoch + 2);
        _partition.LeadAlone(Epoch + 3, broker: 2);
        AppendResult kept = _partition.Append(Batch(0, 1));
        _partition.LeadAlone(Epoch + 4, broker: 2);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, await _partition.WhenCommittedAsync(lost, TimeSpan.Zero));
        Assert.Equal(ErrorCode.None, await _partition.WhenCommittedAsync(kept, TimeSpan.Zero));

        _partition.OnRemoved(isDeleted: false);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await _partition.WhenCommittedAsync(kept, TimeSpan.Zero));
    }

    [Fact]
    public void Follower_refuses_records_that_it_has()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = 0, Records = new(Batch(0, 3)) }));

        Assert.Equal(ErrorCode.OffsetOutOfRange, FollowerLog.Take(_partition, followed, new() { HighWatermark = 0, Records = new(Batch(1, 3)) }));

        Assert.Equal((0, 3), (_partition.Log.LogStartOffset, _partition.Log.LogEndOffset));
    }

    [Fact]
    public async Task Follower_whose_flush_has_failed_on_a_full_disk_goes_on_once_there_is_room()
    {
        _partition.Log.UpdateConfig(new() { FlushMessages = 1 });
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        _plan.Add(followed);

        // The records fit, but not the checkpoint of their epoch.
        _disk.Room = Batch(0, 3).Length;
        Take(followed, highWatermark: 0, Batch(0, 3));
        Assert.Null(NextFetchOffset(nowMs: 0));
        await followed.Flush;
        Assert.True(_partition.AsFollower.HasRefusedRecords);

        _disk.MakeRoom();
        Assert.Null(NextFetchOffset(nowMs: 1000));
        await followed.Flush;

        Assert.Equal((3, 3), (NextFetchOffset(nowMs: 2000), _partition.Log.RecoveryPoint));
    }

    [Fact]
    public async Task Follower_that_catches_up_flushes_only_before_the_fetch_that_could_admit_it_to_the_isr()
    {
        FollowedPartition followed = BeginBehind(highWatermark: 6);
        Assert.Equal((3, 0), (NextFetchOffset(nowMs: 0), _disk.Flushes));

        _disk.Stall();
        Take(followed, highWatermark: 6, Batch(3, 3));
        long? whileFlushing = NextFetchOffset(nowMs: 0);
        _disk.Resume();
        await followed.Flush;

        Assert.Null(whileFlushing);
        Assert.Equal((6, false), (NextFetchOffset(nowMs: 1000), _partition.Log.Flusher.IsDue));
    }

    [Fact]
    public async Task Follower_that_catches_up_flushes_when_it_has_lost_its_leader()
    {
        FollowedPartition followed = BeginBehind(highWatermark: 6);

        _plan.OnFailure();

        Assert.Null(NextFetchOffset(nowMs: 0));
        await followed.Flush;
        Assert.Equal(3, NextFetchOffset(nowMs: 1000));
    }

    [Fact]
    public async Task Follower_that_is_elected_while_it_catches_up_flushes_its_committed_records()
    {
        BeginBehind(highWatermark: 6);

        _partition.Lead(new() { Replicas = [1, 2], Directories = [Guid.Empty, Guid.Empty], Isr = [2], Leader = 2, LeaderEpoch = Epoch + 1, PartitionEpoch = 2 });

        await Poll.UntilAsync("the log is flushed", TimeSpan.FromSeconds(30), () => !_partition.Log.Flusher.IsDue);
        Assert.NotEqual(0, _disk.Flushes);
    }

    [Fact]
    public void Old_messages_above_the_high_watermark_give_way_to_those_of_a_new_leader()
    {
        FollowedPartition followed = BeginWithOldMessages();
        Assert.Equal((2, -1), (followed.Offset, followed.LastEpoch));

        byte[] records = [.. Old(2, 1), .. Batch(3, 4)];
        Assert.Equal(ErrorCode.ReplicaNotAvailable, FollowerLog.Take(_partition, followed, new() { HighWatermark = 7, Records = new(records) }));
        _partition.Log.Flush();
        Take(followed, highWatermark: 7, records);

        Assert.Equal((7, 7), (followed.Offset, _partition.HighWatermark));
        Assert.Equal([.. Old(0, 3), .. Batch(3, 4)], Bytes());
    }

    [Fact]
    public void Old_messages_stay_while_they_may_be_committed()
    {
        FollowedPartition followed = BeginWithOldMessages();

        Take(followed, highWatermark: 5, []);
        Assert.Equal((2, 2, 5), (followed.Offset, _partition.HighWatermark, _partition.Log.LogEndOffset));
        Take(followed, highWatermark: 5, [.. Old(2, 1), .. Old(3, 1)[..20]]);
        Assert.Equal((3, 3, 5), (followed.Offset, _partition.HighWatermark, _partition.Log.LogEndOffset));
        Take(followed, highWatermark: 5, Old(3, 3));

        Assert.Equal((6, 5), (followed.Offset, _partition.HighWatermark));
        Assert.Equal(Old(0, 6), Bytes());
    }

    [Fact]
    public void Old_messages_go_if_the_leader_has_nothing_in_their_place()
    {
        FollowedPartition followed = BeginWithOldMessages();

        Take(followed, highWatermark: 2, []);

        Assert.Equal(Old(0, 2), Bytes());
    }

    [Fact]
    public void Old_messages_that_the_leader_has_partly_deleted_keep_the_rest()
    {
        FollowedPartition followed = BeginWithOldMessages();

        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(_partition, followed, leaderStart: 4));
        Proceed(followed);
        Assert.Equal((4, 5), (followed.Offset, _partition.Log.LogEndOffset));
        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = 6, LogStartOffset = 4, Records = new(Old(4, 2)) }));

        Assert.Equal(Old(4, 2), Bytes());
    }

    [Fact]
    public void Empty_response_keeps_the_last_epoch_and_a_diverging_one_commits_nothing()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        Take(followed, highWatermark: 0, [.. Batch(0, 2), .. Batch(2, 2)]);
        Take(followed, highWatermark: 0, []);
        Assert.Equal(Epoch, followed.LastEpoch);

        FollowerLog.Take(_partition, followed, new() { HighWatermark = 4, LogStartOffset = 0, DivergingEpoch = new() { Epoch = Epoch, EndOffset = 2 } });
        Assert.Equal((2, 0), (_partition.Log.LogEndOffset, _partition.HighWatermark));
    }

    [Fact]
    public void Follower_drops_a_whole_epoch_that_the_leader_never_had()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        Take(followed, highWatermark: 0, [.. Batch(0, 3, epoch: 1), .. Batch(3, 1, epoch: 3), .. Batch(4, 2, epoch: 3)]);

        // The leader wrote offset 3 in epoch 2, which this follower never saw.
        FollowerLog.Take(_partition, followed, new() { HighWatermark = 4, LogStartOffset = 0, DivergingEpoch = new() { Epoch = 2, EndOffset = 4 } });
        Proceed(followed);

        Assert.Equal((3, 3, 1), (_partition.Log.LogEndOffset, followed.Offset, followed.LastEpoch));
    }

    [Fact]
    public void Truncation_that_failed_after_it_dropped_records_leaves_no_hole()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        Take(followed, highWatermark: 0, [.. Batch(0, 3), .. Batch(3, 2)]);

        // After an error, the fetch offset stays where it was.
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Truncate(3, Epoch));
        Take(followed, highWatermark: 0, Batch(5, 1));

        Assert.Equal((3, 3), (_partition.Log.LogEndOffset, followed.Offset));
    }

    [Fact]
    public async Task Follower_reports_records_to_a_new_leader_only_after_their_flush()
    {
        AppendWithoutDueFlush();
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        _plan.Add(followed);
        Proceed(followed);

        Assert.Null(NextFetchOffset(nowMs: 0));
        await followed.Flush;

        Assert.Equal((3, 3, 0), (NextFetchOffset(nowMs: 1000), _partition.Log.RecoveryPoint, _partition.HighWatermark));
    }

    [Fact]
    public void Other_partitions_are_fetched_during_a_flush_but_not_waited_for()
    {
        FollowedPartition flushing = FollowerLog.Begin(_partition, Epoch);
        _plan.Add(flushing);
        _plan.Add(new FollowedPartition(flushing.TopicId, index: 1, Epoch));

        var request = _plan.Next(nowMs: 0, isFlushing: partition => partition == flushing)!;

        Assert.Equal((1, 5), (request.Topics.Single().Partitions.Single().Partition, request.MaxWaitMs));
    }

    [Fact]
    public void Leader_hears_of_a_long_flush_although_there_is_nothing_to_fetch()
    {
        _plan.Add(FollowerLog.Begin(_partition, Epoch));
        List<long> reportedAtMs = [];

        for (long nowMs = 0; nowMs < 10_000; nowMs = _plan.NextDueMs!.Value)
        {
            Assert.Null(_plan.Next(nowMs, isFlushing: static _ => true));
            if (_plan.NextReport(nowMs) is { } report)
            {
                Assert.Equal((0, -1, nowMs), (report.Topics.Count, report.SessionEpoch, _plan.LongestFlushWait!.Value.Ms));
                reportedAtMs.Add(nowMs);
            }
        }

        Assert.InRange(reportedAtMs[0], 100, 125);
        Assert.All(reportedAtMs.Zip(reportedAtMs.Skip(1)), static pair => Assert.InRange(pair.Second - pair.First, 100, 500));
    }

    [Fact]
    public async Task New_leader_flushes_records_before_it_commits_them()
    {
        AppendWithoutDueFlush();
        var flushedAtCommit = new TaskCompletionSource<long>();
        _partition.HighWatermarkMoved += () => flushedAtCommit.TrySetResult(_partition.Log.RecoveryPoint);

        _partition.Lead(new() { Replicas = [2], Directories = [Guid.Empty], Isr = [2], Leader = 2, LeaderEpoch = Epoch + 1, PartitionEpoch = 2 });

        Assert.Equal(3, await flushedAtCommit.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));
    }

    /// <summary>Messages of format 1, each in a batch of its own.</summary>
    private static byte[] Old(long offset, int count) => LegacyConverter.DownConvert(Batch(offset, count), magic: 1, fetchOffset: 0, maxBytes: 1000);

    private static byte[] Batch(long baseOffset, int count, CompressionCodec codec = CompressionCodec.None, int epoch = Epoch)
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = baseOffset, PartitionLeaderEpoch = epoch, Codec = codec });
        for (int i = 0; i < count; i++)
        {
            batch.Append(1, null, new byte[5]);
        }

        return batch.ToArray();
    }

    /// <summary>One record of a transaction that stays open.</summary>
    private static byte[] Transactional(int offset, int epoch)
    {
        using var batch = new RecordBatchBuilder(
            new() { BaseOffset = offset, PartitionLeaderEpoch = epoch, ProducerId = 7, ProducerEpoch = 0, BaseSequence = offset, IsTransactional = true });
        batch.Append(1, null, new byte[5]);
        return batch.ToArray();
    }

    /// <summary>The log has five messages, of which two are known to be committed.</summary>
    private FollowedPartition BeginWithOldMessages()
    {
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append(Old(0, 5), Epoch, highWatermark: 2, logStart: 0));
        return FollowerLog.Begin(_partition, Epoch);
    }

    private FollowedPartition BeginBehind(long highWatermark)
    {
        _partition.Log.UpdateConfig(new() { FlushMessages = 1 });
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        _plan.Add(followed);
        Take(followed, highWatermark, Batch(0, 3));
        return followed;
    }

    /// <summary>Leaves the log as a failed flush does.</summary>
    private void AppendWithoutDueFlush()
    {
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append(Batch(0, 3, epoch: 1), Epoch, highWatermark: 0, logStart: 0));
        _partition.Configure(new() { FlushMessages = 1 }, minInSyncReplicas: 1);
    }

    private void Take(FollowedPartition followed, long highWatermark, byte[] records)
    {
        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = highWatermark, Records = new(records) }));
        Proceed(followed);
    }

    private void Proceed(FollowedPartition followed) => FollowerLog.Proceed(_plan, _partition, followed);

    private long? NextFetchOffset(long nowMs) =>
        _plan.Next(nowMs, isFlushing: followed => FollowerFlush.HoldsBack(_partition, followed))?.Topics[0].Partitions[0].FetchOffset;

    private byte[] Bytes()
    {
        var (_, memory, length) = _partition.Log.ReadToMemory(_partition.Log.LogStartOffset, 10_000, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            return memory!.Memory[..length].ToArray();
        }
    }
}
