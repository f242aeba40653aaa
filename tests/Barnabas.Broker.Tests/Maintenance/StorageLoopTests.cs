using System.Threading.Channels;
using Barnabas.Broker.Maintenance;
using Barnabas.Broker.Tests.Background;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Maintenance;

public sealed class StorageLoopTests
{
    private const string Checkpoint = "/data/replication-offset-checkpoint";

    [Fact]
    public async Task High_watermarks_are_saved_after_a_step_back_of_the_wall_clock_and_after_a_failure()
    {
        var time = new ManualTime();
        var disk = new MemoryDisk(time);
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(time, new Random(1)) { Disk = disk } });
        logs.GetOrCreate(new("t", 0), Guid.NewGuid(), LogConfig.Default);
        var rounds = Channel.CreateUnbounded<bool>();
        await using var tasks = TestTasks.On(time);
        new StorageLoop(logs, EndRound, highWatermarkIntervalMs: 1000, tasks).Start();
        await RoundAsync();
        disk.DeleteFile(Checkpoint);
        logs.GetOrCreate(new("t", 1), Guid.NewGuid(), LogConfig.Default);

        time.ShiftClock(TimeSpan.FromHours(-1));
        await RoundAsync();

        Assert.Contains("t 1 0", disk.ReadText(Checkpoint));

        Task EndRound()
        {
            rounds.Writer.TryWrite(true);
            throw new InvalidOperationException("Unexpected.");
        }

        async Task RoundAsync()
        {
            time.AdvanceMs(1000);
            await rounds.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
            await Poll.UntilAsync("the checkpoint", TimeSpan.FromSeconds(30), () => disk.FileExists(Checkpoint));
        }
    }
}
