using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Restoring;
using Barnabas.Client;

namespace Barnabas.Tools.Tests.Restoring;

public sealed class RestoreAtStartTests
{
    [Fact]
    public async Task A_container_is_restored_once_and_never_takes_a_running_clusters_store()
    {
        await using var site = await RestoreToolTests.StartAsync();
        await site.LoseDisksAsync();
        string[] objects = site.Objects();
        await Assert.ThrowsAsync<BrokerStartException>(Start(minutesLater: -5).InContainerAsync);
        Assert.Equal(objects, site.Objects());

        await Start().InContainerAsync();
        File.WriteAllText(Path.Combine(site.Kafka.Node(1).DataDirectory, "restore-in-progress"), site.Kafka.Node(1).DataDirectory);
        await Start().InContainerAsync();
        await Start().InContainerAsync();
        site.Kafka.Node(1).ClusterId = "new";
        await site.Kafka.StartAgainAsync();
        Assert.Equal([(0, "a0"), (1, "a1"), (2, "a2")], (await site.ReadAsync(new TopicPartition("orders", 0))).Take(3));

        await site.UntilPromisedAsync("a heartbeat", static now => now.GetProperty("oldClusterId").GetString() == "new");
        await site.LoseDisksAsync();
        objects = site.Objects();
        Assert.False(await Start().TryAsync(mayJoin: true));
        await Assert.ThrowsAsync<BrokerStartException>(Start().InContainerAsync);
        Assert.Equal(objects, site.Objects());

        RestoreAtStart Start(int minutesLater = 5)
        {
            var options = new BrokerOptions
            {
                Configuration = BrokerConfiguration.Load(site.WriteConfiguration(1)),
                ClusterId = "new",
                Time = new SkippedWait { Ahead = TimeSpan.FromMinutes(minutesLater) },
            };
            return new RestoreAtStart(options, CancellationToken.None);
        }
    }
}
