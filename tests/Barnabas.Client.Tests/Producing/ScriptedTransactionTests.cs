using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>A transactional producer against a scripted coordinator, on a manual clock.</summary>
[Collection<OnManualClock>]
public sealed class ScriptedTransactionTests : IAsyncLifetime
{
    private static readonly Dictionary<TopicPartition, OffsetAndMetadata> Offsets = new() { [new("t", 0)] = new(7) };

    private readonly ManualTime _time = new() { RunsAlone = true };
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

    [Theory]
    [InlineData(ErrorCode.TransactionAbortable)]
    [InlineData(ErrorCode.UnknownServerError)]
    [InlineData(ErrorCode.InvalidProducerIdMapping)]
    [InlineData(ErrorCode.InvalidProducerEpoch)]
    public async Task Abort_that_the_coordinator_refuses_is_fatal(ErrorCode refusal)
    {
        await using var producer = await BeginAsync();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.On(ApiKey.EndTxn, Ended(refusal));

        var failure = await Assert.ThrowsAsync<TransactionException>(() => _time.RunAsync(producer.AbortTransactionAsync()));

        Assert.Equal((refusal, true), (failure.Code, failure.IsFatal));
        Assert.True(Assert.Throws<TransactionException>(producer.BeginTransaction).IsFatal);
        await _time.RunAsync(producer.CloseAsync(Timeout.InfiniteTimeSpan));
        Assert.Equal(1, _cluster.Count(ApiKey.EndTxn));
    }

    [Theory]
    [InlineData(ApiKey.InitProducerId)]
    [InlineData(ApiKey.AddPartitionsToTxn)]
    [InlineData(ApiKey.AddOffsetsToTxn)]
    [InlineData(ApiKey.EndTxn)]
    public async Task Close_with_a_timeout_ends_though_a_transactional_request_gets_no_response_and_fails_its_caller(ApiKey silent)
    {
        _cluster.Features["transaction.version"] = 1;
        _cluster.On(ApiKey.AddPartitionsToTxn, Added(ErrorCode.None));
        _cluster.On(silent, FakeReply.Never);
        var producer = Producer();
        Task work = WorkAsync();
        await _time.RunAsync(_cluster.AskedAsync(silent));

        await _time.RunAsync(producer.CloseAsync(TimeSpan.FromSeconds(1)));

        await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(work));

        async Task WorkAsync()
        {
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.SendAsync(new("t", "k", "1"));
            await (silent == ApiKey.AddOffsetsToTxn ? producer.SendOffsetsToTransactionAsync(Offsets, new("g")) : producer.CommitTransactionAsync());
        }
    }

    [Fact]
    public async Task Close_without_a_timeout_aborts_a_transaction_whose_partition_is_still_being_added()
    {
        _cluster.Features["transaction.version"] = 1;
        TaskCompletionSource added = new();
        _cluster.On(ApiKey.AddPartitionsToTxn, FakeReply.When(added.Task, Added(ErrorCode.None)));
        var producer = await BeginAsync();
        Task send = producer.SendAsync(new("t", "k", "1"));
        await _time.RunAsync(_cluster.AskedAsync(ApiKey.AddPartitionsToTxn));

        Task closing = producer.DisposeAsync().AsTask();
        await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(send));
        added.SetResult();

        await _time.RunAsync(closing);
        Assert.False(Assert.Single(_cluster.Received<EndTxnRequest>()).Committed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Commit_or_abort_that_timed_out_is_joined_by_the_next_call(bool commit)
    {
        await using var producer = await BeginAsync(maxBlockMs: 600_000);
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.On(ApiKey.EndTxn, Ended(ErrorCode.CoordinatorLoadInProgress));
        Task first = EndAsync();
        await _time.RunAsync(_cluster.AskedAsync(ApiKey.EndTxn));

        _time.AdvanceMs(600_000);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => first);
        _cluster.On(ApiKey.EndTxn, Ended(ErrorCode.None));
        await _time.RunAsync(EndAsync());
        Assert.All(_cluster.Received<EndTxnRequest>(), request => Assert.Equal(commit, request.Committed));

        Task EndAsync() => commit ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync();
    }

    [Fact]
    public async Task Sending_offsets_times_out_after_max_block_ms()
    {
        await using var producer = await BeginAsync(maxBlockMs: 600_000);
        _cluster.On(ApiKey.TxnOffsetCommit, Stored(ErrorCode.CoordinatorLoadInProgress));
        Task sending = producer.SendOffsetsToTransactionAsync(Offsets, new("g"));

        _time.AdvanceMs(600_000);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => sending);
        await _time.RunAsync(producer.AbortTransactionAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Abort_after_lost_sequence_numbers_continues_in_a_new_epoch(short version)
    {
        _cluster.Features["transaction.version"] = version;
        _cluster.On(ApiKey.AddPartitionsToTxn, Added(ErrorCode.None));
        _cluster.On<EndTxnRequest>(request => version == 1 ? new EndTxnResponse() : new() { ProducerId = request.ProducerId, ProducerEpoch = 1 });
        await using var producer = await BeginAsync();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.Produce, FakeReply.Change<ProduceResponse>(
            static response => response.Responses[0].PartitionResponses[0].ErrorCode = ErrorCode.UnknownProducerId));
        Assert.False((await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(producer.SendAsync(new("t", "k", "2"))))).IsFatal);

        await _time.RunAsync(producer.AbortTransactionAsync());

        producer.BeginTransaction();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "3")));
        Assert.Equal((1, 0), LastBatch());
        await _time.RunAsync(producer.CommitTransactionAsync());
    }

    [Fact]
    public async Task Upgrade_of_transaction_version_ends_the_transaction_by_the_old_rules_and_begins_the_next_in_a_new_epoch()
    {
        await using var producer = await BeginAndUpgradeAsync();

        await _time.RunAsync(producer.CommitTransactionAsync());

        Assert.Equal(4, _cluster.Requests.Last(static request => request.Key == ApiKey.EndTxn).Version);
        producer.BeginTransaction();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "2")));
        Assert.Equal((1, 0), LastBatch());
        Assert.Equal(1, _cluster.Count(ApiKey.AddPartitionsToTxn));
        await _time.RunAsync(producer.CommitTransactionAsync());
    }

    [Fact]
    public async Task Commit_succeeds_though_the_epoch_for_the_next_transaction_is_refused()
    {
        await using var producer = await BeginAndUpgradeAsync();
        _cluster.On(ApiKey.InitProducerId, FakeReply.Answer(new InitProducerIdResponse { ErrorCode = ErrorCode.UnknownServerError }));

        await _time.RunAsync(producer.CommitTransactionAsync());

        Assert.True(Assert.Throws<TransactionException>(producer.BeginTransaction).IsFatal);
    }

    [Fact]
    public async Task Transaction_works_with_one_broker_and_one_request_in_flight()
    {
        await using var producer = new KafkaProducer<string, string>(Options(60_000) with { MaxInFlightRequestsPerConnection = 1 });

        await _time.RunAsync(producer.InitTransactionsAsync());
        producer.BeginTransaction();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        await _time.RunAsync(producer.CommitTransactionAsync());

        Assert.True(Assert.Single(_cluster.Received<EndTxnRequest>()).Committed);
    }

    private static FakeReply Ended(ErrorCode error) => FakeReply.Answer(new EndTxnResponse { ErrorCode = error });

    private static FakeReply Stored(ErrorCode error) =>
        FakeReply.Answer(new TxnOffsetCommitResponse { Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = error }] }] });

    private static FakeReply Added(ErrorCode error) => FakeReply.Answer(
        new AddPartitionsToTxnResponse { ResultsByTopicV3AndBelow = [new() { Name = "t", ResultsByPartition = [new() { PartitionErrorCode = error }] }] });

    private (int Epoch, int Sequence) LastBatch()
    {
        var batch = new RecordBatchHeader(_cluster.Received<ProduceRequest>()[^1].TopicData[0].PartitionData[0].Records.Memory.Span);
        return (batch.ProducerEpoch, batch.BaseSequence);
    }

    /// <summary>A transaction with one record under transaction.version 1. Its first EndTxn loses the connection, and the next one reports version 2.</summary>
    private async Task<KafkaProducer<string, string>> BeginAndUpgradeAsync()
    {
        _cluster.Features["transaction.version"] = 1;
        _cluster.On(ApiKey.AddPartitionsToTxn, Added(ErrorCode.None));
        var producer = await BeginAsync();
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.Features["transaction.version"] = 2;
        _cluster.Next(ApiKey.EndTxn, FakeReply.Drop);
        return producer;
    }

    private async Task<KafkaProducer<string, string>> BeginAsync(int maxBlockMs = 60_000)
    {
        var producer = Producer(maxBlockMs);
        await _time.RunAsync(producer.InitTransactionsAsync());
        producer.BeginTransaction();
        return producer;
    }

    private KafkaProducer<string, string> Producer(int maxBlockMs = 60_000) => new(Options(maxBlockMs));

    private ProducerOptions Options(int maxBlockMs) => new()
    {
        BootstrapServers = _cluster.BootstrapServers,
        Dialer = _cluster.Dialer,
        Time = _time,
        TransactionalId = "id",
        LingerMs = 0,
        MaxBlockMs = maxBlockMs,
    };
}
