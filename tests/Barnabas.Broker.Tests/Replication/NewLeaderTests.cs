using System.Collections.Immutable;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 has copied ten records of epoch 4, of which it knows five to be committed, and now leads epoch 5. Broker 2 is in sync, 3 is not.</summary>
public sealed class NewLeaderTests : IDisposable
{
    private const int Epoch = 5, Consumer = -1;

    private readonly List<IsrChange> _proposals = [];
    private readonly Partition _partition;

    public NewLeaderTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System), Background = static _ => { } },
        });
        _partition = new(new("t", 0), Guid.NewGuid(), log, 0, StandaloneReplication.Of(1, TimeProvider.System, Threads.System) with
        {
            MaxLagMs = 3_600_000,
            ActiveEpochOf = static _ => 1,
            ReplicaNear = static (_, followers) => followers.Select(static follower => (int?)follower.BrokerId).LastOrDefault(),
            Propose = (_, change) => _proposals.Add(change),
        });
        _partition.Follow(State(leader: 2, Epoch - 1, [1, 2]));
        using var batch = new RecordBatchBuilder(new() { PartitionLeaderEpoch = Epoch - 1 });
        for (int i = 0; i < 10; i++)
        {
            batch.Append(1, null, new byte[5]);
        }

        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append(batch.ToArray(), Epoch - 1, highWatermark: 5, logStart: 0));
        _partition.Lead(State(leader: 1, Epoch, [1, 2]));
    }

    public void Dispose() => _partition.Log.Close();

    [Fact]
    public void Fetch_that_diverges_or_is_out_of_range_commits_nothing()
    {
        Assert.Equal((Epoch - 1, 10L), Fetch(2, 12, lastEpoch: Epoch - 1).DivergingEpoch);
        Assert.Equal(ErrorCode.OffsetOutOfRange, Fetch(2, 12).Error);
        Assert.Equal(5, _partition.HighWatermark);

        Fetch(2, 10, lastEpoch: Epoch - 1);
        Assert.Equal(10, _partition.HighWatermark);
    }

    [Fact]
    public void Follower_joins_only_when_it_has_reached_the_start_of_the_epoch()
    {
        Fetch(3, 9);
        Assert.Empty(_proposals);

        Fetch(3, 10);
        Assert.Equal([1, 2, 3], Assert.Single(_proposals).Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public void Broker_without_a_replica_is_refused_and_its_leader_epoch_is_checked_first()
    {
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Fetch(9, 10).Error);
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, Fetch(9, 10, leaderEpoch: Epoch + 1).Error);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, Fetch(2, 10, leaderEpoch: Epoch - 1).Error);
        Assert.Equal(5, _partition.HighWatermark);
    }

    [Fact]
    public void Latest_offset_is_withheld_until_the_high_watermark_has_reached_the_epoch()
    {
        Assert.Equal(ErrorCode.OffsetNotAvailable, _partition.OffsetFor(-1, IsolationLevel.ReadUncommitted).ErrorCode);

        Fetch(2, 10);
        Assert.Equal(10, _partition.OffsetFor(-1, IsolationLevel.ReadUncommitted).Offset);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void Consumer_waits_for_the_commit_of_the_inherited_records(long offset)
    {
        Assert.True(_partition.IsCommittingInherited);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Fetch(Consumer, offset).Error);
        FetchPartitionResult early = Fetch(Consumer, offset, rack: "");
        Assert.Equal((ErrorCode.OffsetNotAvailable, -1, true), (early.Error, early.HighWatermark, early.AwaitsCommit));

        Fetch(2, 10);
        Assert.False(_partition.IsCommittingInherited);
        Assert.Equal(10, Fetch(Consumer, offset).HighWatermark);
    }

    [Fact]
    public void Partition_below_its_minimum_serves_its_committed_records_but_reports_no_end()
    {
        _partition.Configure(_partition.Log.Config, minInSyncReplicas: 3);

        Assert.False(_partition.IsCommittingInherited);
        Assert.Equal(ErrorCode.None, Fetch(Consumer, 0, rack: "").Error);
        Assert.Equal(ErrorCode.OffsetNotAvailable, Fetch(Consumer, 5, rack: "").Error);
    }

    [Fact]
    public void Only_the_leader_sends_consumers_elsewhere_and_only_to_replicas_in_sync()
    {
        Fetch(2, 10);
        Fetch(3, 9);
        Assert.Equal(2, Fetch(Consumer, 0, rack: "a").PreferredReplica);
        Assert.Null(Fetch(3, 9, rack: "a").PreferredReplica);

        _partition.Follow(State(leader: 2, Epoch + 1, [1, 2]));
        var fromFollower = Fetch(Consumer, 0, leaderEpoch: Epoch + 1, rack: "a");
        Assert.Equal((ErrorCode.None, null), (fromFollower.Error, fromFollower.PreferredReplica));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Fetch(Consumer, 0, leaderEpoch: Epoch + 1).Error);
    }

    [Fact]
    public void Member_of_the_isr_without_a_replica_holds_commits_up_only_until_it_is_removed()
    {
        _partition.Lead(State(leader: 1, Epoch, [1, 2, 9]) with { PartitionEpoch = Epoch + 1 });
        Fetch(2, 10);
        Assert.Equal(5, _partition.HighWatermark);
        Assert.Equal([1, 2], Assert.Single(_proposals).Isr.Select(static member => member.BrokerId));

        _partition.OnIsrAnswer(_proposals[0], ErrorCode.None, [1, 2], Epoch + 2);
        Assert.Equal(10, _partition.HighWatermark);
    }

    [Fact]
    public void Last_replica_counts_as_replicated_while_the_isr_has_another_member()
    {
        var alone = State(leader: 1, Epoch, [1, 2]) with { Replicas = [1], Directories = [Guid.Empty] };
        _partition.Lead(alone);
        Assert.True(_partition.IsReplicated);

        _partition.Lead(alone with { Isr = [1], PartitionEpoch = Epoch + 1 });
        Assert.False(_partition.IsReplicated);
    }

    [Fact]
    public async Task Waiting_write_ends_when_the_replica_is_removed()
    {
        var waiting = _partition.WhenCommittedAsync(new AppendResult { LastOffset = 9, LeaderEpoch = Epoch }, TimeSpan.FromMinutes(1));
        Assert.False(waiting.IsCompleted);

        _partition.OnRemoved(isDeleted: false);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await waiting);
    }

    [Fact]
    public void Fetch_below_the_log_start_is_out_of_range_even_if_it_diverges()
    {
        Fetch(2, 10);
        _partition.Lead(State(leader: 1, Epoch + 2, [1, 2]));
        Assert.Equal(ErrorCode.None, _partition.DeleteRecordsBefore(8).Error);

        Assert.Equal(ErrorCode.OffsetOutOfRange, Fetch(3, 7, lastEpoch: Epoch + 1, leaderEpoch: Epoch + 2).Error);
    }

    private static PartitionRegistration State(int leader, int epoch, ImmutableArray<int> isr) => new()
    {
        Replicas = [1, 2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = isr,
        Leader = leader,
        LeaderEpoch = epoch,
        PartitionEpoch = epoch,
    };

    /// <summary>Only clients that send a rack may read from followers here, as only the versions of Fetch that have one may.</summary>
    private FetchPartitionResult Fetch(int replica, long offset, int lastEpoch = -1, int leaderEpoch = Epoch, string? rack = null)
    {
        var asked = new FetchedPartition(FetchKey.ByName("t", 0)) { CurrentLeaderEpoch = leaderEpoch, FetchOffset = offset, LastFetchedEpoch = lastEpoch };
        var limits = new FetchLimits(0, 0, IsolationLevel.ReadUncommitted, AtLeastOneBatch: false, replica)
        { Rack = rack, MayReadFollowers = rack is not null };
        var result = _partition.Read(asked, 0, atLeastOneBatch: false, limits);
        FetchReader.ReleaseRecords([(asked, result)]);
        return result;
    }
}
