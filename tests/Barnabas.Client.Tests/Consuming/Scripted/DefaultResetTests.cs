using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Where a consumer reads if <c>auto.offset.reset</c> is not set.</summary>
public sealed partial class DefaultResetTests : ScriptedConsumers
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public async Task An_invalid_offset_goes_on_at_the_oldest_record(long offset)
    {
        Write(Partition, "a", "b", "c");
        Partition.DeleteTo(1);
        await using var consumer = Unset("g");
        await CommitAsync(consumer, T0, offset);

        consumer.Assign([T0]);

        Assert.Equal(["b", "c"], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task An_old_partition_starts_at_its_end_whichever_others_have_offsets()
    {
        Cluster.AddTopic("grown", 3);
        TopicPartition[] partitions = [T0, .. Enumerable.Range(0, 3).Select(static index => new TopicPartition("grown", index))];
        Array.ForEach(partitions, partition => Write(Cluster.Partition(partition.Topic, partition.Partition), "a", "b"));
        await using var consumer = Unset("g");
        await CommitAsync(consumer, partitions[2], 1);

        consumer.Assign(partitions);

        List<long> positions = [];
        foreach (TopicPartition partition in partitions)
        {
            positions.Add(await Time.RunAsync(consumer.PositionAsync(partition, Token).AsTask()));
        }

        Assert.Equal([2, 2, 1, 2], positions);
    }

    [Theory]
    [InlineData("assign")]
    [InlineData("name")]
    [InlineData("pattern")]
    public async Task A_topic_that_is_created_later_starts_at_its_beginning(string how)
    {
        var consumer = Unset(how == "assign" ? null : "g");
        switch (how)
        {
            case "assign":
                consumer.Assign([new("late", 0)]);
                break;
            case "name":
                consumer.Subscribe(["late"]);
                break;
            default:
                consumer.Subscribe(Late());
                break;
        }

        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(1)));
        Cluster.AddTopic("late");
        Write(Cluster.Partition("late", 0), "first");

        Assert.Equal(["first"], await ReadAsync(consumer, 1));
        await Time.RunAsync(consumer.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task A_broker_without_transactions_serves_the_defaults()
    {
        foreach (FakeBroker broker in Cluster.Brokers)
        {
            broker.Support(ApiKey.ListOffsets, 1, 1);
            broker.Support(ApiKey.OffsetFetch, 1, 1);
        }

        Cluster.On(ApiKey.ListOffsets, FakeReply.Change<ListOffsetsResponse>(static answer => answer.Topics[0].Partitions[0].LeaderEpoch = -1));
        Cluster.AddTopic("old", 2);
        Write(Cluster.Partition("old", 1), "a");
        await using var consumer = Unset("g");

        consumer.Assign([new("old", 1)]);

        Assert.Equal(1, await Time.RunAsync(consumer.PositionAsync(new("old", 1), Token).AsTask()));
    }

    [Fact]
    public void Latest_is_a_choice_only_if_the_application_has_set_it()
    {
        var unset = new ConsumerOptions();

        Assert.Equal(AutoOffsetReset.Latest, unset.AutoOffsetReset);
        Assert.Empty((unset with { AutoOffsetReset = unset.AutoOffsetReset }).ToProperties());
        Assert.Equal("latest", (unset with { AutoOffsetReset = AutoOffsetReset.Latest }).ToProperties()["auto.offset.reset"]);
    }

    [GeneratedRegex("late")]
    private static partial Regex Late();

    private KafkaConsumer<string?, string?> Unset(string? group) =>
        Consumer(group, static options => options with { AutoOffsetReset = new ConsumerOptions().AutoOffsetReset, MetadataMaxAgeMs = 1000 });

    private Task CommitAsync(KafkaConsumer<string?, string?> consumer, TopicPartition partition, long offset) =>
        Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [partition] = new(offset) }, Token));
}
