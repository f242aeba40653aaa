using System.Text.Json;
using Barnabas.Client.Administration.Configs;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Configs;

[Collection(SharedCluster.Name)]
public sealed class ConfigsToolTests(ToolsCluster cluster)
{
    [Theory]
    [InlineData("configs-describe-topic", "--describe --topic orders")]
    [InlineData("configs-describe-topic-old-flags", "--describe --entity-type topics --entity-name orders")]
    [InlineData("configs-describe-brokers", "--describe --entity-type brokers")]
    [InlineData("configs-describe-broker-defaults", "--describe --broker-defaults")]
    [InlineData("configs-describe-group", "--describe --group readers --all")]
    [InlineData("configs-describe-unknown", "--describe --topic nobody-knows", 1)]
    [InlineData("configs-alter-topic", "--alter --topic configured-by-{by} --add-config retention.ms=1000,cleanup.policy=[compact,delete]")]
    [InlineData("configs-alter-topic-delete", "--alter --topic configured-by-{by} --delete-config retention.ms,segment.bytes")]
    public async Task Configs_says_what_apaches_tool_says(string name, string arguments, int? exitCode = null)
    {
        if (arguments.Contains("{by}"))
        {
            await cluster.RequireTopicAsync("configured-by-ours");
            await cluster.RequireTopicAsync("configured-by-them");
        }

        await Comparison.SameAsync(cluster, name, "configs", arguments, exitCode: exitCode);
    }

    [Fact]
    public async Task A_topic_is_given_a_configuration_and_loses_it_again()
    {
        await cluster.RequireTopicAsync("configs-life");
        (await RunAsync("--alter --topic configs-life --add-config max.message.bytes=2000,cleanup.policy=[compact,delete]")).Succeeded();
        Assert.Equal("2000", await ValueAsync("configs-life", "max.message.bytes"));
        Assert.Equal("compact,delete", await ValueAsync("configs-life", "cleanup.policy"));
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, "# of a file\nmax.message.bytes=3000\nsegment.ms = 60000\n");
            (await RunAsync($"--alter --entity-type topics --entity-name configs-life --add-config-file {file} --delete-config cleanup.policy")).Succeeded();
        }
        finally
        {
            File.Delete(file);
        }

        string[] lines = (await RunAsync("--describe --topic configs-life")).Succeeded().Lines;
        Assert.Equal(3, lines.Length);
        Assert.StartsWith("  max.message.bytes=3000 sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:max.message.bytes=3000", lines[1]);
        Assert.StartsWith("  segment.ms=60000 ", lines[2]);
    }

    [Fact]
    public async Task A_broker_and_all_brokers_are_configured_while_they_run()
    {
        (await RunAsync("--alter --broker 1 --add-config log.cleaner.threads=2")).Succeeded();
        Assert.Contains("  log.cleaner.threads=2 sensitive=false", (await RunAsync("--describe --broker 1")).Succeeded().Out);
        (await RunAsync("--alter --broker-defaults --add-config log.cleaner.threads=3")).Succeeded();
        string[] lines = (await RunAsync("--describe --entity-type brokers --entity-default")).Succeeded().Lines;
        Assert.Equal("Default configs for brokers in the cluster are:", lines[0]);
        Assert.Contains(lines, static line => line.StartsWith("  log.cleaner.threads=3 ", StringComparison.Ordinal));
        Assert.Contains("DYNAMIC_BROKER_CONFIG:log.cleaner.threads=2, DYNAMIC_DEFAULT_BROKER_CONFIG:log.cleaner.threads=3", (await RunAsync("--describe --broker 1 --all")).Succeeded().Out);
        (await RunAsync("--alter --broker 1 --delete-config log.cleaner.threads")).Succeeded();
        (await RunAsync("--alter --broker-defaults --delete-config log.cleaner.threads")).Succeeded();
        Assert.Equal("Dynamic configs for broker 1 are:\n", (await RunAsync("--describe --broker 1")).Succeeded().Out);
    }

    [Fact]
    public async Task A_group_is_configured_before_it_exists()
    {
        Assert.Equal("The group 'configs-group' doesn't exist and doesn't have dynamic config.\n", (await RunAsync("--describe --group configs-group")).Failed().Out);
        (await RunAsync("--alter --group configs-group --add-config consumer.session.timeout.ms=50000")).Succeeded();
        Assert.Contains("  consumer.session.timeout.ms=50000 sensitive=false synonyms={DYNAMIC_GROUP_CONFIG:", (await RunAsync("--describe --group configs-group")).Succeeded().Out);
    }

    [Fact]
    public async Task Configurations_are_a_document_in_json()
    {
        var rows = JsonDocument.Parse((await RunAsync("--describe --topic orders --all --output json")).Succeeded().Out).RootElement.EnumerateArray().ToArray();
        var retention = Assert.Single(rows, static row => row.GetProperty("config").GetString() == "retention.ms");
        Assert.Equal("-1", retention.GetProperty("value").GetString());
        Assert.Equal("DYNAMIC_TOPIC_CONFIG", retention.GetProperty("source").GetString());
        Assert.Contains(rows, static row => row.GetProperty("source").GetString() == "DEFAULT_CONFIG");
    }

    [Theory]
    [InlineData("--describe", "The entity is missing")]
    [InlineData("--describe --topic a --broker 1", "Only users and clients can be named together.")]
    [InlineData("--describe --entity-type topics --topic a", "--entity-type cannot be used with --topic.")]
    [InlineData("--describe --entity-type tables", "--entity-type is 'tables'")]
    [InlineData("--describe --entity-type topics --entity-default", "There is no default for topics")]
    [InlineData("--describe --broker x", "must be a valid integer broker id, but it is: x")]
    [InlineData("--describe --topic a --add-config a=b", "--add-config cannot be used with --describe.")]
    [InlineData("--alter --topic a", "At least one of --add-config")]
    [InlineData("--alter --entity-type topics --add-config a=b", "--entity-name is needed for topics")]
    [InlineData("--alter --topic a --add-config a", "Part 1 of --add-config is not key=value")]
    [InlineData("--alter --topic a --add-config a/b=1", "'a/b' is not the name of a configuration")]
    [InlineData("--alter --user u --add-config retention.ms=1", "retention.ms cannot be set here; use one of producer_byte_rate")]
    [InlineData("--alter --user u --add-config producer_byte_rate=fast", "Cannot parse quota configuration value for producer_byte_rate: fast")]
    [InlineData("--alter --user u --add-config SCRAM-SHA-256=[iterations=1,password=p]", "Iterations 1 is less than the minimum 4096")]
    [InlineData("--alter --topic orders --add-config retention.ms=long", "retention.ms")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) => Assert.Contains(sentence, (await RunAsync(arguments)).Failed().Error);

    private async Task<string?> ValueAsync(string topic, string key)
    {
        var resource = ConfigResource.Topic(topic);
        return (await cluster.Admin.DescribeConfigsAsync([resource]))[resource].Value.Find(key)?.Value;
    }

    private Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync("configs", $"--bootstrap-server {cluster.BootstrapServers} {arguments}");
}
