using Barnabas.Client.Consuming;
using Barnabas.Samples.Tests.Running;
using Barnabas.Testing;

namespace Barnabas.Samples.Tests;

public sealed class AdminSampleTests(SampleCluster cluster)
{
    [Fact]
    public async Task DescribeBrokers_prints_brokers_and_what_is_configured()
    {
        string[] lines = await SampleRun.OfAsync("DescribeBrokers", cluster.Servers);

        Assert.StartsWith("Cluster ", lines[0]);
        Assert.Equal($"Broker {cluster.Servers} (id: 1)", lines[1]);
        Assert.Contains("    offsets.topic.num.partitions = 4", lines);
        Assert.DoesNotContain(lines, static line => line.Contains("log.segment.bytes", StringComparison.Ordinal));
    }

    [Fact]
    public async Task DefaultPartitions_prints_the_brokers_number() => Assert.Equal(["num.partitions = 1"], await SampleRun.OfAsync("DefaultPartitions", cluster.Servers));

    [Fact]
    public async Task ListTopics_prints_internal_ones_as_well()
    {
        await cluster.Kafka.CreateTopicAsync("listed");
        await using (var consumer = cluster.Kafka.CreateConsumer<string, string>("listers"))
        {
            await consumer.CommitAsync(new Dictionary<Client.TopicPartition, OffsetAndMetadata> { [new("listed", 0)] = new(0) }).WaitAsync(SampleCluster.Bound);
        }

        string[] lines = await SampleRun.OfAsync("ListTopics", cluster.Servers);

        Assert.Contains("listed", lines);
        Assert.Contains("__consumer_offsets (internal)", lines);
    }

    [Fact]
    public async Task DescribeTopic_prints_replicas_and_offsets()
    {
        await cluster.Kafka.CreateTopicAsync("described", 2);
        await cluster.SendAsync("described", 2, "a", "b", "c");

        string[] lines = await SampleRun.OfAsync("DescribeTopic", cluster.Servers, "described");

        Assert.Matches("^described, id [0-9a-f-]{36}, 2 partitions$", lines[0]);
        Assert.Equal(["    0: leader 1, replicas [1], in sync [1], offsets 0 to 2", "    1: leader 1, replicas [1], in sync [1], offsets 0 to 1"], lines[1..]);
    }

    [Fact]
    public async Task ListGroups_prints_members_and_lag()
    {
        await cluster.Kafka.CreateTopicAsync("lagged");
        await cluster.SendAsync("lagged", 1, "a", "b", "c");
        await using (var consumer = cluster.Kafka.CreateConsumer<string?, string>("laggards"))
        {
            await consumer.CommitAsync(new Dictionary<Client.TopicPartition, OffsetAndMetadata> { [new("lagged", 0)] = new(1) }).WaitAsync(SampleCluster.Bound);
        }

        string[] lines = await SampleRun.OfAsync("ListGroups", cluster.Servers);

        int group = Array.IndexOf(lines, "laggards: Empty, 0 members");
        Assert.True(group >= 0, string.Join('\n', lines));
        Assert.Equal("    lagged-0: committed 1, lag 2", lines[group + 1]);
    }

    [Fact]
    public async Task GrowPartitions_adds_partitions_when_there_is_data_for_them_and_never_takes_any()
    {
        await cluster.Kafka.CreateTopicAsync("growing");
        await cluster.SendAsync("growing", 1, new string('x', 2500));

        string line = Assert.Single(await SampleRun.OfAsync("GrowPartitions", cluster.Servers, "growing", "1000"));
        string again = Assert.Single(await SampleRun.OfAsync("GrowPartitions", cluster.Servers, "growing"));

        Assert.Matches(@"^growing: 25\d\d bytes, 1 partitions, now 3$", line);
        Assert.Matches(@"^growing: 25\d\d bytes, 3 partitions$", again);
    }

    [Fact]
    public async Task AllowConsumer_adds_the_acls_of_topic_and_group()
    {
        await using var kafka = await KafkaCluster.StartAsync(("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS"));

        string[] lines = await SampleRun.OfAsync("AllowConsumer", kafka.BootstrapServers, "orders", "billing", "User:bob", "client.id=sample");

        Assert.Equal(["User:bob may read orders", "User:bob may read billing"], lines);
        await kafka.UntilAsync(async token => (await kafka.Admin.DescribeAclsAsync(new() { Principal = "User:bob" }, null, token)).Length == 2, "both ACLs are there");
    }
}
