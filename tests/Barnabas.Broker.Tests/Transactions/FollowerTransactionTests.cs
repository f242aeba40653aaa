using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Transactions;

/// <summary>Broker 2 follows broker 1, and has copied a record of an open transaction.</summary>
public sealed class FollowerTransactionTests : IDisposable
{
    private const long Producer = 7;

    private readonly Partition _partition;

    public FollowerTransactionTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System), Background = static _ => { } },
        });
        _partition = new(new("t", 0), Guid.NewGuid(), log, 0, StandaloneReplication.Of(2, TimeProvider.System, Threads.System));
        _partition.Follow(new() { Replicas = [1, 2], Directories = [Guid.Empty, Guid.Empty], Isr = [1], Leader = 1, LeaderEpoch = 1, PartitionEpoch = 1 });
        using var batch = new RecordBatchBuilder(new() { PartitionLeaderEpoch = 1, ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        batch.Append(0, default(ReadOnlyMemory<byte>?), new byte[1]);
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append(batch.ToArray(), leaderEpoch: 1, highWatermark: 1, logStart: 0));
    }

    public void Dispose() => _partition.Log.Close();

    [Fact]
    public void Its_high_watermark_commits_nothing_of_a_coordinator_that_is_not_unloaded_yet() =>
        Assert.Equal((1, -1), (_partition.HighWatermark, new PartitionCoordinatorLog(_partition).CommittedOffset));

    [Fact]
    public void It_refuses_records_that_arrived_before_it_came_to_lead()
    {
        var transaction = new ProducedTransaction("payments", adds: false);
        _partition.LeadAlone(leaderEpoch: 2, broker: 2);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, transaction.ErrorOf(_partition));
    }

    [Fact]
    public async Task It_describes_its_producers()
    {
        var partitions = new PartitionTable();
        partitions.Put("t", _partition.TopicId, [_partition], []);
        var response = await new DescribeProducersHandler(partitions).AskAsync(0, new() { Topics = [new() { Name = "t", PartitionIndexes = [0] }] });
        Assert.Equal(Producer, Assert.Single(response.Topics[0].Partitions[0].ActiveProducers).ProducerId);
    }
}
