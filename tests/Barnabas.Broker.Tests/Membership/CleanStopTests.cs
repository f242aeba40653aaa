using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Directories;
using Barnabas.Testing;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Membership;

public sealed class CleanStopTests
{
    private readonly LogLines _log = new() { Lowest = LogLevel.Warning };

    [Fact]
    public async Task Single_node_begins_a_leader_epoch_only_after_a_crash()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, InMemoryConnections = true });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders", 1)])).EnsureSuccess();
        Assert.Equal((0, 0), await SendAsync());

        await kafka.Node(1).RestartAsync();
        Assert.Equal((1, 0), await SendAsync());

        await kafka.Node(1).KillAsync();
        await kafka.Node(1).StartAgainAsync();
        Assert.Equal((2, 2), await SendAsync());

        async Task<(long Offset, int LeaderEpoch)> SendAsync()
        {
            await using var producer = kafka.CreateProducer<string, string>();
            var written = await producer.SendAsync(new("orders", "", "value"));
            return (written.Offset, kafka.Node(1).Broker.Image.Topics.Partition("orders", 0)!.LeaderEpoch);
        }
    }

    [Fact]
    public async Task Controlled_shutdown_does_not_wait_for_the_regular_heartbeats_of_other_brokers()
    {
        var configuration = new Dictionary<string, string> { ["broker.heartbeat.interval.ms"] = "600000", ["broker.session.timeout.ms"] = "6000000" };
        await using var kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, InMemoryConnections = true, Configuration = configuration, Logging = _log });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();

        await kafka.Node(1).StopAsync();

        Assert.DoesNotContain(_log.Texts, static line => line.Contains("controlled shutdown was not complete", StringComparison.Ordinal));
        await Wait.UntilAsync(() => Task.FromResult(kafka.Node(3).Broker.Image.Topics.Partition("orders", 0)!.Leader == 2));
    }

    /// <summary>With any other epoch, the controller would take the next registration for one after a crash.</summary>
    [Fact]
    public async Task Start_that_fails_after_the_registration_leaves_the_new_epoch()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = new MemoryDisk(TimeProvider.System);

        await Assert.ThrowsAsync<BrokerStartException>(
            () => site.StartBrokerAsync(1, adjust: options => options with { Disk = disk, Witness = new FailsOnceRegistered() }));

        await QuorumSite.UntilAsync(() => site.Controller.Image.Cluster.Broker(1) is not null);
        Assert.Equal(site.Controller.Image.Cluster.Broker(1)!.Epoch, CleanShutdownFile.ReadBrokerEpoch(disk, Path.GetFullPath(QuorumSite.DataDirectory)));
    }

    private sealed class FailsOnceRegistered : IMetadataPublisher
    {
        public void OnMetadataChange(MetadataChange change)
        {
            if (change.Image.Cluster.Broker(1) is not null)
            {
                throw new IOException("The start fails here.");
            }
        }
    }
}
