using System.Text.Json;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Features;

[Collection(SharedCluster.Name)]
public sealed class FeaturesToolTests(ToolsCluster cluster)
{
    [Theory]
    [InlineData("features-describe", "describe")]
    [InlineData("features-mapping-4.4", "version-mapping --release-version 4.4")]
    [InlineData("features-upgrade-same", "upgrade --feature group.version=1 --dry-run")]
    [InlineData("features-upgrade-too-high", "upgrade --feature group.version=9 --dry-run")]
    [InlineData("features-upgrade-nothing", "upgrade")]
    [InlineData("features-downgrade", "downgrade --feature transaction.version=1 --dry-run")]
    [InlineData("features-disable", "disable --feature group.version --dry-run")]
    [InlineData("features-mapping", "version-mapping")]
    [InlineData("features-mapping-old", "version-mapping --release-version 3.7")]
    [InlineData("features-dependencies", "feature-dependencies --feature eligible.leader.replicas.version=1 --feature metadata.version=24 --feature kraft.version=1")]
    [InlineData("features-dependencies-unknown", "feature-dependencies --feature no.such=2")]
    public async Task Features_says_what_apaches_tool_says(string name, string arguments) => await Comparison.SameAsync(cluster, name, "features", arguments);

    [Fact]
    public async Task Levels_of_a_release_need_no_broker()
    {
        Assert.StartsWith("metadata.version=25 (4.0)\nkraft.version=1\ntransaction.version=2\n", (await OurTool.RunAsync("features", "version-mapping --release-version 4.0")).Succeeded().Out);
        Assert.Contains("Unknown metadata.version '9.9'. Supported metadata.version are: 3.3-IV3, 3.4-IV0", (await OurTool.RunAsync("features", "version-mapping --release-version 9.9")).Failed().Error);
    }

    [Fact]
    public async Task Features_are_a_document_in_json()
    {
        var rows = JsonDocument.Parse((await OurTool.RunAsync("features", $"--bootstrap-server {cluster.BootstrapServers} describe --output json")).Succeeded().Out).RootElement;
        Assert.Contains(rows.EnumerateArray(), static row => row.GetProperty("feature").GetString() == "metadata.version" && row.GetProperty("supportedMaxVersion").GetString() == "4.4-IV2");
    }

    [Theory]
    [InlineData("", "Specify a command: describe, upgrade")]
    [InlineData("upgrade --feature group.version", "Can't parse feature=level string group.version: equals sign not found.")]
    [InlineData("upgrade --feature group.version=x", "unable to parse x as a short")]
    [InlineData("upgrade --feature a=1 --feature a=2", "Feature a was specified more than once.")]
    [InlineData("upgrade --release-version 4.3 --feature a=2", "Can not specify `release-version` with other feature flags.")]
    [InlineData("feature-dependencies --feature group.version=7", "Unknown level 7 of group.version")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) =>
        Assert.Contains(sentence, (await OurTool.RunAsync("features", $"{arguments} --bootstrap-server {cluster.BootstrapServers}")).Failed().Error);
}
