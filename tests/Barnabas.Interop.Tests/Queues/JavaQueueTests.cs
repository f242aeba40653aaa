using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Queues;

/// <summary>Apache Kafka's share consumer, its share tools and its decoder of <c>__share_group_state</c>, on one broker.</summary>
public sealed class JavaQueueTests
{
    [Fact]
    public async Task A_queue_is_settled_described_reset_read_again_and_deleted()
    {
        await JavaProgram.RequireAsync("4.3");
        await using TargetBroker broker = new(BrokerTarget.Kind, JavaQueue.Settings);
        await broker.StartAsync();
        await TopicAdmin.CreateAsync(broker.Port, JavaQueue.Topic, 1);
        await using AdminClient admin = new(new AdminOptions { BootstrapServers = broker.Bootstrap });
        using JavaQueue queue = await JavaQueue.StartAsync("4.3", admin, broker.Bootstrap);
        await using ToolSession tools = await ToolSession.StartAsync();

        // The rounds expect Apache's defaults.
        ConfigAlteration[] asApache = BrokerTarget.Kind == BrokerKind.Barnabas
            ? [ConfigAlteration.Set("share.delivery.count.limit", "5"), ConfigAlteration.Set("share.release.backoff.mode", "off")]
            : [];
        await queue.ConfigureAsync("mailers", asApache);
        string[] values = ["a", "ra", "x", "rrrrr", "a", "rx"];
        await queue.ProduceAsync(values);

        Assert.Equal("0:1 1:1 2:1 3:1", await queue.WorkAsync("mailers", "record_limit"));
        Assert.Matches(@"mailers +jobs +0 +[01] +4\b", await GroupsAsync("--describe --group mailers"));
        await queue.FinishAsync("mailers");

        Assert.Matches("mailers +Empty", await GroupsAsync("--list --state"));
        Assert.Matches($@"mailers +{broker.Bootstrap} +\(1\) +Empty +0", await GroupsAsync("--describe --state --group mailers"));
        string segment = Path.Combine(broker.DataDirectory, "__share_group_state-0", "00000000000000000000.log");
        string dump = (await tools.RunAsync("dump-log", $"--files {segment} --share-group-state-decoder")).Succeeded().Out;
        Assert.Contains("\"firstOffset\":3,\"lastOffset\":3,\"deliveryState\":4,\"deliveryCount\":5", dump, StringComparison.Ordinal);

        Assert.Matches("mailers +jobs +0 +0", await GroupsAsync("--reset-offsets --to-earliest --topic jobs --group mailers --execute"));
        string read = $"--bootstrap-server {broker.Bootstrap} --topic jobs --group mailers --max-messages {values.Length} --timeout-ms 50000";
        Assert.Equal(values, (await tools.RunAsync("console-share-consumer", read)).Succeeded().Lines);

        Assert.Matches("jobs +Successful", await GroupsAsync("--delete-offsets --topic jobs --group mailers"));
        Assert.Contains("was successful", await GroupsAsync("--delete --group mailers"), StringComparison.Ordinal);
        Assert.DoesNotContain("mailers", await GroupsAsync("--list"), StringComparison.Ordinal);

        // The broker cuts a few jobs out of a large batch, with holes between them.
        await queue.ConfigureAsync("cutters", asApache);
        await queue.FinishAsync("cutters");
        await queue.ProduceAsync(["a", "rra", "x", "ra", .. Enumerable.Repeat("a", 300)]);
        Assert.Equal("6:1 7:1 8:1 9:1", await queue.WorkAsync("cutters", "record_limit"));
        Assert.StartsWith("7:2 9:2", await queue.WorkAsync("cutters", "record_limit"), StringComparison.Ordinal);
        await queue.FinishAsync("cutters");

        async Task<string> GroupsAsync(string arguments) =>
            (await tools.RunAsync("share-groups", $"--bootstrap-server {broker.Bootstrap} {arguments}")).Succeeded().All;
    }
}
