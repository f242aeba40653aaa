using System.Text.Json.Nodes;
using Barnabas.Broker.Loggers;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Testing;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Tests.Running;

public sealed class ControlCharacterTests
{
    private const string Name = "shop\e]0;T\a\r\u009b\u202eü\nrow";
    private const string Shown = @"shop\u001b]0;T\u0007\u000d\u009b\u202eü\u000arow";

    [Fact]
    [Slow]
    public async Task Tools_escape_them_everywhere_but_in_keys_and_values()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("orders");
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new TopicPartition("orders", 0)] = new(0) };
        (await cluster.Admin.AlterConsumerGroupOffsetsAsync(Name, offsets)).EnsureSuccess();
        await using var producer = cluster.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", Name));

        Assert.Equal($"{Shown}\n", (await RunAsync("consumer-groups", "--list")).Out);
        Assert.Contains(Shown, (await RunAsync("consumer-groups", "--list", "--output", "table")).Out);
        Assert.Contains(Shown, (await RunAsync("consumer-groups", $"--{Name}")).Error);
        var described = await RunAsync("consumer-groups", "--describe", "--all-groups");
        Assert.Contains($"\n{Shown} orders", described.Out);
        Assert.Contains($"'{Shown}' has no active members", described.Error);
        var listed = JsonNode.Parse((await RunAsync("consumer-groups", "--list", "--output", "json")).Out)!;
        Assert.Equal(Name, listed[0]!.AsObject().First().Value!.GetValue<string>());
        Assert.Equal($"{Name}\n", (await RunAsync("console-consumer", "--topic", "orders", "--from-beginning", "--max-messages", "1")).Out);

        await cluster.StopAsync();
        string segment = Path.Combine(cluster.DataDirectory, "orders-0", "00000000000000000000.log");
        Assert.EndsWith($" payload: {Name}\n", (await OurTool.RunAsync("dump-log", ["--print-data-log", "--files", segment])).Out);

        Task<ToolResult> RunAsync(string tool, params string[] flags) =>
            OurTool.RunAsync(tool, ["--bootstrap-server", cluster.BootstrapServers, .. flags]);
    }

    [Fact]
    public void A_message_of_a_server_stays_on_its_line_whatever_writes_the_log()
    {
        using var log = new StringWriter { NewLine = "\n" };
        using var logging = LoggerLevels.Of(new StandardErrorLogging(log));

        logging.CreateLogger("groups").LogWarning("{Group} rebalances", $"{Name}\nWARN forged");

        Assert.Equal($"WARN {Shown}\\u000aWARN forged rebalances (groups)\n", log.ToString());
    }
}
