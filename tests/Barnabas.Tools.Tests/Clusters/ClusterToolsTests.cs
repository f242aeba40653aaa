using System.Text.Json;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Clusters;

[Collection(SharedCluster.Name)]
public sealed class ClusterToolsTests(ToolsCluster cluster)
{
    [Theory]
    [InlineData("log-dirs", "log-dirs", "--describe --topic-list orders")]
    [InlineData("log-dirs-unknown-broker", "log-dirs", "--describe --broker-list 7")]
    [InlineData("broker-api-versions", "broker-api-versions", "")]
    [InlineData("cluster-api-versions", "cluster", "api-versions")]
    [InlineData("cluster-id", "cluster", "cluster-id")]
    [InlineData("cluster-endpoints", "cluster", "list-endpoints")]
    [InlineData("cluster-endpoints-fenced", "cluster", "list-endpoints --include-fenced-brokers")]
    [InlineData("metadata-quorum-status", "metadata-quorum", "describe --status")]
    [InlineData("metadata-quorum-replication", "metadata-quorum", "describe --replication")]
    [InlineData("metadata-quorum-human", "metadata-quorum", "describe --replication --human-readable")]
    public async Task A_tool_says_what_apaches_tool_says(string name, string tool, string arguments) => await Comparison.SameAsync(cluster, name, tool, arguments);

    [Fact]
    public async Task A_broker_that_is_not_there_cannot_be_unregistered()
    {
        Assert.Contains("Broker ID 77 is not currently registered", (await RunAsync("cluster", "unregister --id 77")).Failed().Error);
        Assert.Contains("--id is missing", (await RunAsync("cluster", "unregister")).Failed().Error);
    }

    [Fact]
    public async Task Unregistering_a_controller_names_the_level_that_it_needs()
    {
        Assert.Contains("needs metadata.version 4.4-IV2", (await RunAsync("cluster", "unregister-controller --id 77")).Failed().Error);
        var dryRun = await RunAsync("metadata-quorum", "remove-controller -i 77 -d 07R5amHmR32VDA6jHkGbTA --unregister --dry-run");
        Assert.Contains("DRY RUN of unregistering KRaft controller 77", dryRun.Succeeded().Out);
    }

    [Fact]
    public async Task Results_are_documents_in_json()
    {
        string id = (await cluster.Admin.DescribeClusterAsync()).ClusterId!;
        Assert.Equal(id, Document(await RunAsync("cluster", "cluster-id --output json"))[0].GetProperty("clusterId").GetString());
        Assert.Equal(1, Document(await RunAsync("cluster", "--output json list-endpoints"))[0].GetProperty("id").GetInt32());
        var quorum = Document(await RunAsync("metadata-quorum", "describe --status --output json"))[0];
        Assert.Equal(1, quorum.GetProperty("currentVoters")[0].GetProperty("id").GetInt32());
        Assert.Contains(Document(await RunAsync("broker-api-versions", "--output json")).EnumerateArray(), static api => api.GetProperty("api").GetString() == "Fetch" && api.GetProperty("usable").GetInt32() > 12);
        var replica = Document(await RunAsync("log-dirs", "--describe --topic-list orders --output json"))[0];
        Assert.Equal(cluster.LogDirectory, replica.GetProperty("logDir").GetString());
        Assert.True(replica.GetProperty("size").GetInt64() > 0);
    }

    [Theory]
    [InlineData("cluster", "", "Specify a command: cluster-id, list-endpoints, api-versions, unregister, unregister-controller, start, status, stop, kill, delete, init, add-node, renew, set-id.")]
    [InlineData("cluster", "cluster-id --config a --command-config b", "are the same flag")]
    [InlineData("cluster", "list-endpoints --bootstrap-controller 127.0.0.1:1", "--bootstrap-server and --bootstrap-controller cannot be used together")]
    [InlineData("metadata-quorum", "add-controller", "You must supply the configuration file of the controller you are adding when using add-controller")]
    [InlineData("metadata-quorum", "remove-controller", "--controller-id is missing")]
    [InlineData("metadata-quorum", "remove-controller -i 2", "--controller-directory-id is missing")]
    [InlineData("metadata-quorum", "remove-controller -i -2 -d 07R5amHmR32VDA6jHkGbTA", "Invalid negative --controller-id: -2")]
    [InlineData("metadata-quorum", "remove-controller -i 2 -d x", "Failed to parse --controller-directory-id: 'x'")]
    [InlineData("log-dirs", "", "--describe")]
    [InlineData("log-dirs", "--describe --broker-list one", "which is not the id of a broker")]
    [InlineData("metadata-quorum", "", "Specify a command: describe, add-controller or remove-controller.")]
    [InlineData("metadata-quorum", "describe", "One of --status or --replication must be specified")]
    [InlineData("metadata-quorum", "describe --status --replication", "Only one of --status or --replication")]
    [InlineData("metadata-quorum", "describe --status --human-readable", "--human-readable is only supported along with --replication")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string tool, string arguments, string sentence) =>
        Assert.Contains(sentence, (await RunAsync(tool, arguments)).Failed().Error);

    private static JsonElement Document(ToolResult result) => JsonDocument.Parse(result.Succeeded().Out).RootElement;

    private Task<ToolResult> RunAsync(string tool, string arguments) => OurTool.RunAsync(tool, $"{arguments} --bootstrap-server {cluster.BootstrapServers}");
}
