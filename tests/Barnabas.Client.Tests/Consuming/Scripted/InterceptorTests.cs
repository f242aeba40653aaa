using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary><c>interceptor.classes</c>, and the offsets that come with what a poll gives.</summary>
public sealed class InterceptorTests : ScriptedConsumers
{
    private readonly List<string> _seen = [];

    [Fact]
    public async Task Each_interceptor_gets_what_the_one_before_gave()
    {
        Write(Partition, "a", "b", "c");
        await using var consumer = Reader(options => options with { Interceptors = [new Marking("1", _seen) { Drops = "b" }, new Marking("2", _seen)] });

        Assert.Equal(["a", "c"], await ReadAsync(consumer, 2));

        // One batch comes with each poll or several: what both saw is the same but for what the first took out.
        Assert.Equal("abc", Seen("1 consumed "));
        Assert.Equal("ac", Seen("2 consumed "));
        Assert.Equal(3, await consumer.PositionAsync(T0, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task What_an_interceptor_throws_is_logged_and_the_others_go_on()
    {
        Write(Partition, "a");
        var log = new LogLines();
        await using var consumer = Consumer("g", options => options with { Interceptors = [new Marking("1", _seen), new Failing(), new Marking("2", _seen)], Logging = log });
        consumer.Assign([T0]);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));

        Assert.Equal(["1 consumed a", "2 consumed a", "1 committed 1", "2 committed 1"], _seen);
        Assert.Equal(2, log.Texts.Count(static line => line.Contains(nameof(Failing), StringComparison.Ordinal) && line.StartsWith("Interceptor", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Poll_that_gives_nothing_is_not_intercepted()
    {
        await using var consumer = Reader(options => options with { Interceptors = [new Marking("1", _seen)] });

        Assert.Empty(await PollAsync(consumer, ShortPoll));

        Assert.Empty(_seen);
    }

    [Fact]
    public async Task Commits_that_succeed_are_seen_in_their_order_before_their_callbacks_and_others_are_not()
    {
        await using var consumer = Consumer("g", options => options with { Interceptors = [new Marking("1", _seen)] });
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.Default);
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.Change<OffsetCommitResponse>(static response => response.Topics[0].Partitions[0].ErrorCode = ErrorCode.GroupAuthorizationFailed));
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = [];
        for (int i = 1; i <= 2; i++)
        {
            // The application's own map goes on changing.
            offsets[T0] = new(i);
            consumer.CommitInBackground(offsets, (committed, error) => _seen.Add($"callback {committed[T0].Offset} {error?.Code}"));
        }

        offsets[T0] = new(3);

        await Time.RunAsync(consumer.CommitAsync(offsets, TestContext.Current.CancellationToken));

        Assert.Equal(["1 committed 1", "callback 1 ", "callback 2 GroupAuthorizationFailed", "1 committed 3"], _seen);
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.Change<OffsetCommitResponse>(static response => response.Topics[0].Partitions[0].ErrorCode = ErrorCode.GroupAuthorizationFailed));
        await Assert.ThrowsAsync<KafkaException>(() => Time.RunAsync(consumer.CommitAsync(offsets, TestContext.Current.CancellationToken)));
        await Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata>(), TestContext.Current.CancellationToken));
        Assert.Equal(4, _seen.Count);
    }

    [Fact]
    public async Task Automatic_commit_at_the_end_is_seen()
    {
        Write(Partition, "a", "b");
        var consumer = Consumer(
            "g", options => options with { Interceptors = [new Marking("1", _seen)], EnableAutoCommit = true, AutoCommitIntervalMs = int.MaxValue });
        consumer.Assign([T0]);
        await ReadAsync(consumer, 2);
        _seen.Clear();

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)), TimeSpan.FromMilliseconds(200));

        Assert.Equal(["1 committed 2"], _seen);
    }

    [Fact]
    public async Task Callback_of_a_commit_may_use_the_consumer()
    {
        await using var consumer = Consumer("g");
        consumer.Assign([T0]);
        consumer.Seek(T0, 0);
        long? position = null;
        consumer.CommitInBackground(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(1) }, (_, _) =>
        {
            consumer.Seek(T0, 0);
            position = consumer.PositionAsync(T0).AsTask().GetAwaiter().GetResult();
        });

        await PollUntilAsync(consumer, () => position is not null);

        Assert.Equal(0, position);
    }

    [Fact]
    public void Interceptor_of_other_types_is_refused()
    {
        var error = Assert.Throws<ClientConfigurationException>(() => new KafkaConsumer<int, int>(Options() with { Interceptors = [new Failing()] }));

        Assert.Contains("interceptor.classes", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Next_offsets_are_behind_what_is_no_record_of_the_application()
    {
        Write(Partition, "a", "b", "compacted away");
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { LastOffset = 2, PartitionLeaderEpoch = 0 });
        batch.Append(1000, null, "a"u8.ToArray());
        batch.Append(1000, null, "b"u8.ToArray());
        byte[] compacted = batch.ToArray();
        Cluster.Next(ApiKey.Fetch, FakeReply.Change<FetchResponse>(response => response.Responses[0].Partitions[0].Records = new(compacted)));
        await using var consumer = Reader();

        var read = await PollAsync(consumer, LongPoll);

        Assert.Equal(["a", "b"], read.Select(static record => record.Value));
        Assert.Equal(new(3, "", 0), read.NextOffsets[T0]);
        Assert.Equal(3, await consumer.PositionAsync(T0, TestContext.Current.CancellationToken));
        Assert.Equal(new(2, "", 0), new ConsumerRecords<string?, string?>(read).NextOffsets[T0]);
    }

    [Fact]
    public async Task Next_offsets_of_a_poll_that_gives_a_part_are_behind_that_part()
    {
        using (var batch = new RecordBatchBuilder(new RecordBatchOptions()))
        {
            for (int i = 0; i < 5; i++)
            {
                batch.Append(1000, null, Encoding.UTF8.GetBytes($"{i}"));
            }

            Assert.Equal(ErrorCode.None, Partition.Append(batch.ToArray()).Error);
        }

        await using var consumer = Reader(static options => options with { MaxPollRecords = 2 });

        Assert.Equal(2, (await PollAsync(consumer, LongPoll)).NextOffsets[T0].Offset);
        Assert.Equal(4, (await PollAsync(consumer, LongPoll)).NextOffsets[T0].Offset);
        Assert.Equal(5, (await PollAsync(consumer, LongPoll)).NextOffsets[T0].Offset);
        Assert.Empty(ConsumerRecords<string, string>.Empty.NextOffsets);
    }

    private string Seen(string what) => string.Concat(_seen.Where(line => line.StartsWith(what, StringComparison.Ordinal)).Select(line => line[what.Length..]));

    private sealed class Marking(string name, List<string> seen) : IConsumerInterceptor<string?, string?>
    {
        public string? Drops { get; init; }

        public ConsumerRecords<string?, string?> OnConsume(ConsumerRecords<string?, string?> records)
        {
            seen.Add($"{name} consumed {string.Concat(records.Select(static record => record.Value))}");
            return Drops is null ? records : new(records.Where(record => record.Value != Drops), records.NextOffsets);
        }

        public void OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) => seen.Add($"{name} committed {offsets[T0].Offset}");
    }

    private sealed class Failing : IConsumerInterceptor<string?, string?>
    {
        public ConsumerRecords<string?, string?> OnConsume(ConsumerRecords<string?, string?> records) => throw new NotImplementedException();

        public void OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) => throw new NotImplementedException();
    }
}
