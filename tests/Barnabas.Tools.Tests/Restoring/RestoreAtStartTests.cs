using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Restoring;
using Barnabas.Client;

namespace Barnabas.Tools.Tests.Restoring;

[Slow]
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

        RestoreAtStart Start(int minutesLater = 5) => StartOf(site, 1, "new", minutesLater);
    }

    [Fact]
    public async Task Containers_that_lose_all_volumes_again_start_no_empty_cluster()
    {
        await using var site = await LostCluster.StartAsync(3);
        await site.NextPointAsync();
        await UntilHeartbeatsAsync(3);
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("new");
        await site.Kafka.StartAgainAsync();
        await UntilHeartbeatsAsync(6);
        await site.LoseDisksAsync();

        foreach (var node in site.Kafka.Nodes)
        {
            node.BootstrapRefusal = (await StartOf(site, node.Id, "new").InContainerAsync()).BootstrapRefusal;
        }

        using var stop = new CancellationTokenSource(LostCluster.Bound);
        Task[] nodes = [.. site.Kafka.Nodes.Select(node => node.StartAgainAsync(stop.Token))];
        Task first = await Task.WhenAny(nodes);
        await stop.CancelAsync();
        await Task.WhenAll(nodes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Contains("restore as a new id", (await Assert.ThrowsAsync<BrokerStartException>(() => first)).Message);

        Task UntilHeartbeatsAsync(int count) => Poll.UntilAsync(
            $"{count} heartbeats", LostCluster.Bound, () => site.Files("?.json").Count(static path => path.Contains("heartbeats")) == count);
    }

    [Theory]
    [InlineData("new --force")]
    [InlineData("new --dry-run")]
    [InlineData("new --point")]
    public void Other_flags_are_refused(string value) => Assert.Throws<BrokerStartException>(() => RestoreAs.Parse(value));

    internal static RestoreAtStart StartOf(LostCluster site, int node, string value, int minutesLater = 5)
    {
        var options = new BrokerOptions
        {
            Configuration = BrokerConfiguration.Load(site.WriteConfiguration(node)),
            Time = new SkippedWait { Ahead = TimeSpan.FromMinutes(minutesLater) },
        };
        return new RestoreAtStart(options, RestoreAs.Parse(value), CancellationToken.None);
    }
}
