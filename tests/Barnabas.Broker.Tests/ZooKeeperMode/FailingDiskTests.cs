using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.LogDirs;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>ZooKeeper does not record which log directory has a replica, so the broker must remember that.</summary>
[Slow]
public sealed class FailingDiskTests
{
    private const string Cold = "cold";

    [Fact]
    public async Task Log_on_a_disk_that_hangs_and_then_fails_is_not_replaced_by_an_empty_one()
    {
        var disk = FreezableDisk.Create();
        var lines = new LogLines();
        await using var site = await ZooKeeperSite.StartAsync();
        var other = await site.StartBrokerAsync(2, "barnabas.replicate.before.ack=false");
        (site.Disk, site.Logging) = (disk.Disk, lines);
        var broker = await site.StartBrokerAsync(1, $"log.dirs={FreezableDisk.Cold},{FreezableDisk.Warm}");
        await site.CreateTopicAsync(Cold, 2, 1);
        await site.ProduceAsync(2, Cold);
        Assert.Equal(ErrorCode.None, broker.Partitions.FindReplica(Cold, 0, out var replica));
        try
        {
            disk.Freeze();
            var request = EmbeddedBroker.ProduceRequestOf(Cold, 0, "x");
            request.Acks = 1;
            await ZooKeeperSite.CallAsync(other, request, 9);
            await ZooKeeperSite.UntilAsync(() => replica!.Log.Activity.IsStalled);
            await other.StopAsync();
            await ZooKeeperSite.UntilAsync(() => HasLogged("cannot be opened"));
            broker.Logs.OnFailure(Path.GetFullPath(FreezableDisk.Cold), new IOException("Input/output error", 5));
        }
        finally
        {
            disk.Thaw();
        }

        await ZooKeeperSite.UntilAsync(() => HasLogged("which is not available") || HasSecondLog());
        Assert.False(HasSecondLog());

        bool HasLogged(string text) => lines.Texts.Any(line => line.Contains(text, StringComparison.Ordinal));

        bool HasSecondLog() => disk.Disk.DirectoryExists($"{FreezableDisk.Warm}/{Cold}-0");
    }
}
