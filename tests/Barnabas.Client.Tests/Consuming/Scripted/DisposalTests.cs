using Barnabas.Client.Consuming;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>What a consumer commits at its end, after two polls of two records each.</summary>
public sealed class DisposalTests : ScriptedConsumers
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("nothing", 2)]
    [InlineData("poll", 4)]
    [InlineData("commit", 4)]
    [InlineData("commit a part", 3)]
    [InlineData("close", 4)]
    [InlineData("unsubscribe", 4)]
    [InlineData("seek back", 1)]
    public async Task Disposal_commits_the_last_poll_only_after_a_call_that_finishes_it(string call, long committed)
    {
        var consumer = await AfterTwoPollsAsync(isAutomatic: true, commitsOnRevocation: false);

        if (call == "seek back")
        {
            consumer.Seek(T0, 1);
        }

        await Time.RunAsync(call switch
        {
            "poll" => consumer.PollAsync(ShortPoll, Token).AsTask(),
            "commit" => consumer.CommitAsync(Token),
            "commit a part" => consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(3) }, Token),
            "close" => consumer.CloseAsync(Bound),
            "unsubscribe" => consumer.UnsubscribeAsync(Token),
            _ => Task.CompletedTask,
        });

        Assert.Equal(committed, await CommittedAfterDisposalAsync(consumer));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_listener_that_commits_at_the_disposal_leaves_the_last_poll_out_too(bool isAutomatic) =>
        Assert.Equal(2, await CommittedAfterDisposalAsync(await AfterTwoPollsAsync(isAutomatic, commitsOnRevocation: true)));

    private async Task<KafkaConsumer<string?, string?>> AfterTwoPollsAsync(bool isAutomatic, bool commitsOnRevocation)
    {
        Write(Partition, "a", "b", "c", "d");
        var consumer = Consumer("g", options => options with { EnableAutoCommit = isAutomatic, MaxPollRecords = 2 });
        consumer.Subscribe([T0.Topic], commitsOnRevocation ? new Committer(consumer) : null);
        Assert.Equal(["a", "b"], await ReadAsync(consumer, 2));
        Assert.Equal(["c", "d"], await ReadAsync(consumer, 2));
        return consumer;
    }

    private async Task<long> CommittedAfterDisposalAsync(KafkaConsumer<string?, string?> consumer)
    {
        await Time.RunAsync(consumer.DisposeAsync().AsTask());
        await using var other = Consumer("g");
        return (await Time.RunAsync(other.CommittedAsync([T0], Token)))[T0].Offset;
    }

    private sealed class Committer(KafkaConsumer<string?, string?> consumer) : IConsumerRebalanceListener
    {
        public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions) => consumer.CommitAsync(Token);
    }
}
