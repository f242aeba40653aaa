using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>Transactions whose sends or commits are cancelled, aborted or timed out.</summary>
[Collection<OnManualClock>]
public sealed class InterruptedTransactionTests : IAsyncLifetime
{
    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;
    private readonly KafkaProducer<string, string> _producer;
    private readonly List<bool> _committed = [];

    public InterruptedTransactionTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
        _cluster.On<EndTxnRequest>(request =>
        {
            _committed.Add(request.Committed);
            return Ended(ErrorCode.None);
        });
        _producer = new(new()
        {
            BootstrapServers = _cluster.BootstrapServers,
            Dialer = _cluster.Dialer,
            Time = _time,
            TransactionalId = "id",
            LingerMs = 0,
        });
    }

    public async ValueTask InitializeAsync() => await _time.RunAsync(_producer.InitTransactionsAsync());

    public async ValueTask DisposeAsync()
    {
        await _time.RunAsync(_producer.DisposeAsync().AsTask());
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cancelled_send_fails_the_commit(bool isCancelledBefore)
    {
        var transaction = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "alice", "-42")));
        using CancellationTokenSource request = new();
        Task credit = _producer.SendAsync(new("t", 7, null, "bob", "+42"), isCancelledBefore ? new(canceled: true) : request.Token);
        await request.CancelAsync();

        var failure = await Assert.ThrowsAsync<TransactionException>(() => _time.RunAsync(transaction.CommitAsync()));

        Assert.False(failure.IsFatal);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => credit);
        await _time.RunAsync(transaction.DisposeAsync().AsTask());
        Assert.Equal([false], _committed);
    }

    [Fact]
    public async Task Send_that_still_waits_for_metadata_at_the_abort_is_not_part_of_the_next_transaction()
    {
        _producer.BeginTransaction();
        Task aborted = _producer.SendAsync(new("late", "k", "aborted"));
        await _time.RunAsync(_producer.AbortTransactionAsync());

        var transaction = _producer.BeginTransaction();
        _cluster.AddTopic("late");

        Assert.Equal(0, (await _time.RunAsync(_producer.SendAsync(new("late", "k", "committed")))).Offset);
        Assert.Equal(ErrorCode.TransactionAbortable, (await Assert.ThrowsAsync<KafkaException>(() => aborted)).Code);
        await _time.RunAsync(transaction.CommitAsync());
    }

    [Fact]
    public async Task Token_that_is_cancelled_already_starts_no_commit()
    {
        var transaction = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => transaction.CommitAsync(new(canceled: true)));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _producer.CommitTransactionAsync(new(canceled: true)));
        await _time.RunAsync(transaction.DisposeAsync().AsTask());

        Assert.Equal([false], _committed);
    }

    [Theory]
    [InlineData(ErrorCode.None)]
    [InlineData(ErrorCode.TransactionAbortable)]
    public async Task Scope_of_a_cancelled_commit_waits_for_the_outcome_and_leaves_the_producer_ready(ErrorCode outcome)
    {
        var transaction = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.EndTxn, Ended(ErrorCode.ConcurrentTransactions));
        _cluster.Next(ApiKey.EndTxn, Ended(outcome));
        using CancellationTokenSource request = new();
        Task commit = transaction.CommitAsync(request.Token);
        await request.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => commit);

        await _time.RunAsync(transaction.DisposeAsync().AsTask());

        Assert.Equal(outcome == ErrorCode.None ? [] : [false], _committed);
        Assert.Equal(outcome, (await Record.ExceptionAsync(() => _producer.CommitTransactionAsync()) as KafkaException)?.Code ?? ErrorCode.None);
        _producer.BeginTransaction();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Scope_has_nothing_to_do_after_the_producer_has_ended_its_transaction(bool commits)
    {
        var transaction = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));
        await _time.RunAsync(commits ? _producer.CommitTransactionAsync() : _producer.AbortTransactionAsync());

        await _time.RunAsync(transaction.DisposeAsync().AsTask());

        Assert.Equal([commits], _committed);
    }

    [Fact]
    public async Task Scope_does_not_abort_the_next_transaction()
    {
        var first = _producer.BeginTransaction();
        await _time.RunAsync(_producer.CommitTransactionAsync());
        var second = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));

        await _time.RunAsync(first.DisposeAsync().AsTask());

        await _time.RunAsync(second.CommitAsync());
        Assert.Equal([true], _committed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Explicit_call_on_an_old_scope_ends_the_open_transaction(bool commits)
    {
        var first = _producer.BeginTransaction();
        await _time.RunAsync(first.CommitAsync());
        _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "alice", "-42")));

        await _time.RunAsync(commits ? first.CommitAsync() : first.AbortAsync());

        Assert.Equal([commits], _committed);
    }

    [Theory]
    [InlineData(ErrorCode.None)]
    [InlineData(ErrorCode.TransactionAbortable)]
    public async Task Old_scope_still_reports_the_outcome_of_its_interrupted_commit(ErrorCode outcome)
    {
        var first = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.EndTxn, Ended(ErrorCode.ConcurrentTransactions));
        _cluster.Next(ApiKey.EndTxn, Ended(outcome));
        using CancellationTokenSource request = new();
        Task commit = first.CommitAsync(request.Token);
        await request.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => commit);
        await _time.RunAsync(first.DisposeAsync().AsTask());
        _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "2")));

        Exception? failure = await Record.ExceptionAsync(() => _time.RunAsync(first.CommitAsync()));

        Assert.Equal(outcome, ((KafkaException?)failure)?.Code ?? ErrorCode.None);
        Assert.DoesNotContain(true, _committed);
    }

    [Fact]
    public async Task Scope_that_has_waited_for_its_commit_does_not_abort_the_next_transaction()
    {
        var first = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.EndTxn, Ended(ErrorCode.ConcurrentTransactions));

        // This waits first and runs inline, so it comes before the scope wakes up.
        Task begun = _producer.CommitTransactionAsync().ContinueWith(
            _ => _producer.BeginTransaction(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await _time.RunAsync(Task.WhenAll(begun, first.DisposeAsync().AsTask()));

        await _time.RunAsync(_producer.SendAsync(new("t", "k", "2")));
        await _time.RunAsync(_producer.CommitTransactionAsync());
        Assert.Equal([true, true], _committed);
    }

    [Fact]
    public async Task Send_without_metadata_throws_so_that_the_transaction_can_be_aborted()
    {
        var transaction = _producer.BeginTransaction();

        Task sending = Task.Run(() => _producer.Send(new(new string('x', 20_000), "k", "v")));

        Assert.Equal(ErrorCode.InvalidTopicException, (await Assert.ThrowsAsync<KafkaException>(() => _time.RunAsync(sending))).Code);
        await _time.RunAsync(transaction.DisposeAsync().AsTask());
        await _time.RunAsync(_producer.BeginTransaction().DisposeAsync().AsTask());
        Assert.DoesNotContain(true, _committed);
    }

    [Fact]
    public async Task Scope_waits_for_a_commit_that_the_producer_has_begun()
    {
        var transaction = _producer.BeginTransaction();
        await _time.RunAsync(_producer.SendAsync(new("t", "k", "1")));
        _cluster.Next(ApiKey.EndTxn, Ended(ErrorCode.ConcurrentTransactions));
        Task commit = _producer.CommitTransactionAsync();

        await _time.RunAsync(transaction.DisposeAsync().AsTask());

        Assert.Equal([true], _committed);
        await commit;
    }

    [Theory]
    [InlineData(ErrorCode.InvalidTxnState)]
    [InlineData(ErrorCode.InvalidProducerEpoch)]
    [InlineData(ErrorCode.ProducerFenced)]
    public async Task Errors_that_follow_a_timeout_name_it(ErrorCode error)
    {
        const string Cause = "transaction.timeout.ms, which is 60000";
        _cluster.Next<ProduceRequest>(_ => FakeReply.Change<ProduceResponse>(answer => answer.Responses[0].PartitionResponses[0].ErrorCode = error));
        _cluster.Next(ApiKey.EndTxn, Ended(error));
        _producer.BeginTransaction();

        Assert.Contains(Cause, (await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(_producer.SendAsync(new("t", "k", "1"))))).Message);
        Assert.Contains(Cause, (await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(_producer.AbortTransactionAsync()))).Message);
    }

    private static FakeReply Ended(ErrorCode error) => FakeReply.Answer(new EndTxnResponse { ErrorCode = error });
}
