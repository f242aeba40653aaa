using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 has the offsets 0 to 5 of epoch 1, and 6 to 9 of epoch 3, four to a segment. It knows five to be committed.</summary>
public sealed class DeletionTests : IDisposable
{
    private const int Epoch = 5;

    private static readonly TopicPartition Id = new("t", 0);
    private static readonly LogConfig Config = new() { SegmentBytes = 4 * Batches(0, 1).Length, RetentionMs = -1 };

    private readonly Queue<Action> _background = [];
    private PowerCutDisk _disk = new(TimeProvider.System);
    private LogManager _logs = null!;
    private Partition _replica = null!;

    public DeletionTests()
    {
        Start();
        Assign(leader: 3, epoch: 3);
        Assert.Equal(ErrorCode.None, _replica.AsFollower.Append(Batches(0, 10), leaderEpoch: 3, highWatermark: 5, logStart: 0));
        RunBackground();
        _replica.Log.Flush();
    }

    public void Dispose() => _logs.Dispose();

    [Theory]
    [InlineData(4, 1, 4)]
    [InlineData(8, 3, 8)] // above the high watermark
    [InlineData(9, 1, 6)] // Epoch 3 has used the offsets from 6 on again.
    [InlineData(9, 2, 6)]
    [InlineData(20, 4, 10)]
    [InlineData(9, 0, 0)]
    [InlineData(9, -1, 0)]
    public void Elected_leader_repeats_a_deletion_but_keeps_the_records_of_later_epochs(long offset, int lastEpoch, long start)
    {
        _replica.Lead(State(leader: 2, Epoch) with { MissedDeletion = new(offset, lastEpoch) });
        Assert.Equal((start, Math.Max(start, 5)), (_replica.Log.LogStartOffset, _replica.HighWatermark));

        RunBackground();
        CutPower();
        Assert.Equal((start, 10), (_replica.Log.LogStartOffset, _replica.Log.LogEndOffset));
    }

    [Fact]
    public async Task Leader_serves_a_returning_follower_only_after_repeating_its_deletion()
    {
        Assign(leader: 2, Epoch);
        await _replica.AppendAsync(Batches(0, 1));

        Assert.Equal(ErrorCode.ReplicaNotAvailable, FetchWith(new(20, Epoch: 4)).Error);
        RunBackground();

        Assert.Equal(10, FetchWith(new(20, Epoch: 4)).DivergingEpoch?.EndOffset);
        Assert.Equal((10, 11), (_replica.Log.LogStartOffset, _replica.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(7, Epoch, 3)] // no replica
    [InlineData(2, Epoch, 3)] // the leader itself
    [InlineData(3, -1, 3)] // A follower always names the leader epoch.
    [InlineData(3, Epoch, Epoch)] // Only this leader can have deleted records of its epoch.
    public async Task Leader_deletes_nothing_for_a_fetch_that_none_of_its_followers_would_send(int sender, int leaderEpoch, int lastEpoch)
    {
        Assign(leader: 2, Epoch);
        await _replica.AppendAsync(Batches(0, 1));

        FetchWith(new(20, lastEpoch), sender, leaderEpoch);
        RunBackground();

        Assert.Equal(0, _replica.Log.LogStartOffset);
    }

    [Fact]
    public void Leader_of_a_topic_that_is_only_compacted_repeats_no_deletion()
    {
        _replica.Configure(Config with { CleanupPolicy = CleanupPolicy.Compact }, minInSyncReplicas: 2);
        _replica.Lead(State(leader: 2, Epoch) with { MissedDeletion = new(4, Epoch: 1) });

        Assert.Equal(ErrorCode.None, FetchWith(new(20, Epoch: 3)).Error);
        RunBackground();

        Assert.Equal(0, _replica.Log.LogStartOffset);
    }

    [Fact]
    public void Follower_that_has_started_over_does_not_date_the_deletion_by_its_leaders_epoch()
    {
        // The deletion may be of epoch 1, and another replica may have later records at those offsets.
        Assign(leader: 3, epoch: 4);
        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(_replica, FollowerLog.Begin(_replica, 4), leaderStart: 20));
        _replica.AsFollower.Append(default, leaderEpoch: 4, highWatermark: 20, logStart: 20);

        var next = FollowerLog.Begin(_replica, Epoch);
        Assert.Null(next.Deletion);
        Assert.Equal(4, next.LastEpoch);
    }

    [Fact]
    public void Follower_reports_its_leaders_deletion_but_not_its_own_retention()
    {
        _replica.AsFollower.Append(default, leaderEpoch: 3, highWatermark: 10, logStart: 2);
        _replica.Configure(Config with { RetentionMs = 1 }, minInSyncReplicas: 2);
        _replica.Log.DeleteOldSegments(now: 1000);
        RunBackground();
        CutPower();

        Assert.Equal(new RecordDeletion(2, Epoch: 1), FollowerLog.Begin(_replica, Epoch).Deletion);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(6, 1)] // Epoch 3 begins here, and has lost no record.
    [InlineData(10, 3)]
    public void Follower_reports_a_deletion_of_which_other_software_has_left_only_the_checkpoint(long start, int lastEpoch)
    {
        _replica.AsFollower.Append(default, leaderEpoch: 3, highWatermark: 10, logStart: start);
        string directory = _replica.Log.DirectoryPath;
        _logs.Shutdown(brokerEpoch: 9);
        _disk.DeleteFile(Path.Combine(directory, Assert.Single(_disk.Files(directory), static name => name.Contains(".below", StringComparison.Ordinal))));

        Restart();

        Assert.Equal(new RecordDeletion(start, lastEpoch), FollowerLog.Begin(_replica, Epoch).Deletion);
    }

    [Theory]
    [InlineData("starts over", 20)]
    [InlineData("follows the start", 10)]
    [InlineData("expires", 10)]
    public void Replica_that_crashes_while_it_is_emptied_lets_the_next_leader_check_its_end(string how, long end)
    {
        int emptied = 0;
        bool isCut = true;
        for (int changes = 0; isCut; changes++)
        {
            using var one = new DeletionTests();
            one._replica.Configure(Config with { RetentionMs = 1 }, minInSyncReplicas: 2);
            one._logs.Directories[0].Room.OnRefused(bytes: 1);
            one._disk.ChangesLeft = changes;
            one.Empty(how, end);
            isCut = one._disk.ChangesLeft <= 0;
            one._disk.ChangesLeft = int.MaxValue;
            one.Restart();
            one.Assign(leader: 1, Epoch);

            var next = FollowerLog.Begin(one._replica, Epoch);
            emptied += next.LogStart == end ? 1 : 0;
            Assert.True(next.LastEpoch == 3 || next.Offset <= 5, $"After {changes} changes, it fetches from {next.Offset} without an epoch.");
        }

        Assert.NotEqual(0, emptied);
    }

    [Theory]
    [InlineData(2, true, 10)]
    [InlineData(3, true, 10)]
    [InlineData(3, false, 0)] // It waits for its leader's start.
    public void Full_disk_frees_the_expired_records_of_a_tiered_topic_without_a_commit(int leader, bool isFull, long start)
    {
        _replica.Configure(Config with { RetentionMs = 1, Tiering = new TieringConfig() }, minInSyncReplicas: 2);
        Assign(leader, Epoch);
        if (isFull)
        {
            _logs.Directories[0].Room.OnRefused(bytes: 1);
        }

        _replica.Log.DeleteOldSegments(now: 1000);

        Assert.Equal((start, isFull), (_replica.Log.LogStartOffset, _replica.Log.Size == 0));
    }

    private static byte[] Batches(int from, int to) => [.. Enumerable.Range(from, to - from).SelectMany(static offset =>
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = offset, PartitionLeaderEpoch = offset < 6 ? 1 : 3 });
        batch.Append(1, null, new byte[5]);
        return batch.ToArray();
    })];

    private static PartitionRegistration State(int leader, int epoch) => new()
    {
        Replicas = [1, 2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = [leader],
        Leader = leader,
        LeaderEpoch = epoch,
        PartitionEpoch = epoch,
    };

    private void Empty(string how, long end) => _ = how switch
    {
        "starts over" => (int)FollowerLog.AlignStart(_replica, FollowerLog.Begin(_replica, 3), end),
        "follows the start" => (int)_replica.AsFollower.Append(default, leaderEpoch: 3, highWatermark: end, logStart: end),
        _ => _replica.Log.DeleteOldSegments(now: 1000),
    };

    private FetchPartitionResult FetchWith(RecordDeletion deletion, int sender = 3, int leaderEpoch = Epoch)
    {
        var asked = new FetchedPartition(FetchKey.ByName(Id.Topic, 0))
        {
            CurrentLeaderEpoch = leaderEpoch,
            FetchOffset = deletion.Offset,
            LastFetchedEpoch = deletion.Epoch,
            Deletion = deletion,
        };
        return _replica.Read(asked, 0, atLeastOneBatch: false, new(0, 0, IsolationLevel.ReadUncommitted, AtLeastOneBatch: false, sender));
    }

    private void Start()
    {
        _logs = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = ["/a"],
            Context = new(TimeProvider.System, new Random(1)) { Disk = _disk, Background = _background.Enqueue },
        });
        var log = _logs.GetOrCreate(Id, Guid.AllBitsSet, Config);
        _replica = new(Id, log.TopicId, log, highWatermark: 0, StandaloneReplication.Of(2, TimeProvider.System, Threads.System));
        _replica.Configure(Config, minInSyncReplicas: 2);
    }

    private void CutPower() => Restart(_disk.AfterPowerCut(new Random(1)));

    private void Restart(PowerCutDisk? disk = null)
    {
        _background.Clear();
        _logs.Dispose();
        _disk = disk ?? _disk;
        Start();
    }

    private void Assign(int leader, int epoch)
    {
        PartitionRegistration state = State(leader, epoch);
        _replica.Repair.OnAssigned(state);
        if (leader == 2)
        {
            _replica.Lead(state);
        }
        else
        {
            _replica.Follow(state);
        }
    }

    private void RunBackground()
    {
        while (_background.TryDequeue(out var work))
        {
            work();
        }
    }
}
