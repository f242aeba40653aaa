using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class MissingLogTests
{
    private const string Topic = "orders";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replica_that_opens_only_after_the_first_metadata_is_checked_for_loss(bool restarts)
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = new FaultyDisk(new MemoryDisk(TimeProvider.System));
        var broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk });
        await QuorumSite.CreateTopicAsync(broker, Topic, 1);
        await QuorumSite.UntilWrittenAsync(broker, Topic);
        await broker.StopAsync();

        disk.DeleteDirectory($"{QuorumSite.DataDirectory}/{Topic}-0");
        disk.CreatingDirectory = static path =>
        {
            if (path.Contains(Topic, StringComparison.Ordinal))
            {
                throw FaultyDisk.Full();
            }
        };
        var log = new LogLines();
        broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk, Logging = log });
        await log.LineAsync($"The log of {Topic}-0 cannot be opened");

        if (restarts)
        {
            await broker.StopAsync();
            broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk, Logging = log });
        }

        disk.CreatingDirectory = null;
        await QuorumSite.UntilAsync(() => broker.Partitions.FindReplica(Topic, 0, out _) == ErrorCode.None);

        // Once the loss has been reported, the next start does not repeat the report.
        await broker.StopAsync();
        await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk, Logging = log });
        Assert.Single(log.Texts, static text => text.Contains("had reached offset 1, but its files are gone"));
    }
}
