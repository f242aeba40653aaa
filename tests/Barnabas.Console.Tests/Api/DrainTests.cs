using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Operations.Balancing;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class DrainTests
{
    private static readonly KafkaClusterOptions TwoBrokers = new() { Brokers = 2, InMemoryDisk = true };

    [Theory]
    [InlineData("POST cluster/drain?broker=2", "*")]
    [InlineData("POST cluster/balance", null)]
    public async Task Moves_are_throttled_and_reverting_all_stops_the_balancer(string start, string? cordon)
    {
        Dictionary<string, string> slow = new() { ["barnabas.balancer.throttle"] = "1024", ["replication.quota.window.size.seconds"] = "100" };
        await using var site = await StartAsync(TwoBrokers with { Configuration = slow });
        for (int batch = 0; batch < 12; batch++)
        {
            await site.CallAsync("POST records?topic=orders", new { partition = batch % 2, value = new byte[600_000] });
        }

        await site.CallAsync(start, new { });
        await site.UntilAsync("GET cluster", static cluster => cluster["moves"]!.AsArray().Any(static move => (long?)move!["copiedBytes"] > 0));
        Assert.Equal("1024", SettingsOf(ConfigResource.ClusterDefault)["follower.replication.throttled.rate"]);
        Assert.Equal(cordon, SettingsOf(ConfigResource.Broker(2)).GetValueOrDefault("cordoned.log.dirs"));

        await site.CallAsync("DELETE cluster/balance");

        await site.UntilAsync("GET cluster", cluster => cluster["job"] is null && cluster["moves"]!.AsArray() is []
            && !SettingsOf(ConfigResource.ClusterDefault).Keys.Any(static key => key.Contains("balancer") || key.Contains("throttled")));
        await site.UntilAsync("GET cluster", static cluster => (int)cluster["brokers"]![0]!["replicas"]! == 0);

        IReadOnlyDictionary<string, string> SettingsOf(ConfigResource resource) => site.Cluster.Broker.Image.Configurations.Of(resource);
    }

    [Fact]
    [Slow]
    public async Task A_drain_that_was_interrupted_after_its_last_move_can_be_finished()
    {
        await using var site = await StartAsync(TwoBrokers);
        await site.CallAsync("POST cluster/drain?broker=2", new { });
        await site.UntilAsync("GET cluster", static cluster => $"{cluster["job"]?["notes"]}".Contains("Broker 2 has no replicas left."));
        await site.CallAsync("POST cluster/finish", new { }, HttpStatusCode.Conflict);

        // A command that records itself and its throttle, and is never heard of again.
        var options = new AdminOptions { BootstrapServers = site.Cluster.BootstrapServers };
        await using (var interrupted = new BalanceWork(options, TimeProvider.System, new Random(1), default))
        {
            await interrupted.BeginAsync(await interrupted.ReadAsync(), new Metadata.Balancing.Goals());
        }

        await site.UntilAsync("GET cluster", static cluster => (bool)cluster["isUnfinished"]!);
        await site.CallAsync("POST cluster/finish", new { });

        await site.UntilAsync("GET cluster", static cluster => $"{cluster["job"]?["notes"]}".Contains("lifted") && !(bool)cluster["isUnfinished"]!);
        await site.UntilAsync("GET cluster/balance", static plan => plan["refusal"] is null);
    }

    [Fact]
    [Slow]
    public async Task The_settings_of_a_stopped_broker_say_that_it_is_not_running()
    {
        await using var site = await Site.StartAsync(TwoBrokers with { Brokers = 3 });
        await site.Cluster.Node(3).StopAsync();

        var refusal = await site.CallAsync("GET broker/config?broker=3", null, HttpStatusCode.ServiceUnavailable);

        Assert.Contains("Only a running broker shows its settings", (string?)refusal["error"]);
    }

    [Fact]
    public async Task A_user_without_rights_on_settings_still_plans_and_moves_but_starts_no_drain()
    {
        var mover = new TestUser("mover").Reads("orders").May(AclOperation.Alter, AclResourceType.Cluster, "kafka-cluster");
        await using var site = await StartAsync(TwoBrokers with { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [mover] });
        await site.CallAsync("POST session", new { user = mover.Name, password = mover.Password });

        var refusal = await site.CallAsync("POST cluster/drain?broker=2", new { }, HttpStatusCode.BadRequest);
        await site.CallAsync("POST cluster/moves", await site.CallAsync("GET cluster/drain?broker=2"));

        Assert.Contains("AUTHORIZATION_FAILED", (string?)refusal["error"]);
        Assert.Contains("AlterConfigs on the cluster", (string?)refusal["error"]);
        await site.UntilAsync("GET cluster", static cluster => (int)cluster["brokers"]![1]!["replicas"]! == 0);
    }

    [Fact]
    public async Task A_move_is_not_reverted_while_its_old_replicas_are_out_of_sync()
    {
        await using var site = await StartAsync(TwoBrokers with { Brokers = 3 });
        (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic("lost") { Assignments = [[3]] }])).EnsureSuccess();
        await site.Cluster.Node(3).StopAsync();
        await site.CallAsync("POST cluster/moves", new[] { Move("lost", [1]), Move("orders", [3]) });

        var ofOne = await site.CallAsync("POST cluster/moves", new[] { Move("lost", null) }, HttpStatusCode.Conflict);
        var ofAll = await site.CallAsync("DELETE cluster/balance", null, HttpStatusCode.Conflict);

        Assert.All([ofOne, ofAll], static refusal => Assert.Contains("lost-0 cannot be moved back", (string?)refusal["error"]));
        Assert.Equal("lost", Assert.Single(await site.Cluster.Admin.ListPartitionReassignmentsAsync()).Key.Topic);

        static object Move(string topic, int[]? to) => new { topic, partition = 0, to };
    }

    private static async Task<Site> StartAsync(KafkaClusterOptions options)
    {
        var site = await Site.StartAsync(options);
        (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[2], [2]] }])).EnsureSuccess();
        await site.Cluster.LeaderAsync(new TopicPartition("orders", 0));
        await site.Cluster.LeaderAsync(new TopicPartition("orders", 1));
        return site;
    }
}
