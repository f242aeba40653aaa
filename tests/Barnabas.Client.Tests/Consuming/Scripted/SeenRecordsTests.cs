using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>What is committed automatically, the application has seen; and what was fetched for it, it is given.</summary>
public sealed class SeenRecordsTests : ScriptedConsumers
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private long? Committed => Cluster.Group("g").Offsets.TryGetValue(("t", 0), out FakeOffset? offset) ? offset.Offset : null;

    [Fact]
    public async Task Offset_that_is_committed_before_the_first_poll_is_where_reading_begins()
    {
        Write(Partition, "a", "b", "c", "d");
        await using (var consumer = Committing())
        {
            consumer.Assign([T0]);
            await CommitAsync(consumer, 2);
        }

        Assert.Equal(2, Committed);
        Assert.Equal(0, Cluster.Count(ApiKey.ListOffsets));

        await using var reader = Committing();
        reader.Assign([T0]);
        await CommitAsync(reader, 3);
        Assert.Equal(["d"], await ReadAsync(reader, 1));
    }

    [Fact]
    public async Task Offset_that_the_application_commits_stands_until_it_polls_again()
    {
        Write(Partition, "a", "b", "c", "d");
        var consumer = Committing();
        consumer.Assign([T0]);
        await ReadAsync(consumer, 4);
        await CommitAsync(consumer, 1);
        await consumer.DisposeAsync();
        Assert.Equal(1, Committed);

        consumer = Committing();
        consumer.Assign([T0]);
        await ReadAsync(consumer, 3);
        await CommitAsync(consumer, 2);
        Assert.Empty(await PollAsync(consumer, ShortPoll));
        await consumer.DisposeAsync();
        Assert.Equal(4, Committed);
    }

    [Fact]
    public async Task Place_that_the_application_seeks_is_not_committed_over_its_own_offset()
    {
        Write(Partition, "a", "b", "c");
        await using (var consumer = Committing())
        {
            consumer.Assign([T0]);
            await ReadAsync(consumer, 3);
            consumer.SeekToBeginning([]);
            await CommitAsync(consumer, 2);
        }

        Assert.Equal(2, Committed);
    }

    [Fact]
    public async Task Loop_that_fails_at_a_record_leaves_that_record_uncommitted()
    {
        Write(Partition, "a", "b", "c", "d");
        var consumer = Committing();
        consumer.Assign([T0]);

        await Assert.ThrowsAsync<InvalidDataException>(() => Time.RunAsync(LoopAsync(consumer, static record => record.Offset == 2 ? throw new InvalidDataException() : true)));
        Assert.Equal(3, await consumer.PositionAsync(T0, Cancellation));
        await consumer.DisposeAsync();

        Assert.Equal(2, Committed);
    }

    [Fact]
    public async Task Commit_within_a_loop_covers_the_record_at_hand()
    {
        Write(Partition, "a", "b", "c", "d");
        var consumer = Committing();
        consumer.Assign([T0]);

        await Time.RunAsync(LoopAsync(consumer, static record => record.Offset < 1));
        await Time.RunAsync(consumer.CommitAsync(Cancellation));
        Assert.Equal(2, Committed);
        await consumer.DisposeAsync();

        Assert.Equal(2, Committed);
    }

    [Fact]
    public async Task Poll_after_a_loop_gives_what_the_loop_left()
    {
        Write(Partition, "a", "b", "c", "d");
        await using var consumer = Committing();
        consumer.Assign([T0]);
        await Time.RunAsync(LoopAsync(consumer, static record => record.Offset < 1));

        Assert.Equal(["c", "d"], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task Loop_follows_a_seek_a_pause_and_a_cancelled_token_with_the_next_record()
    {
        Cluster.AddTopic("u");
        Write(Partition, "a", "b", "c", "d");
        using var end = new CancellationTokenSource();
        await using var consumer = Consumer();
        consumer.Assign([T0, new("u", 0)]);
        List<string?> read = [];

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Time.RunAsync(LoopAsync(
            consumer,
            record =>
            {
                read.Add(record.Value);
                switch (read.Count)
                {
                    case 1:
                        consumer.Seek(T0, 2);
                        break;
                    case 2:
                        consumer.Pause([T0]);
                        Write(Cluster.Partition("u", 0), "x", "y");
                        break;
                    case 3:
                        end.Cancel();
                        break;
                }

                return true;
            },
            end.Token)));

        Assert.Equal(["a", "c", "x"], read);
        consumer.Resume([T0]);
        Assert.Equal(["d", "y"], (await ReadAsync(consumer, 2)).Order());
    }

    [Fact]
    public async Task Loop_that_works_long_on_what_was_fetched_stays_in_the_group_and_commits()
    {
        const int Records = 20;
        Write(Partition, [.. Enumerable.Range(0, Records).Select(static i => $"{i}")]);
        var log = new RebalanceLog();
        await using var consumer = Consumer("g", static options => options with { EnableAutoCommit = true, MaxPollIntervalMs = 6000 });
        consumer.Subscribe(["t"], log);

        await Time.RunAsync(LoopAsync(consumer, record =>
        {
            Time.AdvanceMs(500);
            return record.Offset < Records - 1;
        }));

        Assert.Equal(["assigned t-0"], log.Told);
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.OffsetCommit));
    }

    [Fact]
    public async Task Second_loop_on_a_consumer_ends_the_first()
    {
        Write(Partition, "a", "b", "c", "d");
        await using var consumer = Reader();
        await using var first = consumer.ReadAllAsync(Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.True(await Time.RunAsync(first.MoveNextAsync().AsTask()));
        await using (var second = consumer.ReadAllAsync(Cancellation).GetAsyncEnumerator(Cancellation))
        {
            Assert.True(await Time.RunAsync(second.MoveNextAsync().AsTask()));
            Assert.Equal("b", second.Current.Value);

            await Assert.ThrowsAsync<InvalidOperationException>(() => first.MoveNextAsync().AsTask());
        }

        Assert.Equal(["c", "d"], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task Records_that_were_fetched_are_given_though_they_were_deleted_since()
    {
        Write(Partition, "a", "b", "c");
        Cluster.Next(ApiKey.Fetch, FakeReply.Default);
        Cluster.Next(ApiKey.Fetch, Refuse(ErrorCode.OffsetOutOfRange));
        await using var consumer = Reader(static options => options with { MaxPollRecords = 1 });
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Write(Partition, "d", "e");
        Partition.DeleteTo(4);
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.Fetch, 2));

        Assert.Equal(["b", "c", "e"], await ReadAsync(consumer, 3));
    }

    [Fact]
    public async Task Records_that_were_fetched_are_given_though_the_log_was_truncated_since()
    {
        Write(Partition, "a", "b", "c");
        await using var consumer = Reader(static options => options with { MaxPollRecords = 1 });
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Partition.TruncateTo(1);
        Partition.MoveTo(2);
        Write(Partition, "x");
        await PassUntilAsync(() => Cluster.Broker(2).Count(ApiKey.Fetch) > 0);

        Assert.Equal(["b", "c", "x"], await ReadAsync(consumer, 3));
    }

    [Fact]
    public async Task Failure_behind_records_that_were_fetched_comes_after_them()
    {
        Write(Partition, "a", "b", "c");
        Cluster.Next(ApiKey.Fetch, FakeReply.Default);
        Cluster.On(ApiKey.Fetch, Refuse(ErrorCode.CorruptMessage));
        await using var consumer = Reader(static options => options with { MaxPollRecords = 1 });
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.Fetch, 2));

        Assert.Equal(["b", "c"], await ReadAsync(consumer, 2));
        Assert.Equal(3, (await FailAsync<RecordDeserializationException>(consumer)).Offset);
    }

    [Fact]
    public async Task Poll_without_end_waits_for_a_record()
    {
        await using var consumer = Reader();
        var poll = consumer.PollAsync(Timeout.InfiniteTimeSpan, Cancellation).AsTask();
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.Fetch));
        Assert.False(poll.IsCompleted);

        Write(Partition, "a");

        Assert.Single(await Time.RunAsync(poll));
    }

    private static FakeReply Refuse(ErrorCode error) =>
        FakeReply.Change<FetchResponse>(answer => answer.Responses.ForEach(topic => topic.Partitions.ForEach(partition => partition.ErrorCode = error)));

    /// <summary>Until the handler says that it was the last one.</summary>
    private static async Task LoopAsync(KafkaConsumer<string?, string?> consumer, Func<ConsumerRecord<string?, string?>, bool> handle, CancellationToken? cancellation = null)
    {
        await foreach (var record in consumer.ReadAllAsync(cancellation ?? Cancellation))
        {
            if (!handle(record))
            {
                return;
            }
        }
    }

    private KafkaConsumer<string?, string?> Committing() => Consumer("g", static options => options with { EnableAutoCommit = true });

    private Task CommitAsync(KafkaConsumer<string?, string?> consumer, long offset) =>
        Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(offset) }, Cancellation));
}
