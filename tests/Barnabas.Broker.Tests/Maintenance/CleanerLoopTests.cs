using Barnabas.Broker.Configuration;
using Barnabas.Broker.Maintenance;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Background;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Maintenance;

public sealed class CleanerLoopTests
{
    /// <summary>Whoever sets it wants no compaction for now.</summary>
    [Fact]
    public async Task Longest_backoff_is_waited_for()
    {
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["log.dirs"] = "/data",
            ["log.cleaner.backoff.ms"] = $"{long.MaxValue}",
        });
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System) } });
        var lines = new LogLines();
        var time = new WatchedTime();
        var holds = new TombstoneHolds(new PartitionTable(), logs, static () => MetadataImage.Empty, static () => true);
        await using (var tasks = TestTasks.On(time, lines))
        {
            new CleanerLoop(logs, holds, new(configuration), tasks).Start();
            Assert.True(await time.FirstWait.WaitAsync(TimeSpan.FromSeconds(30)) > TimeSpan.FromDays(20));
        }

        Assert.Empty(lines.Texts);
    }

    /// <summary>Tells how long the first wait is to be.</summary>
    private sealed class WatchedTime : TimeProvider
    {
        private readonly TaskCompletionSource<TimeSpan> _firstWait = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<TimeSpan> FirstWait => _firstWait.Task;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _firstWait.TrySetResult(dueTime);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
