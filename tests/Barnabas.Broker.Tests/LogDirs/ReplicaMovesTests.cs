using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Background;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.LogDirs;

public sealed class ReplicaMovesTests
{
    /// <summary>A stalled disk takes a replica offline, and the replica is then opened again.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Move_is_retried_after_an_unexpected_exception_and_ends_on_the_current_replica(bool isReopened)
    {
        var time = new ManualTime();
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1", ["log.dirs"] = "/a,/b" });
        using var logs = LogManager.Open(new() { LogDirectories = ["/a", "/b"], Context = new(time, new Random(1)) { Disk = new MemoryDisk(time) } });
        var (id, topicId) = (new TopicPartition("t", 0), Guid.NewGuid());
        var partitions = new PartitionTable();
        partitions.Put(id.Topic, topicId, [SoleReplica.Of(logs.GetOrCreate(id, topicId, LogConfig.Default, logs.Directories[0]), topicId)], []);
        var moved = new TaskCompletionSource<Partition>(TaskCreationOptions.RunContinuationsAsynchronously);
        var lines = new LogLines();
        await using var tasks = TestTasks.On(time, lines);
        var moves = new ReplicaMoves(
            partitions, logs, new(configuration), new(new(11, 1000), new FailsOnce()), moved.SetResult, tasks, happened => happened.Report(lines, null), lines);

        Assert.Equal(ErrorCode.None, moves.Begin(id, logs.Directories[1].DirectoryPath));
        if (isReopened)
        {
            partitions.Put(id.Topic, topicId, [SoleReplica.Of(logs.Get(id)!, topicId)], []);
        }

        Partition reported = await time.RunAsync(moved.Task);

        partitions.FindReplica(id.Topic, id.Partition, out Partition? current);
        Assert.Same(current, reported);
        Assert.Same(logs.Directories[1], logs.DirectoryOf(reported.Log));
        Assert.Single(lines.Texts, static line => line.Contains("is retried", StringComparison.Ordinal));
    }

    /// <summary>The throttle reads its clock after each chunk.</summary>
    private sealed class FailsOnce : TimeProvider
    {
        private int _calls;

        public override long GetTimestamp() => ++_calls == 1 ? throw new InvalidOperationException("Unexpected.") : 0;
    }
}
