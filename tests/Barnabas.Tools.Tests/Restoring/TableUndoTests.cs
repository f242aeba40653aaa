using Barnabas.Client.Tables;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>The remedy that a table names after a mistaken deletion of its topic.</summary>
[Slow]
public sealed class TableUndoTests
{
    private const string Topic = "prices";

    [Fact]
    public async Task A_table_keeps_its_keys_until_undo_has_brought_back_its_topic()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"));
        await WriteAsync("a", "old");
        await WriteAsync("b", "old");
        await site.NextPointAsync();
        await using var table = new KafkaTable<string, string>(
            Topic, new() { BootstrapServers = site.Kafka.BootstrapServers, MetadataMaxAgeMs = 100 }, new() { RefillTime = TimeSpan.Zero });
        await table.WaitUntilCurrentAsync();

        (await site.Kafka.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await site.Kafka.CreateTopicAsync(Topic, 1);
        await WriteAsync("a", "new");
        await Poll.UntilAsync("the advice", LostCluster.Bound, () => table.Status.Problem?.Contains("barnabas undo") == true);
        Assert.Equal(["old", "old"], table.Values);

        string[] arguments = [Topic, "--config", site.WriteConfiguration(1), "--bootstrap-server", site.Kafka.BootstrapServers, "--yes"];
        (await OurTool.RunAsync("undo", arguments)).Succeeded();

        await table.WaitUntilCurrentAsync();
        Assert.Equal(("new", "old", null), (table["a"], table["b"], table.Status.Problem));

        async Task WriteAsync(string key, string value)
        {
            await using var producer = site.Kafka.CreateProducer<string, string>();
            await producer.SendAsync(new(Topic, key, value));
        }
    }
}
