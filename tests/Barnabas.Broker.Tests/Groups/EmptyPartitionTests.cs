using Barnabas.Broker.Groups;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Groups;

/// <summary>A member that starts at the end, and commits nothing by itself, reads a topic in which only partition 0 has a record.</summary>
public sealed class EmptyPartitionTests
{
    private const string Topic = "orders";
    private const int Partitions = 4;

    [Theory]
    [Slow]
    [InlineData(GroupProtocol.Classic, 3)]
    [InlineData(GroupProtocol.Consumer, 1)]
    public async Task The_starts_of_empty_partitions_outlast_the_member(GroupProtocol protocol, int brokers)
    {
        await using var kafka = await StartAsync(brokers);

        await using (await JoinAsync(kafka, protocol))
        {
            await Wait.UntilAsync(async () => await CommittedAsync(kafka) == "1@0 2@0 3@0");
        }

        Assert.Equal("1@0 2@0 3@0", await CommittedAsync(kafka));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_group_that_reads_and_leaves_without_a_commit_keeps_no_start(GroupProtocol protocol)
    {
        await using var kafka = await StartAsync(brokers: 1);
        await using (var member = await JoinAsync(kafka, protocol))
        {
            await Wait.UntilAsync(async () => await CommittedAsync(kafka) == "1@0 2@0 3@0");
            await SendAsync(kafka, partition: 1);
            Assert.Single(await member.PollAsync(TimeSpan.FromMinutes(1)));
        }

        await Wait.UntilAsync(async () => await CommittedAsync(kafka) == "");
    }

    [Fact]
    public async Task A_group_that_keeps_reading_without_a_commit_loses_its_starts()
    {
        await using var kafka = await StartAsync(brokers: 1);
        await using var member = await JoinAsync(kafka, GroupProtocol.Classic);
        await Wait.UntilAsync(async () => await CommittedAsync(kafka) == "1@0 2@0 3@0");
        await SendAsync(kafka, partition: 1);

        await Wait.UntilAsync(async () =>
        {
            kafka.Time.Advance(EmptyPartitions.ReviewInterval);
            await member.PollAsync(TimeSpan.FromMilliseconds(100));
            return !(await CommittedAsync(kafka)).Contains("1@0", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task With_the_default_policy_all_first_positions_and_the_note_outlast_a_transaction()
    {
        await using var kafka = await StartAsync(brokers: 1);
        await using var member = kafka.CreateConsumer<string, string>(new ConsumerOptions { GroupId = "billing", EnableAutoCommit = false });
        await using var producer = kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "billing-1" });
        await producer.InitTransactionsAsync();
        await JoinAsync(member);
        await SendAsync(kafka, partition: 1);
        var records = await member.PollAsync(TimeSpan.FromMinutes(1));

        await using (var transaction = producer.BeginTransaction())
        {
            await transaction.SendOffsetsAsync(records.NextOffsets, member.GroupMetadata);
            await transaction.CommitAsync();
        }

        await Wait.UntilAsync(async () => await CommittedAsync(kafka) == "0@1 1@1 2@0 3@0");
        var offsets = (await kafka.Admin.ListConsumerGroupOffsetsAsync("billing")).EnsureSuccess();
        Assert.Equal("barnabas old=4", offsets[new TopicPartition(Topic, 1)]?.Metadata);
    }

    private static async Task<KafkaCluster> StartAsync(int brokers)
    {
        var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Brokers = brokers });
        await kafka.CreateTopicAsync(Topic, Partitions);
        await SendAsync(kafka, partition: 0);
        return kafka;
    }

    private static async Task SendAsync(KafkaCluster kafka, int partition)
    {
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(Topic, partition, null, "key", "value"));
    }

    private static async Task<KafkaConsumer<string, string>> JoinAsync(KafkaCluster kafka, GroupProtocol protocol)
    {
        var member = new KafkaConsumer<string, string>(new ConsumerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            GroupId = "billing",
            GroupProtocol = protocol,
            AutoOffsetReset = AutoOffsetReset.Latest,
            EnableAutoCommit = false,

            // The member outlasts the steps of the cluster's clock.
            SessionTimeoutMs = 1_800_000,
        });
        await JoinAsync(member);
        return member;
    }

    private static async Task JoinAsync(KafkaConsumer<string, string> member)
    {
        // Every leader is ready before the coordinator asks it.
        await member.EndOffsetsAsync([.. Enumerable.Range(0, Partitions).Select(static index => new TopicPartition(Topic, index))]);
        member.Subscribe([Topic]);
        await Wait.UntilAsync(async () =>
        {
            Assert.Empty(await member.PollAsync(TimeSpan.FromMilliseconds(10)));
            return member.Assignment.Count == Partitions && member.Assignment.All(id => member.CurrentLag(id) is not null);
        });
    }

    private static async Task<string> CommittedAsync(KafkaCluster kafka)
    {
        var offsets = (await kafka.Admin.ListConsumerGroupOffsetsAsync("billing")).EnsureSuccess();
        return string.Join(' ', offsets.Select(static pair => $"{pair.Key.Partition}@{pair.Value?.Offset}").Order());
    }
}
