using Barnabas.Client.Consuming;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Stored offsets over time and under faults. The rules that the mock shares are tested in Barnabas.Testing.Tests.</summary>
public sealed class StoredOffsetTests : ScriptedConsumers
{
    private const int Hour = 3600_000;

    private readonly LogLines _errors = new() { Lowest = LogLevel.Error };

    private long? Committed => Cluster.Group("g").Offsets.TryGetValue(("t", 0), out FakeOffset? offset) ? offset.Offset : null;

    [Fact]
    public async Task Periodic_commit_covers_what_is_stored_and_makes_up_for_one_that_has_failed()
    {
        Write(Partition, "a", "b", "c");
        await using var consumer = Storing(static options => options with { AutoCommitIntervalMs = 100 });
        consumer.Assign([T0]);
        var records = await PollAsync(consumer, LongPoll);
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.Answer(new OffsetCommitResponse
        {
            Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = ErrorCode.GroupAuthorizationFailed }] }],
        }));

        Assert.True(consumer.StoreOffset(records[0]));

        await PollUntilAsync(consumer, () => Committed is not null);
        Assert.Equal(1, Committed);
        Assert.True(Cluster.Count(ApiKey.OffsetCommit) >= 2);
    }

    [Fact]
    public async Task Offset_may_be_stored_while_a_poll_waits()
    {
        Write(Partition, "a");
        await using var consumer = Storing();
        consumer.Assign([T0]);
        var records = await PollAsync(consumer, LongPoll);
        Task poll = consumer.PollAsync(LongPoll, TestContext.Current.CancellationToken).AsTask();

        Assert.True(consumer.StoreOffset(records[0]));

        await Time.RunAsync(consumer.DisposeAsync().AsTask());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => poll);
        Assert.Equal(1, Committed);
    }

    [Fact]
    public async Task Offset_beyond_a_truncation_is_forgotten()
    {
        Write(Partition, "a", "b", "c");
        await using var consumer = Storing();
        consumer.Assign([T0]);
        var records = await PollAsync(consumer, LongPoll);
        Assert.True(consumer.StoreOffset(records[2]));

        Partition.TruncateTo(1);
        Partition.MoveTo(2);
        Write(Partition, "x", "y", "z");

        Assert.Equal(["x", "y", "z"], await ReadAsync(consumer, 3));
        await Time.RunAsync(consumer.DisposeAsync().AsTask());
        Assert.Null(Committed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Record_of_a_deleted_topic_is_not_stored_for_the_new_one(bool isAssignedAgain)
    {
        Write(Partition, "old");
        await using var consumer = Storing(static options => options with { EnableAutoCommit = false, MetadataMaxAgeMs = 1000 });
        consumer.Assign([T0]);
        var old = await NextAsync();
        if (isAssignedAgain)
        {
            consumer.Assign([]);
        }

        Cluster.RemoveTopic("t");
        Cluster.AddTopic("t");
        Write(Partition, "new");
        consumer.Assign([T0]);
        var current = await NextAsync();

        Assert.Equal(("new", old.Offset), (current.Value, current.Offset));
        Assert.False(consumer.StoreOffset(old));
        Assert.True(consumer.StoreOffset(current));

        // The test's time can run ahead of a busy machine, so a poll may end empty.
        async Task<ConsumerRecord<string?, string?>> NextAsync()
        {
            long started = TimeProvider.System.GetTimestamp();
            while (true)
            {
                Assert.True(TimeProvider.System.GetElapsedTime(started) < Bound, "There is no record after a minute of real time.");
                if (await PollAsync(consumer, LongPoll) is [var record])
                {
                    return record;
                }
            }
        }
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Offset_of_a_lost_partition_is_not_committed_after_it_has_come_back(GroupProtocol protocol)
    {
        Write(Partition, "a", "b");
        var log = new RebalanceLog();
        await using var consumer = Storing(options => options with { GroupProtocol = protocol, MaxPollIntervalMs = 20_000 });
        consumer.Subscribe(["t"], log);
        var records = await PollAsync(consumer, LongPoll);
        Assert.True(consumer.StoreOffset(records[0]));

        await Time.RunAsync(Task.Delay(TimeSpan.FromSeconds(21), Time, TestContext.Current.CancellationToken), TimeSpan.FromSeconds(21));

        Assert.Equal(["a", "b"], await ReadAsync(consumer, 2));
        Assert.Equal(["assigned t-0", "lost t-0", "assigned t-0"], log.Told);
        await Time.RunAsync(consumer.DisposeAsync().AsTask());
        Assert.Null(Committed);
    }

    [Fact]
    public async Task Without_automatic_commits_only_the_application_commits_what_it_has_stored()
    {
        Write(Partition, "a", "b", "c");
        await using var consumer = Storing(static options => options with { EnableAutoCommit = false });
        consumer.Assign([T0]);
        var records = await PollAsync(consumer, LongPoll);

        consumer.StoreOffset(records[0]);
        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
        consumer.StoreOffset(records[1]);
        await Time.RunAsync(consumer.DisposeAsync().AsTask());

        Assert.Equal(1, Committed);
    }

    [Fact]
    public async Task Storing_needs_a_group()
    {
        await using var consumer = Reader(static options => options with { EnableAutoOffsetStore = false });

        Assert.Contains("group.id", Assert.Throws<InvalidOperationException>(() => consumer.StoreOffset(T0, new OffsetAndMetadata(1))).Message);
    }

    [Theory]
    [InlineData("commit")]
    [InlineData("background")]
    [InlineData("intervals")]
    [InlineData("close")]
    public async Task Program_that_never_stores_is_told_once_when_a_commit_is_due(string occasion)
    {
        Write(Partition, "a");
        await using var consumer = Storing(options => options with { AutoCommitIntervalMs = Hour, Logging = _errors });
        consumer.Assign([T0]);
        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
        await ReadAsync(consumer, 1);
        Time.AdvanceMs(Hour);
        await PollAsync(consumer, TimeSpan.Zero);
        Assert.DoesNotContain("StoreOffset", $"{_errors}");

        switch (occasion)
        {
            case "commit":
                await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
                break;
            case "background":
                consumer.CommitInBackground();
                break;
            case "intervals":
                Time.AdvanceMs(4 * Hour);
                await PollAsync(consumer, TimeSpan.Zero);
                break;
            default:
                await Time.RunAsync(consumer.DisposeAsync().AsTask());
                break;
        }

        Assert.Contains("enable.auto.offset.store", $"{_errors}");
        await Time.RunAsync(consumer.DisposeAsync().AsTask());
        Assert.Single(_errors.Texts, static text => text.Contains("StoreOffset has never been called"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Program_that_stores_or_commits_its_own_offsets_gets_no_error(bool stores)
    {
        Write(Partition, "a");
        await using var consumer = Storing(options => options with { Logging = _errors });
        consumer.Assign([T0]);
        var records = await PollAsync(consumer, LongPoll);

        if (stores)
        {
            consumer.StoreOffset(records[0]);
        }
        else
        {
            consumer.CommitInBackground(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new OffsetAndMetadata(1) });
        }

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)));
        Assert.Equal(1, Committed);
        Assert.DoesNotContain("StoreOffset", $"{_errors}");
    }

    private KafkaConsumer<string?, string?> Storing(Func<ConsumerOptions, ConsumerOptions>? change = null)
    {
        ConsumerOptions options = Options("g") with { EnableAutoCommit = true, EnableAutoOffsetStore = false, AutoCommitIntervalMs = int.MaxValue };
        return new(change is null ? options : change(options));
    }
}
