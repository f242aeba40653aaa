using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 follows broker 1 in epoch 4.</summary>
public sealed class FollowerLogTests : IDisposable
{
    private const int Epoch = 4;

    private readonly TestDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly Partition _partition;

    public FollowerLogTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = _disk, Background = static _ => { } },
        });
        _partition = new(new("t", 0), Guid.NewGuid(), log, 0, new() { BrokerId = 2, Time = TimeProvider.System });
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
    public void Follower_whose_log_ends_where_the_leader_has_deleted_half_a_batch_copies_the_whole_batch()
    {
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        FollowerLog.Take(_partition, followed, new() { HighWatermark = 0, Records = new(Batch(0, 3)) });

        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, followed, new() { HighWatermark = 5, LogStartOffset = 3, Records = new(Batch(1, 4)) }));
        Assert.Equal((3, 5), (_partition.Log.LogStartOffset, _partition.Log.LogEndOffset));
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
        _partition.Lead(Epoch + 1, inSyncReplicas: 1);
        AppendResult lost = _partition.Append(Batch(0, 1));
        _partition.Follow(new() { Replicas = [1, 2], Directories = [Guid.Empty, Guid.Empty], Isr = [1], Leader = 1, LeaderEpoch = Epoch + 2, PartitionEpoch = 2 });
        _partition.TruncateAsFollower(0, Epoch + 2);
        _partition.Lead(Epoch + 3, inSyncReplicas: 1);
        AppendResult kept = _partition.Append(Batch(0, 1));
        _partition.Lead(Epoch + 4, inSyncReplicas: 1);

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
    public void Follower_whose_flush_has_failed_on_a_full_disk_goes_on_once_there_is_room()
    {
        _partition.Log.UpdateConfig(new() { FlushMessages = 1 });
        FollowedPartition followed = FollowerLog.Begin(_partition, Epoch);
        ErrorCode TakeFirstBatch() => FollowerLog.Take(_partition, followed, new() { Records = new(Batch(0, 3)) });

        // The records fit, but not the checkpoint of their epoch. After an error, the fetcher asks for the same offset again.
        _disk.Room = Batch(0, 3).Length;
        Assert.Equal((ErrorCode.KafkaStorageError, 3), (TakeFirstBatch(), _partition.Log.LogEndOffset));
        Assert.NotEqual(ErrorCode.None, TakeFirstBatch());
        _disk.MakeRoom();

        Assert.Equal((ErrorCode.None, 3, 3), (TakeFirstBatch(), _partition.Log.LogEndOffset, _partition.Log.RecoveryPoint));
    }

    private static byte[] Batch(long baseOffset, int count, CompressionCodec codec = CompressionCodec.None)
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = baseOffset, PartitionLeaderEpoch = Epoch, Codec = codec });
        for (int i = 0; i < count; i++)
        {
            batch.Append(1, null, new byte[5]);
        }

        return batch.ToArray();
    }
}
