using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>A group without offsets starts in a topic whose three partitions have two old records each.</summary>
public sealed class FirstCommitTests : ScriptedConsumers
{
    private const string Topic = "orders";

    private static readonly TopicPartition[] All = [new(Topic, 0), new(Topic, 1), new(Topic, 2)];

    public FirstCommitTests()
    {
        Cluster.AddTopic(Topic, All.Length);
        WriteToAll("old");
        WriteToAll("old");
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private long?[] Committed => [.. All.Select(id => Cluster.Group("g").Offsets.GetValueOrDefault((Topic, id.Partition))?.Offset)];

    [Theory]
    [InlineData(GroupProtocol.Classic, false)]
    [InlineData(GroupProtocol.Consumer, false)]
    [InlineData(GroupProtocol.Classic, true)]
    public async Task A_restart_neither_replays_nor_skips_in_quiet_partitions(GroupProtocol protocol, bool stores)
    {
        ConsumerOptions options = Unset() with { GroupProtocol = protocol, EnableAutoCommit = stores, EnableAutoOffsetStore = !stores };
        var first = await StartAsync(options);
        Write(Cluster.Partition(Topic, 1), "first");
        var records = await PollAsync(first, LongPoll);
        if (stores)
        {
            first.StoreOffset(records[0]);
        }
        else
        {
            await Time.RunAsync(first.CommitAsync(records.NextOffsets, Token));
        }

        await Time.RunAsync(first.CloseAsync(Bound));
        Assert.Equal([2, 3, 2], Committed);
        WriteToAll("new");

        var second = await StartAsync(options, expectsRecords: true);
        Assert.Equal(["new", "new", "new"], await ReadAsync(second, 3));
        await Time.RunAsync(second.CloseAsync(Bound));
    }

    /// <summary>The fake coordinator, like Apache Kafka's, records nothing in an added partition.</summary>
    [Fact]
    public async Task A_partition_that_is_added_while_the_group_is_stopped_starts_at_its_beginning()
    {
        var first = await StartAsync(Unset());
        WriteToAll("first");
        await ReadAsync(first, 3);
        await Time.RunAsync(first.CommitAsync(Token));
        Assert.All((await Time.RunAsync(first.CommittedAsync(All, Token))).Values, static offset => Assert.Equal("", offset.Metadata));
        await Time.RunAsync(first.CloseAsync(Bound));

        // The fake cannot add a partition, but it keeps the offsets of a topic that is replaced.
        Cluster.RemoveTopic(Topic);
        Cluster.AddTopic(Topic, All.Length + 1);
        Write(Cluster.Partition(Topic, All.Length), "added");
        await using var second = new KafkaConsumer<string?, string?>(Unset());
        second.Assign([new(Topic, All.Length)]);

        Assert.Equal(["added"], await ReadAsync(second, 1));
    }

    [Fact]
    public async Task A_coordinator_that_allows_no_metadata_gets_the_commits_without_notes()
    {
        Cluster.On<OffsetCommitRequest>(request => request.Topics[0].Partitions[0].CommittedMetadata is ""
            ? FakeReply.Default
            : Refuse(ErrorCode.OffsetMetadataTooLarge, Topic));
        var consumer = await StartAsync(Unset());
        WriteToAll("new");

        await ReadAsync(consumer, 3);

        Assert.Equal([2, 2, 2], Committed);
        await Time.RunAsync(consumer.CloseAsync(Bound));
    }

    [Theory]
    [InlineData(ErrorCode.RebalanceInProgress)]
    [InlineData(ErrorCode.CoordinatorLoadInProgress)]
    public async Task No_record_is_returned_while_the_commit_fails(ErrorCode error)
    {
        Cluster.On(ApiKey.OffsetCommit, Refuse(error));
        var consumer = await StartAsync(Unset());
        Write(Cluster.Partition(Topic, 0), "first");

        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(3)));
        Assert.Equal(1, consumer.CurrentLag(All[0]));
        Cluster.Reset(ApiKey.OffsetCommit);

        Assert.Equal(["first"], await ReadAsync(consumer, 1));
        Assert.Equal(2, Committed[0]);

        // A partition of another leader may have found its position later, and then has a commit of its own.
        await PollUntilAsync(consumer, () => Committed is [2, 2, 2]);
        await Time.RunAsync(consumer.CloseAsync(Bound));
    }

    [Fact]
    public async Task A_refused_topic_is_reported_and_holds_up_no_other()
    {
        Cluster.On<OffsetCommitRequest>(request => request.Topics.Exists(topic => topic.Name == "t" || topic.TopicId == Cluster.FindTopic("t")!.Id)
            ? Refuse(ErrorCode.TopicAuthorizationFailed)
            : FakeReply.Default);
        var consumer = new KafkaConsumer<string?, string?>(Unset());
        consumer.Subscribe([Topic, "t"], new Seeker(consumer));
        Write(Partition, "refused");

        Assert.Contains("cannot record where it starts", (await FailAsync<KafkaException>(consumer)).Message);

        // The other topic's records and the repeated refusals come in any order.
        List<string?> values = [];
        for (int poll = 0; poll < 100 && values.Count < 6; poll++)
        {
            Exception? failure = await Xunit.Record.ExceptionAsync(
                async () => values.AddRange((await PollAsync(consumer, LongPoll)).Select(static record => record.Value)));
            Assert.True(failure is null or KafkaException { Code: ErrorCode.TopicAuthorizationFailed }, failure?.Message);
        }

        Assert.Equal(Enumerable.Repeat("old", 6), values);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await FailAsync<KafkaException>(consumer)).Code);
        await Time.RunAsync(consumer.CloseAsync(Bound));
    }

    [Fact]
    public async Task A_listeners_seek_is_committed_only_where_the_group_has_no_offset()
    {
        Cluster.Group("g").Offsets[(Topic, 1)] = new FakeOffset(2);
        var consumer = new KafkaConsumer<string?, string?>(Unset());
        consumer.Subscribe([Topic], new Seeker(consumer));

        await ReadAsync(consumer, 6);

        Assert.Equal([0, 2, 0], Committed);
        Assert.All(
            Cluster.Received<OffsetCommitRequest>(),
            static request => Assert.Equal(ExtensionTags.RecordedStart, Assert.Single(request.UnknownTaggedFields!).Tag));
        await Time.RunAsync(consumer.CloseAsync(Bound));
    }

    [Fact]
    public async Task A_topic_that_is_created_again_gets_a_first_commit_too()
    {
        var consumer = await StartAsync(Unset());
        await PollUntilAsync(consumer, () => Committed is [2, 2, 2]);

        Cluster.RemoveTopic(Topic);
        Cluster.Group("g").Offsets.Clear();
        Cluster.AddTopic(Topic, All.Length);
        WriteToAll("new");

        await ReadAsync(consumer, 3);
        Assert.Equal([0, 0, 0], Committed);
        await Time.RunAsync(consumer.CloseAsync(Bound));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task With_assigned_partitions_or_a_chosen_end_nothing_is_committed_before_the_application_commits(bool assigns)
    {
        var consumer = await StartAsync(assigns ? Unset() : Unset() with { AutoOffsetReset = AutoOffsetReset.Latest }, assigns);
        WriteToAll("new");
        await ReadAsync(consumer, 3);
        Assert.Equal(0, Cluster.Count(ApiKey.OffsetCommit));

        await Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [All[1]] = new(3) }, Token));

        Assert.Equal([2, 3, 2], Committed);
        await Time.RunAsync(consumer.CloseAsync(Bound));
    }

    private FakeReply Refuse(ErrorCode error, string topic = "t") => FakeReply.Answer(new OffsetCommitResponse
    {
        Topics = [new() { Name = topic, TopicId = Cluster.FindTopic(topic)!.Id, Partitions = [new() { ErrorCode = error }] }],
    });

    private ConsumerOptions Unset() => Options("g") with { AutoOffsetReset = new ConsumerOptions().AutoOffsetReset, MetadataMaxAgeMs = 1000 };

    private void WriteToAll(string value) => Array.ForEach(All, id => Write(Cluster.Partition(Topic, id.Partition), value));

    /// <summary>Unless it expects records, the consumer has found its positions when this returns.</summary>
    private async Task<KafkaConsumer<string?, string?>> StartAsync(ConsumerOptions options, bool assigns = false, bool expectsRecords = false)
    {
        var consumer = new KafkaConsumer<string?, string?>(options);
        if (assigns)
        {
            consumer.Assign(All);
        }
        else
        {
            consumer.Subscribe([Topic]);
        }

        await PollUntilAsync(
            consumer, () => expectsRecords || (consumer.Assignment.Count > 0 && All.All(id => consumer.CurrentLag(id) is not null)));
        return consumer;
    }

    private sealed class Seeker(KafkaConsumer<string?, string?> consumer) : IConsumerRebalanceListener
    {
        public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions)
        {
            foreach (TopicPartition partition in partitions)
            {
                consumer.Seek(partition, 0);
            }

            return Task.CompletedTask;
        }
    }
}
