using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Commits around a rebalance, for a member of the classic protocol that gives up all its partitions.</summary>
public sealed class HandoverTests : ScriptedConsumers
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Polls_during_a_slow_commit_before_a_rebalance_end_in_time_return_nothing_and_commit_once()
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        await using var consumer = Member(log, commitsAutomatically: true);
        await ReadAsync(consumer, 1);
        TaskCompletionSource answered = new();
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.When(answered.Task));
        consumer.EnforceRebalance();
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.OffsetCommit) == 1);

        Write(Partition, "b");
        await PollUntilAsync(consumer, () => consumer.CurrentLag(T0) == 1);
        using var cancellation = new CancellationTokenSource();
        await using var loop = consumer.ReadAllAsync(cancellation.Token).GetAsyncEnumerator(Token);
        Task next = loop.MoveNextAsync().AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next.WaitAsync(Bound, Token));
        Task poll = consumer.PollAsync(LongPoll, Token).AsTask();
        consumer.Wakeup();
        await Assert.ThrowsAsync<WakeupException>(() => poll.WaitAsync(Bound, Token));
        answered.SetResult();

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
        Assert.Equal(["assigned t-0", "revoked t-0", "assigned t-0"], log.Told);
        Assert.Equal(1, Cluster.Count(ApiKey.OffsetCommit));
    }

    [Fact]
    public async Task Rebalance_gives_up_commits_that_keep_failing_after_request_timeout()
    {
        Write(Partition, "a");
        await using var consumer = Consumer("g", static options => options with { RequestTimeoutMs = 60_000, MaxPollRecords = 1 });
        consumer.Subscribe(["t"]);
        await ReadAsync(consumer, 1);
        Cluster.On(ApiKey.OffsetCommit, Refuse(ErrorCode.CoordinatorLoadInProgress));
        int failed = 0;
        for (int i = 0; i < 100; i++)
        {
            consumer.CommitInBackground(callback: (_, error) => failed += error is null ? 0 : 1);
        }

        consumer.EnforceRebalance();

        // One after the other, these commits would take longer than the poll.
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal(100, failed);
    }

    [Fact]
    public async Task Background_commit_of_the_listener_is_stored_before_the_member_joins_again()
    {
        Write(Partition, "a");
        KafkaConsumer<string?, string?>? committing = null;
        await using var consumer = Member(new RevokedListener(() => committing?.CommitInBackground()));
        await ReadAsync(consumer, 1);
        committing = consumer;
        for (int i = 0; i < 5; i++)
        {
            Cluster.Next(ApiKey.OffsetCommit, Refuse(ErrorCode.CoordinatorLoadInProgress));
        }

        consumer.EnforceRebalance();
        await PollUntilAsync(consumer, () => consumer.GroupMetadata.GenerationId == 2);

        committing = null;
        Assert.Equal(6, Cluster.Requests.TakeWhile(static request => request.Body is not JoinGroupRequest { Reason: "the application asks for it" })
            .Count(static request => request.Key == ApiKey.OffsetCommit));
    }

    [Fact]
    public async Task Listener_that_throws_on_revocation_does_not_stop_the_rebalance()
    {
        Write(Partition, "a");
        int calls = 0;
        await using var consumer = Member(new RevokedListener(() => ArgumentOutOfRangeException.ThrowIfEqual(++calls, 1)));
        await ReadAsync(consumer, 1);

        consumer.EnforceRebalance();

        await FailAsync<ArgumentOutOfRangeException>(consumer);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal((1, 2), (calls, consumer.GroupMetadata.GenerationId));
    }

    [Fact]
    public async Task Commit_that_a_rebalance_overtakes_is_sent_again_in_the_new_generation()
    {
        Write(Partition, "a");
        await using var consumer = Consumer("g", static options => options with { PartitionAssignmentStrategy = [new CooperativeStickyConsumerAssignor()] });
        consumer.Subscribe(["t"]);
        await ReadAsync(consumer, 1);
        TaskCompletionSource joined = new(), committed = new();
        Cluster.Next(ApiKey.JoinGroup, FakeReply.When(joined.Task));
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.When(committed.Task));
        consumer.EnforceRebalance();
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.JoinGroup, 3));

        Task commit = consumer.CommitAsync(Token);
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.OffsetCommit));
        joined.SetResult();
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.SyncGroup, 2));
        committed.SetResult();

        await Time.RunAsync(commit);
        Assert.Equal([1, 2], Cluster.Received<OffsetCommitRequest>().Select(static request => request.GenerationIdOrMemberEpoch));
        Assert.Equal(1, Cluster.Group("g").Offsets[("t", 0)].Offset);

        // If the SyncGroup is still in flight, the LeaveGroup waits behind a fetch, which ends only if time passes.
        await Time.RunAsync(consumer.DisposeAsync().AsTask());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Offsets_that_the_application_changes_after_the_call_are_committed_as_they_were(bool isAwaited)
    {
        await using var consumer = Consumer("g");
        TaskCompletionSource answered = new();
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.When(answered.Task));
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [T0] = new(1) };
        consumer.CommitInBackground(offsets);
        Task? commit = isAwaited ? consumer.CommitAsync(offsets, Token) : null;

        offsets[T0] = new(9);
        answered.SetResult();

        // An awaited commit waits for those in the background even if it has no offsets.
        await Time.RunAsync(commit ?? consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata>(), Token));
        Assert.Equal(1, Cluster.Group("g").Offsets[("t", 0)].Offset);
    }

    [Fact]
    public async Task Join_may_take_longer_than_request_timeout_with_the_largest_max_poll_interval()
    {
        Write(Partition, "a");
        TaskCompletionSource joined = new();
        Cluster.Next(ApiKey.JoinGroup, FakeReply.Default);
        Cluster.Next(ApiKey.JoinGroup, FakeReply.When(joined.Task));
        await using var consumer = Consumer("g", static options => options with { MaxPollIntervalMs = int.MaxValue });
        consumer.Subscribe(["t"]);
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.JoinGroup) == 2);

        Time.AdvanceMs(2.0 * Options().RequestTimeoutMs);
        joined.SetResult();

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal(2, Cluster.Count(ApiKey.JoinGroup));
    }

    private static FakeReply Refuse(ErrorCode error) =>
        FakeReply.Answer(new OffsetCommitResponse { Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = error }] }] });

    private KafkaConsumer<string?, string?> Member(IConsumerRebalanceListener listener, bool commitsAutomatically = false)
    {
        var consumer = Consumer("g", options => options with { EnableAutoCommit = commitsAutomatically, AutoCommitIntervalMs = int.MaxValue });
        consumer.Subscribe(["t"], listener);
        return consumer;
    }

    private sealed class RevokedListener(Action onRevoked) : IConsumerRebalanceListener
    {
        public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => Task.CompletedTask;

        public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions)
        {
            onRevoked();
            return Task.CompletedTask;
        }
    }
}
