using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Testing.Disks;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>
/// Broker 1 leads a partition with one replica and <c>min.insync.replicas=2</c>, to which a move adds brokers 2 and 3. When
/// broker 2 leaves the ISR again, Apache Kafka's controller lists it as eligible, and ours does not.
/// </summary>
public sealed class EligibleDuringMoveTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<IsrChange> _proposals = [];
    private readonly Partition _partition;

    public EligibleDuringMoveTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System) },
        });
        var context = StandaloneReplication.Of(1, _time, Threads.System) with
        {
            MaxLagMs = 1000,
            ActiveEpochOf = static _ => 1,
            Propose = (_, change) => _proposals.Add(change),
        };
        _partition = new Partition(log.TopicPartition, Guid.NewGuid(), log, 0, context);
        _partition.Configure(log.Config, minInSyncReplicas: 2);
        _partition.Lead(Moving(isr: [1, 2], eligible: [], partitionEpoch: 1));
    }

    public void Dispose() => _partition.Log.CloseHandles();

    [Fact]
    public void Nothing_is_committed_without_a_replica_that_the_controller_may_elect()
    {
        _partition.Lead(Moving(isr: [1], eligible: [2], partitionEpoch: 2));

        Assert.False(_partition.HasEnoughInSyncReplicas);
    }

    [Fact]
    public void After_its_own_smaller_isr_the_leader_waits_for_the_metadata_to_list_no_eligible_replica()
    {
        _time.Advance(TimeSpan.FromSeconds(2));
        _partition.CheckFollowers();
        _partition.OnIsrAnswer(Assert.Single(_proposals), ErrorCode.None, isr: [1], partitionEpoch: 2);
        Assert.False(_partition.HasEnoughInSyncReplicas);

        _partition.Lead(Moving(isr: [1], eligible: [], partitionEpoch: 2));

        Assert.True(_partition.HasEnoughInSyncReplicas);
    }

    private static PartitionRegistration Moving(ImmutableArray<int> isr, ImmutableArray<int> eligible, int partitionEpoch) => new()
    {
        Replicas = [1, 2, 3],
        AddingReplicas = [2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = isr,
        EligibleLeaderReplicas = eligible,
        Leader = 1,
        LeaderEpoch = 0,
        PartitionEpoch = partitionEpoch,
    };
}
