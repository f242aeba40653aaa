using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads with <c>flush.messages=1</c>, and broker 2 is in sync.</summary>
public sealed class FailedFlushTests : IDisposable
{
    private readonly TestDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly Partition _partition;

    public FailedFlushTests()
    {
        var log = PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = _disk, Background = static work => work() },
        });
        var context = StandaloneReplication.Of(1, TimeProvider.System, Threads.System);
        _partition = new(log.TopicPartition, Guid.NewGuid(), log, 0, context);
        _partition.Configure(new LogConfig { FlushMessages = 1 }, minInSyncReplicas: 1);
        _partition.Lead(new PartitionRegistration
        {
            Replicas = [1, 2],
            Directories = [Guid.Empty, Guid.Empty],
            Isr = [1, 2],
            Leader = 1,
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        });
    }

    public void Dispose() => _partition.Log.Close();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_whose_first_flush_failed_count_for_waiting_fetches(bool producerRetries)
    {
        int size = Batch(0).Length;
        using var consumer = WaitFor(2 * size, isFollower: false);

        // The record fits, but not the checkpoint of its epoch.
        _disk.Room = size;
        Assert.Equal(ErrorCode.KafkaStorageError, (await _partition.AppendAsync(Batch(0))).ErrorCode);
        _partition.OnFollowerFetch(new FollowerFetch(BrokerId: 2, BrokerEpoch: 1, Offset: 1, LogStart: 0), logEnd: 1);
        Assert.Equal((1, 0), (_partition.Log.LogEndOffset, _partition.HighWatermark));

        _disk.MakeRoom();
        if (producerRetries)
        {
            Assert.True((await _partition.AppendAsync(Batch(0))).IsDuplicate);
        }
        else
        {
            _partition.Log.Flusher.PostIfNeeded();
        }

        Assert.Equal(1, _partition.HighWatermark);
        Assert.True(consumer.Ended.IsCompleted, "The consumer still waits.");
    }

    [Fact]
    public async Task Follower_copies_during_the_flush_and_the_commit_waits_for_both()
    {
        using var follower = WaitFor(1, isFollower: true);
        var flushMayEnd = new TaskCompletionSource();
        _disk.OnFlush = flushMayEnd.Task.Wait;
        Task<AppendResult> appending = _partition.AppendAsync(Batch(0)).AsTask();
        try
        {
            Assert.True(follower.Ended.IsCompleted, "The follower waits for the leader's flush.");
            _partition.OnFollowerFetch(new FollowerFetch(BrokerId: 2, BrokerEpoch: 1, Offset: 1, LogStart: 0), logEnd: 1);
            Assert.Equal((0, false), (_partition.HighWatermark, appending.IsCompleted));
        }
        finally
        {
            flushMayEnd.SetResult();
        }

        Assert.Equal(ErrorCode.None, (await appending).ErrorCode);
        Assert.Equal(1, _partition.HighWatermark);
    }

    [Fact]
    public async Task Records_that_a_later_append_has_flushed_count_for_waiting_fetches()
    {
        int size = Batch(0).Length;
        using var follower = WaitFor(2 * size, isFollower: true);
        using var consumer = WaitFor(2 * size, isFollower: false);
        _disk.Room = size;
        Assert.Equal(ErrorCode.KafkaStorageError, (await _partition.AppendAsync(Batch(0))).ErrorCode);
        _disk.MakeRoom();

        Assert.Equal(ErrorCode.None, (await _partition.AppendAsync(Batch(1))).ErrorCode);
        Assert.True(follower.Ended.IsCompleted, "The follower still waits.");
        _partition.OnFollowerFetch(new FollowerFetch(BrokerId: 2, BrokerEpoch: 1, Offset: 2, LogStart: 0), logEnd: 2);

        Assert.True(consumer.Ended.IsCompleted, "The consumer still waits.");
    }

    [Fact]
    public async Task Such_records_count_even_if_the_later_append_is_not_committed()
    {
        int size = Batch(0).Length;
        using var consumer = WaitFor(2 * size, isFollower: false);
        Assert.Equal(ErrorCode.None, (await _partition.AppendAsync(Batch(0))).ErrorCode);

        // As after a failed flush, the log has a record that the leader has not counted.
        Assert.Equal(ErrorCode.None, _partition.Log.AppendAsLeader(Batch(1), leaderEpoch: 0).ErrorCode);
        Assert.Equal(ErrorCode.None, (await _partition.AppendAsync(Batch(2))).ErrorCode);
        _partition.OnFollowerFetch(new FollowerFetch(BrokerId: 2, BrokerEpoch: 1, Offset: 2, LogStart: 0), logEnd: 3);

        Assert.True(consumer.Ended.IsCompleted, "The consumer still waits.");
    }

    private static byte[] Batch(int sequence)
    {
        var options = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence };
        using var batch = new RecordBatchBuilder(options);
        batch.Append(1, null, new byte[5]);
        return batch.ToArray();
    }

    /// <summary>Starts a long poll that never times out.</summary>
    private FetchWait WaitFor(int bytes, bool isFollower)
    {
        var asked = new FetchedPartition(FetchKey.ByName("t", 0));
        var watch = new FetchWatch();
        watch.Add(asked);
        asked.Watch!.Subscribe(_partition.WatchersOf(isFollower));
        var wait = new FetchWait(bytes, Timeout.InfiniteTimeSpan, TimeProvider.System);
        watch.Await(wait, watch.BeginRead([]));
        return wait;
    }
}
