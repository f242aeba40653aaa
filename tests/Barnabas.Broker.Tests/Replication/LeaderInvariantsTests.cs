using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>
/// Each test makes one mistake in broker 1, which leads epoch 5 with ten records, of which five are committed. Broker 2
/// is in sync and has these five, and broker 3 is not in sync.
/// </summary>
public sealed class LeaderInvariantsTests : IDisposable
{
    private const int Epoch = 5;

    private readonly Partition _partition;

    public LeaderInvariantsTests()
    {
        var time = TimeProvider.System;
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(time, new Random(1)) { Disk = new MemoryDisk(time), Background = static _ => { } },
        });
        var context = StandaloneReplication.Of(1, time, Threads.System) with { ActiveEpochOf = static _ => 1 };
        _partition = new Partition(log.TopicPartition, Guid.NewGuid(), log, 0, context);
        _partition.Lead(Registration);
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        for (int i = 0; i < 10; i++)
        {
            batch.Append(1, null, new byte[5]);
        }

        Assert.Equal(ErrorCode.None, _partition.Append(batch.ToArray()).ErrorCode);
        _partition.OnFollowerFetch(Fetch(2, offset: 5), logEnd: 10);
        Assert.Equal(5, _partition.HighWatermark);
    }

    private static PartitionRegistration Registration => new()
    {
        Replicas = [1, 2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = [1, 2],
        Leader = 1,
        LeaderEpoch = Epoch,
        PartitionEpoch = 7,
    };

    private Leadership Leadership => PrivateState.Get<Leadership>(_partition, "_leadership");

    private LeaderState Leading => PrivateState.Get<LeaderState>(Leadership, "_leading");

    public void Dispose() => _partition.Log.Close();

    [Theory]
    [InlineData("_leading", null, "does not fit its state")]
    [InlineData("_highWatermark", 4L, "fell from 5 to 4")]
    [InlineData("_highWatermark", 6L, "committed offset 6 without broker 2")]
    [InlineData("_highWatermark", 11L, "the leader has stored only 10")]
    [InlineData("_hasEnoughInSync", false, "outdated ISR")]
    [InlineData("_awaitsCheck", false, "no check will remove it")]
    public void A_wrong_field(string field, object? value, string violation)
    {
        PrivateState.Set(Leadership, field, value);

        AssertBroken(violation);
    }

    [Fact]
    public void A_producer_that_waits_for_committed_records()
    {
        using var wait = new ReplicationWait(5, Timeout.InfiniteTimeSpan, TimeProvider.System);
        PrivateState.Get<UncommittedRecords>(Leadership, "_uncommitted").Add(wait);

        AssertBroken("waits in vain for offset 5");
    }

    [Fact]
    public void A_commit_with_too_few_replicas()
    {
        Leadership.RequireInSync(3);
        Leadership.OnFetch(Fetch(2, offset: 10), logEnd: 10);
        PrivateState.Set(Leadership, "_highWatermark", 10L);

        AssertBroken("fewer than 3 in-sync replicas");
    }

    [Fact]
    public void A_commit_without_a_proposed_replica()
    {
        ProposeBroker3();
        Leadership.OnFetch(Fetch(2, offset: 10), logEnd: 10);
        PrivateState.Set(Leadership, "_highWatermark", 10L);

        AssertBroken("without broker 3");
    }

    [Fact]
    public void A_proposed_replica_that_lacks_committed_records()
    {
        Leadership.OnFetch(Fetch(3, offset: 4), logEnd: 10);
        Leading.Propose(highWatermark: 4, nowMs: 0, maxLagMs: 0, static _ => 1, selfEpoch: 1, mayShrink: false);

        AssertBroken("proposes broker 3 for the ISR, which has not reached offset 5");
    }

    [Fact]
    public void A_proposal_that_is_forgotten()
    {
        ProposeBroker3();
        PrivateState.Set(Leading, "_pending", null);

        AssertStateBroken("not those of the pending proposal");
    }

    [Fact]
    public void A_proposal_that_outlives_its_epoch()
    {
        ProposeBroker3();
        PrivateState.Set(Leading, "_pending", Leading.Pending! with { PartitionEpoch = 6 });

        AssertStateBroken("partition epoch 6 is still pending in epoch 7");
    }

    [Fact]
    public void A_proposal_without_the_leader()
    {
        ProposeBroker3();
        PrivateState.Set(Leading, "_proposedIsr", ImmutableArray.Create(2, 3, 4));

        AssertStateBroken("proposes an ISR without itself");
    }

    private static FollowerFetch Fetch(int brokerId, long offset) => new(brokerId, BrokerEpoch: 1, offset, LogStart: 0);

    private void ProposeBroker3() => Leadership.OnFetch(Fetch(3, offset: 5), logEnd: 10);

    /// <summary>A late response of an earlier leader is an event that changes nothing.</summary>
    private void AssertBroken(string violation) =>
        InvariantWatch.AssertBreaks(violation, () => Leadership.TryTakeFromLeader(Epoch - 1, 0, out _));

    private void AssertStateBroken(string violation) =>
        InvariantWatch.AssertBreaks(violation, () => Leading.Apply(Registration, nowMs: 0));
}
