using Barnabas.Interop.Tests.Brokers;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Barnabas.Interop.Tests.Confluent;

/// <summary>Confluent.Kafka for .NET, whose librdkafka is years newer than Debian's and sends other bytes.</summary>
[Collection<SharedBrokerCollection>]
public sealed class ConfluentKafkaTests(BrokerFixture fixture) : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly IAdminClient _admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = fixture.Bootstrap }).SetLogHandler(Ignore).Build();

    [Fact]
    public void Library_is_that_of_the_package() => Assert.StartsWith("2.16", Library.VersionString);

    [Fact]
    public async Task Metadata_of_all_topics_lists_them()
    {
        string topic = await fixture.CreateTopicAsync("listed", 3);
        var metadata = _admin.GetMetadata(Bound);
        Assert.Equal(3, metadata.Topics.Single(one => one.Topic == topic).Partitions.Count);
        Assert.Equal(fixture.Broker.Port, Assert.Single(metadata.Brokers).Port);
    }

    [Fact]
    public async Task Group_that_reads_a_pattern_is_listed_and_described()
    {
        string topic = await fixture.CreateTopicAsync("pattern");
        using (var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = fixture.Bootstrap, EnableIdempotence = true }).SetLogHandler(Ignore).Build())
        {
            Assert.Equal(0, (await producer.ProduceAsync(topic, new() { Key = "key", Value = "a book" })).Offset.Value);
        }

        string group = BrokerFixture.NewTopicName("readers");
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig { BootstrapServers = fixture.Bootstrap, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest })
            .SetLogHandler(Ignore).Build();
        consumer.Subscribe($"^{topic}$");
        Assert.Equal("a book", consumer.Consume(Bound)?.Message.Value);

        var listed = await _admin.ListConsumerGroupsAsync(new() { RequestTimeout = Bound, MatchStates = [ConsumerGroupState.Stable] });
        Assert.Contains(group, listed.Valid.Select(static one => one.GroupId));
        var described = Assert.Single((await _admin.DescribeConsumerGroupsAsync([group], new() { RequestTimeout = Bound })).ConsumerGroupDescriptions);
        Assert.Equal([new TopicPartition(topic, 0)], Assert.Single(described.Members).Assignment.TopicPartitions);
        consumer.Close();
        await _admin.DeleteGroupsAsync([group], new() { RequestTimeout = Bound });
    }

    [Fact]
    public async Task Topic_is_created_described_configured_emptied_and_deleted()
    {
        string topic = BrokerFixture.NewTopicName("administered");
        await _admin.CreateTopicsAsync([new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1, Configs = new() { ["retention.ms"] = "60000" } }]);
        await _admin.CreatePartitionsAsync([new() { Topic = topic, IncreaseTo = 2 }]);
        var described = Assert.Single((await _admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([topic]), new() { RequestTimeout = Bound })).TopicDescriptions);
        Assert.Equal(2, described.Partitions.Count);

        ConfigResource resource = new() { Type = ResourceType.Topic, Name = topic };
        await _admin.IncrementalAlterConfigsAsync(new() { [resource] = [new() { Name = "retention.ms", Value = "70000", IncrementalOperation = AlterConfigOpType.Set }] });
        Assert.Equal("70000", Assert.Single(await _admin.DescribeConfigsAsync([resource])).Entries["retention.ms"].Value);

        TopicPartition first = new(topic, 0);
        Assert.Equal(0, Assert.Single(await _admin.DeleteRecordsAsync([new(first, 0)])).Offset.Value);
        var offsets = await _admin.ListOffsetsAsync([new() { TopicPartition = first, OffsetSpec = OffsetSpec.Latest() }], new() { RequestTimeout = Bound });
        Assert.Equal(0, Assert.Single(offsets.ResultInfos).TopicPartitionOffsetError.Offset.Value);
        await _admin.DeleteTopicsAsync([topic]);
    }

    public void Dispose() => _admin.Dispose();

    private static void Ignore(object client, LogMessage message)
    {
    }
}
