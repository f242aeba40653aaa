using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>A transactional producer against a scripted coordinator, on a manual clock.</summary>
public sealed class ScriptedTransactionTests : IAsyncLifetime
{
    private static readonly Dictionary<TopicPartition, OffsetAndMetadata> Offsets = new() { [new("t", 0)] = new(7) };

    private readonly ManualTime _time = new();
    private readonly FakeCluster _cluster;

    public ScriptedTransactionTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
        _cluster.On(ApiKey.EndTxn, Ended(ErrorCode.None));
    }

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Commit_waits_for_offsets_that_the_caller_stopped_waiting_for()
    {
        await using var producer = await BeginAsync();
        for (int i = 0; i < 10; i++)
        {
            _cluster.Next(ApiKey.TxnOffsetCommit, Stored(ErrorCode.CoordinatorLoadInProgress));
        }

        _cluster.Next(ApiKey.TxnOffsetCommit, Stored(ErrorCode.IllegalGeneration));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => producer.SendOffsetsToTransactionAsync(Offsets, new("g"), new(canceled: true)));

        var failure = await Assert.ThrowsAsync<TransactionException>(() => _time.RunAsync(producer.CommitTransactionAsync()));

        Assert.Equal(ErrorCode.IllegalGeneration, failure.Code);
        Assert.Equal(0, _cluster.Count(ApiKey.EndTxn));
        await _time.RunAsync(producer.AbortTransactionAsync());
    }

    [Theory]
    [InlineData(ErrorCode.ConcurrentTransactions)]
    [InlineData(ErrorCode.UnknownTopicOrPartition)]
    [InlineData(ErrorCode.TopicAuthorizationFailed)]
    public async Task Abort_before_any_partition_was_added_leaves_the_producer_usable(ErrorCode refusal)
    {
        _cluster.Features["transaction.version"] = 1;
        _cluster.On(ApiKey.AddPartitionsToTxn, Added(refusal));
        _cluster.Next(ApiKey.EndTxn, Ended(ErrorCode.InvalidTxnState));
        await using var producer = await BeginAsync();
        Task discarded = producer.SendAsync(new("t", "k", "1"));
        await _time.RunAsync(_cluster.AskedAsync(ApiKey.AddPartitionsToTxn));

        await _time.RunAsync(producer.AbortTransactionAsync());

        await Assert.ThrowsAnyAsync<KafkaException>(() => discarded);
        _cluster.On<AddPartitionsToTxnRequest>(static request => Added(request.V3AndBelowProducerEpoch == 0 ? ErrorCode.ProducerFenced : ErrorCode.None));
        _time.Advance(TimeSpan.FromSeconds(2));
        producer.BeginTransaction();
        Assert.Equal(0, (await _time.RunAsync(producer.SendAsync(new("t", "k", "2")))).Offset);
        await _time.RunAsync(producer.CommitTransactionAsync());
    }

    [Fact]
    public async Task Close_waits_for_a_commit_in_progress()
    {
        var producer = await BeginAsync();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        for (int i = 0; i < 10; i++)
        {
            _cluster.Next(ApiKey.EndTxn, Ended(ErrorCode.ConcurrentTransactions));
        }

        Task commit = producer.CommitTransactionAsync();
        await _time.RunAsync(producer.DisposeAsync().AsTask());

        Assert.Equal(11, _cluster.Count(ApiKey.EndTxn));
        await commit;
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut)]
    [InlineData(ErrorCode.CoordinatorLoadInProgress)]
    public async Task Init_is_retried_after_a_temporary_error(ErrorCode error)
    {
        _cluster.Next(ApiKey.InitProducerId, FakeReply.Answer(new InitProducerIdResponse { ErrorCode = error }));
        await using var producer = Producer();

        await _time.RunAsync(producer.InitTransactionsAsync());

        Assert.Equal(2, _cluster.Count(ApiKey.InitProducerId));
    }

    [Fact]
    public async Task Init_that_timed_out_is_joined_by_the_next_call()
    {
        TaskCompletionSource answered = new();
        _cluster.Next(ApiKey.InitProducerId, FakeReply.When(answered.Task));
        await using var producer = Producer(maxBlockMs: 10_000);
        Task first = producer.InitTransactionsAsync();
        await _time.RunAsync(_cluster.AskedAsync(ApiKey.InitProducerId));
        _time.AdvanceMs(10_000);
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => first);
        answered.SetResult();

        await _time.RunAsync(producer.InitTransactionsAsync());

        Assert.Equal(1, _cluster.Count(ApiKey.InitProducerId));
    }

    private static FakeReply Ended(ErrorCode error) => FakeReply.Answer(new EndTxnResponse { ErrorCode = error });

    private static FakeReply Stored(ErrorCode error) =>
        FakeReply.Answer(new TxnOffsetCommitResponse { Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = error }] }] });

    private static FakeReply Added(ErrorCode error) => FakeReply.Answer(
        new AddPartitionsToTxnResponse { ResultsByTopicV3AndBelow = [new() { Name = "t", ResultsByPartition = [new() { PartitionErrorCode = error }] }] });

    private async Task<KafkaProducer<string, string>> BeginAsync()
    {
        var producer = Producer();
        await _time.RunAsync(producer.InitTransactionsAsync());
        producer.BeginTransaction();
        return producer;
    }

    private KafkaProducer<string, string> Producer(int maxBlockMs = int.MaxValue) => new(new()
    {
        BootstrapServers = _cluster.BootstrapServers,
        Dialer = _cluster.Dialer,
        Time = _time,
        TransactionalId = "id",
        LingerMs = 0,
        MaxBlockMs = maxBlockMs,
        DeliveryTimeoutMs = int.MaxValue,
    });
}
