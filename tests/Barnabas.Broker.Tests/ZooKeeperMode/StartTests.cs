using Barnabas.Broker.Lifecycle;
using Barnabas.Storage.Directories;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>How a broker finds its cluster in ZooKeeper, and what it says when it cannot.</summary>
[Slow]
public sealed class StartTests
{
    [Fact]
    public async Task Two_clusters_under_two_paths_do_not_see_each_other()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        KafkaBroker other = await site.StartNodeAsync("other", "broker.id=1", $"zookeeper.connect={site.Server.Address}/kafka/more/clusters");
        await site.CreateTopicAsync("orders", 1);
        await using var admin = ZooKeeperSite.AdminOf(other);
        (await admin.CreateTopicsAsync([new("payments")])).EnsureSuccess();

        Assert.NotEqual(site[1].ClusterId, other.ClusterId);
        Assert.Equal(["orders"], site[1].Image.Topics.ByName.Keys);
        Assert.Equal(["payments"], other.Image.Topics.ByName.Keys);
        Assert.Equal(other.Listeners[0].Port, Assert.Single((await admin.DescribeClusterAsync()).Nodes).Port);
    }

    [Fact]
    public async Task A_generated_id_stays_with_its_directory()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        await site.StartNodeAsync("a");
        await site.StartNodeAsync("b", "broker.id=-1");
        Assert.Equal([1001, 1002], (await site.StartNodeAsync("a")).Image.Cluster.Brokers.Keys);

        // The journal's guard is raised in the background.
        HashSet<string> lines = [.. File.ReadLines(site.DirectoryOf("a/meta.properties")).Select(JournalGuard.Unguarded)];
        Assert.Superset(new HashSet<string> { "version=0", "broker.id=1001" }, lines);
    }

    [Theory]
    [InlineData("zookeeper.connect=SERVER/elsewhere", "has no cluster. Check the path")]
    [InlineData("zookeeper.connect=127.0.0.1:CLOSED zookeeper.connection.timeout.ms=1", "Start ZooKeeper, or correct zookeeper.connect")]
    [InlineData("zookeeper.connect=127.0.0.1:port", "zookeeper.connect: '127.0.0.1:port' has an invalid port")]
    [InlineData("zookeeper.connect=", "belongs to a cluster on ZooKeeper")]
    [InlineData("zookeeper.set.acl=true", "does not log in to ZooKeeper")]
    [InlineData("broker.id=2", "belongs to broker 1, but this is broker 2")]
    public async Task A_mistake_stops_the_start_and_costs_no_record(string settings, string message)
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync("orders", 1);
        await site.ProduceAsync(1, "orders");

        string[] wrong = settings.Replace("SERVER", site.Server.Address).Replace("CLOSED", $"{Ports.Next()}").Split(' ');
        Assert.Contains(message, (await Assert.ThrowsAsync<BrokerStartException>(() => site.StartBrokerAsync(1, wrong))).Message);
        await site.StartBrokerAsync(1);
        Assert.Equal(1, await site.ProduceAsync(1, "orders"));
    }

    [Fact]
    public async Task A_second_process_with_the_same_id_gives_up()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => site.StartNodeAsync("twin", "broker.id=1", "zookeeper.session.timeout.ms=900", "zookeeper.connection.timeout.ms=60000"));
        Assert.Contains("Another process is broker 1", refusal.Message);
    }

    [Fact]
    public async Task Secured_znodes_can_be_read_by_others_unless_they_hold_credentials()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        string jaas = site.SystemProperties["java.security.auth.login.config"] = site.DirectoryOf("jaas.conf");
        await File.WriteAllTextAsync(jaas, "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"kafka\" password=\"secret\"; };");
        await site.StartBrokerAsync(1, "zookeeper.set.acl=true");
        await site.CreateTopicAsync("orders", 1);

        Assert.NotNull(await site.GetAsync("/brokers/topics/orders"));
        Assert.Equal(KeeperError.NoAuth, (await site.Tool.SendAsync(Operation.SetData("/brokers/topics/orders", []))).Error);
        Assert.Equal(KeeperError.NoAuth, (await site.Tool.SendAsync(Operation.GetChildren("/config/users"))).Error);
        site.SystemProperties.Clear();
        Assert.Contains("login of the other brokers", (await Assert.ThrowsAsync<BrokerStartException>(() => site.StartBrokerAsync(2))).Message);
    }
}
