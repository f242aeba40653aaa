using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Mocks;

namespace Barnabas.Testing.Tests.Mocks;

public sealed class MockProducerTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sends_succeed_at_once_and_are_kept()
    {
        await using var producer = new MockProducer<string, string> { Partitioner = static record => record.Key.Length };
        Assert.Equal("a-1@0", (await producer.SendAsync(new("a", "k", "1"), Token)).ToString());
        Assert.Equal("a-1@1", (await producer.SendAsync(new("a", "k", "2"), Token)).ToString());
        Assert.Equal("a-7@0", (await producer.SendAsync(new("a", 7, null, "k", "3"), Token)).ToString());
        Assert.Equal(["1", "2", "3"], producer.History.Select(static record => record.Value));
    }

    [Fact]
    public async Task Sends_end_as_the_test_says()
    {
        await using var producer = new MockProducer<string, string>(autoComplete: false);
        Task<RecordMetadata>[] sends = [.. Enumerable.Range(0, 4).Select(i => producer.SendAsync(new("a", "k", $"{i}"), Token))];
        Assert.Equal(4, producer.PendingCount);
        Assert.True(producer.ErrorNext(new(ErrorCode.NotEnoughReplicas)));
        Assert.True(producer.CompleteNext());
        Assert.Equal(ErrorCode.NotEnoughReplicas, (await Assert.ThrowsAsync<KafkaException>(() => sends[0])).Code);
        Assert.Equal(0, (await sends[1]).Offset);
        Assert.False(sends[2].IsCompleted);

        await producer.FlushAsync(Token);

        Assert.Equal([1, 2], (await Task.WhenAll(sends[2], sends[3])).Select(static metadata => metadata.Offset));
        Assert.False(producer.CompleteNext());
    }

    [Fact]
    public async Task A_failure_without_a_callback_is_thrown_by_the_next_flush_or_the_closing()
    {
        var producer = new MockProducer<string, string>(autoComplete: false);
        var refusal = new KafkaException(ErrorCode.MessageTooLarge);

        producer.Send(new("a", "k", "1"));
        producer.ErrorNext(refusal);
        Assert.Same(refusal, await Assert.ThrowsAsync<KafkaException>(() => producer.FlushAsync(Token)));
        await producer.FlushAsync(Token);

        producer.Send(new("a", "k", "2"));
        producer.ErrorNext(refusal);
        Assert.Same(refusal, await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task What_a_transaction_has_sent_counts_when_it_commits()
    {
        await using var producer = new MockProducer<string, string>();
        await producer.InitTransactionsAsync(Token);
        await using (producer.BeginTransaction())
        {
            producer.Send(new("a", "k", "aborted"));
        }

        await using (var transaction = producer.BeginTransaction())
        {
            producer.Send(new("a", "k", "committed"));
            await transaction.SendOffsetsAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new("in", 0)] = new(7) }, new("group"), Token);
            Assert.Empty(producer.Committed);
            await transaction.CommitAsync(Token);
        }

        Assert.Equal("committed", Assert.Single(producer.Committed).Value);
        Assert.Equal(7, producer.CommittedOffsets[new("in", 0)].Offset);
        await Assert.ThrowsAsync<InvalidOperationException>(() => producer.CommitTransactionAsync(Token));
    }

    [Fact]
    public async Task A_scope_aborts_only_its_own_transaction()
    {
        await using var producer = new MockProducer<string, string>();
        await using (producer.BeginTransaction())
        {
            await producer.CommitTransactionAsync(Token);
        }

        await using (producer.BeginTransaction())
        {
            await producer.AbortTransactionAsync(Token);
            producer.BeginTransaction();
            producer.Send(new("a", "k", "next"));
        }

        await producer.CommitTransactionAsync(Token);
        Assert.Equal("next", Assert.Single(producer.Committed).Value);
    }

    [Fact]
    public async Task An_old_scope_can_commit_the_next_transaction()
    {
        await using var producer = new MockProducer<string, string>(autoComplete: false);
        var old = producer.BeginTransaction();
        await old.CommitAsync(Token);
        producer.BeginTransaction();
        producer.Send(new("a", "k", "next"));

        await old.CommitAsync(Token);

        Assert.Equal("next", Assert.Single(producer.Committed).Value);
    }

    [Fact]
    public async Task Refused_and_closed_producers_take_nothing()
    {
        var producer = new MockProducer<string, string> { SendException = new KafkaTimeoutException("no room") };
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.SendAsync(new("a", "k", "1"), Token));
        producer.SendException = null;
        await producer.DisposeAsync();
        Assert.Throws<KafkaException>(() => producer.Send(new("a", "k", "1")));
        Assert.Empty(producer.History);
        Assert.True(producer.IsClosed);
    }
}
