using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Loading;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads an empty partition, and broker 2 is in sync.</summary>
public sealed class DoubtfulLeaderTests
{
    [Theory]
    [InlineData(true, -1, 5, ErrorCode.NotLeaderOrFollower)]
    [InlineData(true, -1, 0, ErrorCode.None)]
    [InlineData(true, 0, 5, ErrorCode.OffsetOutOfRange)]
    [InlineData(false, -1, 5, ErrorCode.OffsetOutOfRange)]
    public void Leader_in_doubt_resets_no_consumer_that_may_come_from_its_successor(bool isInDoubt, int knownEpoch, long offset, ErrorCode expected)
    {
        var log = PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System), Background = static work => work() },
        });
        var context = StandaloneReplication.Of(1, TimeProvider.System, Threads.System) with { Hold = new WriteHold(Threads.System) };
        var partition = new Partition(log.TopicPartition, Guid.NewGuid(), log, 0, context);
        partition.Lead(new PartitionRegistration
        {
            Replicas = [1, 2],
            Directories = [Guid.Empty, Guid.Empty],
            Isr = [1, 2],
            Leader = 1,
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        });
        if (isInDoubt)
        {
            context.Hold.Begin();
        }

        var asked = new FetchedPartition(FetchKey.ByName("t", 0)) { CurrentLeaderEpoch = knownEpoch, FetchOffset = offset, MaxBytes = 100 };
        var limits = new FetchLimits(MaxBytes: 100, MinBytes: 1, IsolationLevel.ReadUncommitted, AtLeastOneBatch: true, ReplicaId: -1);
        ErrorCode error = partition.Read(asked, maxBytes: 100, atLeastOneBatch: true, limits).Error;
        log.Close();

        Assert.Equal(expected, error);
    }
}
