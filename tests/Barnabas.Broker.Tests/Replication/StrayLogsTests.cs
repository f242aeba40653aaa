using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

public sealed class StrayLogsTests
{
    /// <summary>The election waits for every replica's log, so a move must not add one that waits for the election.</summary>
    [Theory]
    [InlineData(new[] { 1 }, 1, true)]
    [InlineData(new[] { 1 }, 2, false)]
    [InlineData(new[] { 1, 2 }, 1, false)]
    [InlineData(null, 1, false)] // After a restart, the replica may have been in sync already.
    public void Without_a_leader_only_a_new_replica_gets_an_empty_log_beside_a_stray(int[]? replicasBefore, int lastLeader, bool getsLog)
    {
        var disk = new MemoryDisk(TimeProvider.System);
        var storage = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static work => work() };
        using var logs = LogManager.Open(new LogManagerOptions { LogDirectories = ["/a"], Context = storage });
        var strays = new StrayLogs(StandaloneReplication.Of(2, TimeProvider.System, Threads.System), logs, disk, retained: null);
        PartitionLog log = logs.GetOrCreate(new TopicPartition("orders", 0), Guid.AllBitsSet, new LogConfig());
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { PartitionLeaderEpoch = 1 });
        batch.Append(1, null, new byte[5]);
        log.AppendAsFollower(batch.ToArray());
        Assert.True(strays.TrySetAside(log));
        var assigned = new PartitionRegistration
        {
            Replicas = [1, 2],
            Directories = [Guid.Empty, Guid.Empty],
            AddingReplicas = [2],
            Isr = [],
            LastKnownElr = [lastLeader],
            Leader = PartitionRegistration.NoLeader,
            LeaderEpoch = 2,
            PartitionEpoch = 2,
        };
        PartitionRegistration? before = replicasBefore is null ? null : assigned with { Replicas = [.. replicasBefore] };
        var replica = new LocalReplicaChanges.ChangedReplica("orders", log.TopicId, 0, before, assigned);

        Exception? refusal = Xunit.Record.Exception(() => strays.RequireNone(replica));
        Exception? refusalOfRetry = Xunit.Record.Exception(() => strays.RequireNone(replica with { Old = assigned }));

        Assert.All([refusal, refusalOfRetry], failure => Assert.Equal(getsLog ? null : typeof(IOException), failure?.GetType()));
    }
}
