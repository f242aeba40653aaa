using System.Text.Json.Nodes;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Telemetry;

[Collection(SharedCluster.Name)]
public sealed class ClientMetricsToolTests(ToolsCluster cluster)
{
    [Fact]
    public async Task A_subscriptions_life_reads_as_with_apaches_tool()
    {
        await SameAsync("alter", "--alter --name by-{by} --metrics a.,b. --metrics c. --interval 5000 --match client_id=shop.*,client_software_name=java");
        await SameAsync("describe", "--describe --name by-{by}");
        await SameAsync("reset", "--alter --name by-{by} --interval= --match=");
        await SameAsync("describe-reset", "--describe --name by-{by}");
        await SameAsync("delete", "--delete --name by-{by}");
        await SameAsync("describe-missing", "--describe --name by-{by}", exitCode: 1);
        await SameAsync("list-none", "--list");

        string name = (string)JsonNode.Parse((await RunAsync("--alter --generate-name --metrics * --output json")).Succeeded().Out)![0]!["name"]!;
        (await RunAsync("--alter --name fixed --interval 100")).Succeeded();
        Assert.Equal(new[] { "fixed", name }.Order(StringComparer.Ordinal), (await RunAsync("--list")).Succeeded().Lines);
        (await RunAsync($"--delete --name {name}")).Succeeded();
        await SameAsync("list", "--list");
        await SameAsync("describe-all", "--describe");
        (await RunAsync("--delete --name fixed")).Succeeded();
    }

    [Theory]
    [InlineData("", "--alter")]
    [InlineData("--alter --metrics a", "--generate-name")]
    [InlineData("--alter --name a --generate-name", "--generate-name")]
    [InlineData("--alter --name a --interval soon", "Invalid interval value.")]
    [InlineData("--alter --name a --interval 5", "interval must be between 100 and 3600000")]
    [InlineData("--alter --name a --match user=x", "Illegal client matching pattern: user=x")]
    [InlineData("--delete", "--name is missing")]
    [InlineData("--describe --metrics a", "--metrics")]
    [InlineData("--list --name a", "--name")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) =>
        Assert.Contains(sentence, (await RunAsync(arguments)).Failed().Error);

    private Task<ToolResult> SameAsync(string name, string arguments, int? exitCode = null) =>
        Comparison.SameAsync(cluster, $"client-metrics-{name}", "client-metrics", arguments, exitCode: exitCode);

    private Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync("client-metrics", $"--bootstrap-server {cluster.BootstrapServers} {arguments}");
}
