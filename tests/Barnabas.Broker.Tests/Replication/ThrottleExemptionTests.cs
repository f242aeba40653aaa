using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Replication;

public sealed class ThrottleExemptionTests
{
    private const int Added = 2;

    private static readonly PartitionRegistration Moving = new()
    {
        Replicas = [1, Added],
        AddingReplicas = [Added],
        Directories = [Guid.Empty, Guid.Empty],
        Isr = [1],
        Leader = 1,
        LeaderEpoch = 0,
        PartitionEpoch = 0,
    };

    [Fact]
    public void Follower_outside_the_isr_is_not_throttled_once_commits_wait_for_it()
    {
        var time = new FakeTimeProvider();
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(time, new Random(1)) { Disk = new MemoryDisk(time) } });
        var context = StandaloneReplication.Of(1, time, Threads.System) with { ActiveEpochOf = static id => id };
        context.Throttle.Limit = 1;
        context.Throttle.Record(1_000_000);
        PartitionLog log = logs.GetOrCreate(new("orders", 0), Guid.AllBitsSet, LogConfig.Default);
        var partition = new Partition(log.TopicPartition, log.TopicId, log, 0, context);
        partition.Lead(Moving);

        Append();
        Fetch(offset: 0);
        Assert.True(partition.HoldsUp(Added));

        Append();
        Fetch(offset: 1);
        Append();
        Assert.Equal((2, false), (partition.HighWatermark, partition.IsInSync(Added)));
        Assert.False(partition.HoldsUp(Added));

        void Fetch(long offset) => Assert.True(partition.OnFollowerFetch(new(Added, Added, offset, 0), log.LogEndOffset));

        void Append()
        {
            using var batch = new RecordBatchBuilder(new RecordBatchOptions());
            batch.Append(time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[1]);
            Assert.Equal(ErrorCode.None, partition.AppendAsCoordinator(batch.ToArray(), leaderEpoch: 0).ErrorCode);
        }
    }
}
