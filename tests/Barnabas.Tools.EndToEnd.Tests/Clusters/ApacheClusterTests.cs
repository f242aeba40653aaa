using System.Text.Json;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Tokens;

namespace Barnabas.Tools.EndToEnd.Tests.Clusters;

/// <summary>The tools on a cluster of Apache Kafka. What Apache's tools say of the same stands in the tests.</summary>
public sealed class ApacheClusterTests(ApacheCluster cluster) : IClassFixture<ApacheCluster>
{
    [Fact]
    public async Task Quotas_are_set_shown_and_taken_away()
    {
        Assert.Equal("Completed updating config for user u1.\n", (await RunAsync("configs", "--alter --user u1 --add-config producer_byte_rate=1024")).Succeeded().Out);
        Assert.Equal(
            "Completed updating config for user u2.\n",
            (await RunAsync("configs", "--alter --entity-type users --entity-name u2 --entity-type clients --entity-default --add-config producer_byte_rate=20000000,request_percentage=50.5")).Succeeded().Out);
        Assert.Equal("Completed updating default config for clients in the cluster.\n", (await RunAsync("configs", "--alter --client-defaults --add-config consumer_byte_rate=100000000")).Succeeded().Out);

        await SaysSoonAsync("Quota configs for user-principal 'u1' are producer_byte_rate=1024.0\n", "configs", "--describe --user u1");
        Assert.Equal("Quota configs for user-principal 'u1' are producer_byte_rate=1024.0", (await RunAsync("configs", "--describe --entity-type users")).Succeeded().Lines[0]);
        await SaysSoonAsync("Quota configs for the default client-id are consumer_byte_rate=1.0E8\n", "configs", "--describe --entity-type clients");
        await SaysSoonAsync(
            "Quota configs for user-principal 'u2', the default client-id are producer_byte_rate=2.0E7, request_percentage=50.5\n", "configs", "--describe --entity-type users --entity-type clients");
        var row = JsonDocument.Parse((await RunAsync("configs", "--describe --user u1 --output json")).Succeeded().Out).RootElement[0];
        Assert.Equal(1024, row.GetProperty("value").GetDouble());

        Assert.Contains("Invalid config(s): consumer_byte_rate", (await RunAsync("configs", "--alter --user u1 --delete-config consumer_byte_rate")).Failed().Error);
        (await RunAsync("configs", "--alter --user u1 --delete-config producer_byte_rate")).Succeeded();
        await SaysSoonAsync("", "configs", "--describe --user u1");
        (await RunAsync("configs", "--alter --ip 127.0.0.2 --add-config connection_creation_rate=5")).Succeeded();
        await SaysSoonAsync("Quota configs for ip '127.0.0.2' are connection_creation_rate=5.0\n", "configs", "--describe --ip 127.0.0.2");
    }

    [Fact]
    public async Task Scram_credentials_are_set_shown_and_taken_away()
    {
        (await RunAsync("configs", "--alter --user alice --add-config SCRAM-SHA-256=[iterations=8192,password=alice-secret]")).Succeeded();
        await SaysSoonAsync("SCRAM credential configs for user-principal 'alice' are SCRAM-SHA-256=iterations=8192\n", "configs", "--describe --user alice");
        Assert.Contains("cannot be altered together", (await RunAsync("configs", "--alter --user alice --add-config SCRAM-SHA-512=[password=x],producer_byte_rate=1")).Failed().Error);
        (await RunAsync("configs", "--alter --user alice --delete-config SCRAM-SHA-256")).Succeeded();
        await SaysSoonAsync("", "configs", "--describe --user alice");
    }

    [Fact]
    public async Task Acls_are_added_listed_and_removed()
    {
        (await RunAsync("acls", "--add --deny-principal User:bob --operation Read --group team- --resource-pattern-type prefixed")).Succeeded();
        await SaysSoonAsync(
            "Current ACLs for resource `ResourcePattern(resourceType=GROUP, name=team-, patternType=PREFIXED)`:\n\t(principal=User:bob, host=*, operation=READ, permissionType=DENY)\n\n",
            "acls",
            "--list --group team-a --resource-pattern-type match");
        (await AskControllerAsync("acls", "--remove --force --group team- --resource-pattern-type any")).Succeeded();
        await SaysSoonAsync("", "acls", "--list");
    }

    [Fact]
    public async Task Only_a_user_who_has_logged_in_gets_a_delegation_token()
    {
        Assert.Contains("give --command-config a SASL credential", (await RunAsync("delegation-tokens", "--create")).Failed().Error);
        await TokenLife.CheckAsync(cluster.LogIn(), ApacheCluster.User);
    }

    [Fact]
    public async Task Loggers_of_a_broker_are_set_and_shown()
    {
        (await RunAsync("configs", "--alter --broker-logger 1 --add-config kafka.server.KafkaApis=ERROR")).Succeeded();
        Assert.Contains("  kafka.server.KafkaApis=ERROR sensitive=false synonyms={}", (await RunAsync("configs", "--describe --entity-type broker-loggers --entity-name 1")).Succeeded().Lines);
        Assert.Contains("Invalid broker logger(s): no.such.logger", (await RunAsync("configs", "--alter --broker-logger 1 --add-config no.such.logger=INFO")).Failed().Error);
    }

    [Fact]
    public async Task Client_metrics_and_groups_are_configured_by_name()
    {
        (await RunAsync("configs", "--alter --client-metrics basic --add-config interval.ms=5000,match=[client_id=a]")).Succeeded();
        string[] lines = (await SoonAsync(static said => said.Out.Contains("match=", StringComparison.Ordinal), "configs", "--describe --entity-type client-metrics")).Lines;
        Assert.Equal("Dynamic configs for client-metric basic are:", lines[0]);
        Assert.StartsWith("  interval.ms=5000 sensitive=false synonyms={DYNAMIC_CLIENT_METRICS_CONFIG:interval.ms=5000", lines[1]);
        (await RunAsync("configs", "--alter --group g1 --add-config consumer.session.timeout.ms=50000")).Succeeded();
        await SaysSoonAsync(
            "Dynamic configs for group g1 are:\n  consumer.session.timeout.ms=50000 sensitive=false synonyms={DYNAMIC_GROUP_CONFIG:consumer.session.timeout.ms=50000, DEFAULT_CONFIG:group.consumer.session.timeout.ms=45000}\n",
            "configs",
            "--describe --entity-type groups");
    }

    [Fact]
    public async Task A_broker_that_is_not_registered_cannot_be_unregistered() =>
        Assert.Contains("Broker ID 77 is not currently registered", (await RunAsync("cluster", "unregister --id 77")).Failed().Error);

    [Fact]
    public async Task Features_are_held_against_what_the_controller_allows()
    {
        Assert.Equal("share.version can be upgraded to 1.\n", (await RunAsync("features", "upgrade --feature share.version=1 --dry-run")).Succeeded().Out);
        Assert.Equal("group.version can be disabled.\n", (await RunAsync("features", "disable --feature group.version --dry-run")).Succeeded().Out);
        var refused = (await RunAsync("features", "downgrade --feature metadata.version=25")).Failed();
        Assert.StartsWith("Could not downgrade metadata.version to 25. ", refused.Out);
        Assert.Equal("1 out of 1 operation(s) failed.\n", refused.Error);
        Assert.Contains((await RunAsync("features", "describe")).Succeeded().Lines, static line => line.StartsWith("Feature: metadata.version                          SupportedMinVersion: 3.3-IV3          SupportedMaxVersion: 4.3-IV0 ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_cluster_is_described()
    {
        Assert.Matches("^Cluster ID: [A-Za-z0-9_-]{22}\n$", (await RunAsync("cluster", "cluster-id")).Succeeded().Out);
        Assert.Matches(@"^1 +127\.0\.0\.1 \d+ +null +unfenced +broker +$", (await RunAsync("cluster", "list-endpoints")).Succeeded().Lines[1]);
        Assert.Matches("""CurrentVoters:          \[\{"id": 1, "directoryId": "[\w-]{22}", "endpoints": \["CONTROLLER://127\.0\.0\.1:\d+"\]\}\]""", (await RunAsync("metadata-quorum", "describe --status")).Succeeded().Out);
        // The column is as wide as its widest value: another test's controller may be an observer.
        Assert.Matches("\tLeader *\t$", (await RunAsync("metadata-quorum", "describe --replication --human-readable")).Succeeded().Lines[1].TrimEnd(' '));
        Assert.Contains("\tProduce(0): 0 to 13 [usable: 13],", (await RunAsync("broker-api-versions", "")).Succeeded().Lines);
        Assert.StartsWith("{\"brokers\":[{\"broker\":1,\"logDirs\":[{\"partitions\":[", (await RunAsync("log-dirs", "--describe")).Succeeded().Lines[2]);
    }

    [Fact]
    public async Task What_was_formatted_with_scram_is_in_the_cluster()
    {
        Assert.Equal(ApacheCluster.ClusterId, (await RunAsync("cluster", "cluster-id")).Succeeded().Lines[0].Split(' ')[^1]);
        Assert.Equal($"SCRAM credential configs for user-principal '{ApacheCluster.User}' are SCRAM-SHA-512=iterations=5000\n", (await RunAsync("configs", $"--describe --user {ApacheCluster.User}")).Succeeded().Out);
    }

    [Fact]
    public async Task Controllers_are_asked_what_they_know()
    {
        Assert.Equal($"Cluster ID: {ApacheCluster.ClusterId}\n", (await AskControllerAsync("cluster", "cluster-id")).Succeeded().Out);
        string[] endpoints = (await AskControllerAsync("cluster", "list-endpoints")).Succeeded().Lines;
        Assert.Matches("^ID +HOST +PORT +RACK +ENDPOINT_TYPE +$", endpoints[0]);
        Assert.Matches(@"^1 +127\.0\.0\.1 +\d+ +null +controller +$", endpoints[1]);
        Assert.Contains("Broker ID 77 is not currently registered", (await AskControllerAsync("cluster", "unregister --id 77")).Failed().Error);
        Assert.Contains("LeaderId:               1", (await AskControllerAsync("metadata-quorum", "describe --status")).Succeeded().Out);
        Assert.Equal((await RunAsync("features", "describe")).Succeeded().Lines.Length, (await AskControllerAsync("features", "describe --node-id 1")).Succeeded().Lines.Length);
        Assert.Equal("share.version can be upgraded to 1.\n", (await AskControllerAsync("features", "upgrade --feature share.version=1 --dry-run")).Succeeded().Out);
        Assert.Equal("Completed updating config for broker 1.\n", (await AskControllerAsync("configs", "--alter --broker 1 --add-config log.cleaner.threads=2")).Succeeded().Out);
        await SoonAsync(static said => said.Out.Contains("log.cleaner.threads=2", StringComparison.Ordinal), "configs", "--describe --broker 1");
        Assert.Contains("The request went to controllers, which support fewer APIs than brokers", (await AskControllerAsync("configs", "--describe --entity-type topics")).Failed().Error);
    }

    [Fact]
    public async Task A_controller_becomes_a_voter_and_no_voter_again()
    {
        string config = await cluster.StartObserverAsync(2);
        string directory = File.ReadLines(Path.Combine(Path.GetDirectoryName(config)!, "data", "meta.properties")).First(static line => line.StartsWith("directory.id=", StringComparison.Ordinal)).Split('=')[1];
        string said = $"controller 2 with directory id {directory} and endpoints: CONTROLLER://127.0.0.1:";

        Assert.StartsWith($"DRY RUN of adding {said}", (await RunAsync("metadata-quorum", $"--command-config {config} add-controller --dry-run")).Succeeded().Out);
        Assert.DoesNotContain(directory, await VotersAsync());
        var added = (await AskControllerAsync("metadata-quorum", $"--command-config {config} add-controller")).Succeeded();
        Assert.StartsWith($"Added {said}", added.Out);
        Assert.Empty(added.Error);
        Assert.Contains($"\"id\": 2, \"directoryId\": \"{directory}\"", await VotersAsync());
        Assert.Contains("is already part of the set of voters", (await RunAsync("metadata-quorum", $"--command-config {config} add-controller")).Failed().Error);

        Assert.Equal($"DRY RUN of removing  KRaft controller 2 with directory id {directory}\n", (await RunAsync("metadata-quorum", $"remove-controller -i 2 -d {directory} --dry-run")).Succeeded().Out);
        Assert.Equal($"Removed  KRaft controller 2 with directory id {directory}\n", (await RunAsync("metadata-quorum", $"remove-controller -i 2 -d {directory}")).Succeeded().Out);
        Assert.DoesNotContain(directory, await VotersAsync());
        Assert.Contains("Cannot remove voter", (await RunAsync("metadata-quorum", $"remove-controller -i 2 -d {directory}")).Failed().Error);
    }

    [Fact]
    public async Task Topics_live_their_life()
    {
        Assert.Equal("Created topic life.\n", (await RunAsync("topics", "--create --topic life --partitions 2 --config retention.ms=-1")).Succeeded().Out);
        (await RunAsync("console-producer", "--topic life --sync", "one\ntwo\n")).Succeeded();
        string[] offsets = (await RunAsync("get-offsets", "--topic life")).Succeeded().Lines;
        Assert.Equal(2, offsets.Sum(static line => long.Parse(line.Split(':')[2], System.Globalization.CultureInfo.InvariantCulture)));
        Assert.Equal(2, (await RunAsync("console-consumer", "--topic life --from-beginning --group readers --max-messages 2")).Succeeded().Lines.Length);
        Assert.Equal(2, (await RunAsync("consumer-groups", "--describe --group readers")).Succeeded().Lines.Count(static line => line.StartsWith("readers ", StringComparison.Ordinal)));
        Assert.Contains("readers", (await RunAsync("groups", "--list")).Succeeded().Out);
        (await RunAsync("consumer-groups", "--reset-offsets --group readers --topic life --to-earliest --execute")).Succeeded();
        (await RunAsync("consumer-groups", "--delete --group readers")).Succeeded();
        (await RunAsync("topics", "--delete --topic life")).Succeeded();
    }

    private async Task SaysSoonAsync(string expected, string tool, string arguments) => await SoonAsync(said => said.Out == expected, tool, arguments);

    /// <summary>What the controller has decided reaches the broker, which is asked here, a moment later.</summary>
    private async Task<ToolResult> SoonAsync(Func<ToolResult, bool> isExpected, string tool, string arguments)
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
        {
            ToolResult said = (await RunAsync(tool, arguments)).Succeeded();
            if (isExpected(said))
            {
                return said;
            }

            Assert.False(bound.IsCancellationRequested, $"{tool} {arguments} still says:\n{said.Out}");
        }
    }

    private async Task<string> VotersAsync() =>
        (await RunAsync("metadata-quorum", "describe --status")).Succeeded().Lines.First(static line => line.StartsWith("CurrentVoters:", StringComparison.Ordinal));

    private Task<ToolResult> AskControllerAsync(string tool, string arguments) => OurTool.RunAsync(tool, $"{arguments} --bootstrap-controller {cluster.BootstrapControllers}");

    private Task<ToolResult> RunAsync(string tool, string arguments, string input = "") => OurTool.RunAsync(tool, $"{arguments} --bootstrap-server {cluster.BootstrapServers}", input);
}
