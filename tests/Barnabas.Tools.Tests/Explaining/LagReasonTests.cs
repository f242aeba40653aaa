using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Explaining;

public sealed class LagReasonTests
{
    [Fact]
    [Slow]
    public async Task Top_and_why_count_uncommitted_partitions_and_name_deleted_records()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 2);
        await using var producer = cluster.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(number => producer.SendAsync(new("orders", "key", "value") { Partition = number % 2 })));
        var first = new TopicPartition("orders", 0);
        await cluster.Admin.AlterConsumerGroupOffsetsAsync("billing", new Dictionary<TopicPartition, OffsetAndMetadata> { [first] = new(1) });
        await cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [first] = 8 });
        await using var consumer = cluster.CreateConsumer<string, string>(
            new ConsumerOptions { GroupId = "billing", ClientId = "till", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe(["orders"]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);

        string server = $"--bootstrap-server {cluster.BootstrapServers}";
        string top = (await OurTool.RunAsync("top", $"{server} --interval 0.1")).Succeeded().Out;
        Assert.Matches("billing +Stable +1 +1 +12 +0.0", top);
        Assert.Contains("Group billing: never committed, deleted unread", top);
        string why = (await OurTool.RunAsync("why", $"group billing {server}")).Succeeded().Out;
        Assert.Contains("orders-0: the lag is 2, and client till has the partition; 7 records were deleted unread", why);
        Assert.Contains("orders-1: the lag is 10, and client till has the partition; never committed", why);

        await consumer.DisposeAsync();
        top = (await OurTool.RunAsync("top", $"{server} --interval 0.1")).Succeeded().Out;
        Assert.Matches("billing +Empty +0 +1 +12 +0.0", top);
        Assert.Contains("Group billing: never committed", top);
    }
}
