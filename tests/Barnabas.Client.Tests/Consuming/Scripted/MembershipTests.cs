using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>One member of a group, by either protocol.</summary>
public sealed class MembershipTests : ScriptedConsumers
{
    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Application_that_does_not_poll_is_out_of_the_group_until_it_polls_again(GroupProtocol protocol)
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        await using var consumer = Member(protocol, log, static options => options with { MaxPollIntervalMs = 60_000 });
        await ReadAsync(consumer, 1);

        await PassUntilAsync(() => Cluster.Group("g").MemberId is null);
        Assert.InRange(Time.Elapsed.TotalSeconds, 60, 90);

        // Nothing was committed: it is read again.
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal(["assigned t-0", "lost t-0", "assigned t-0"], log.Told);
        // It joined a second time; how long it stays, nobody polling, is the clock's.
        Assert.Equal(2, Cluster.Group("g").Generation);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Poll_that_waits_for_longer_than_max_poll_interval_stays_in_the_group(GroupProtocol protocol)
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        await using var consumer = Member(protocol, log, static options => options with { MaxPollIntervalMs = 60_000, FetchMaxWaitMs = 3600_000 });
        await ReadAsync(consumer, 1);

        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(200), longestStep: TimeSpan.FromSeconds(20)));

        Assert.Equal(["assigned t-0"], log.Told);
        Assert.Equal(0, Cluster.Count(ApiKey.LeaveGroup));
        Assert.DoesNotContain(Cluster.Received<ConsumerGroupHeartbeatRequest>(), static heartbeat => heartbeat.MemberEpoch < 0);
    }

    [Fact]
    public async Task Member_whose_join_is_held_back_commits_and_leaves_all_the_same()
    {
        Cluster.Next(ApiKey.JoinGroup, FakeReply.Default);
        Cluster.Next(ApiKey.JoinGroup, FakeReply.Never);
        var consumer = Member(GroupProtocol.Classic, new());
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.JoinGroup) == 2);
        var committed = consumer.CommittedAsync([T0], TestContext.Current.CancellationToken);
        Assert.Empty(await Time.RunAsync(committed));

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)));

        Assert.Equal(1, Cluster.Count(ApiKey.LeaveGroup));
    }

    [Fact]
    public async Task Automatic_commits_that_nobody_answers_do_not_pile_up()
    {
        Write(Partition, "a");
        await using var consumer = Member(GroupProtocol.Classic, new(), static options => options with { EnableAutoCommit = true, AutoCommitIntervalMs = 1000 });
        TaskCompletionSource answered = new();
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.When(answered.Task));
        await ReadAsync(consumer, 1);
        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(20)));
        Assert.Equal(1, Cluster.Count(ApiKey.OffsetCommit));

        TimeSpan before = Time.Elapsed;
        answered.SetResult();
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.OffsetCommit) >= 4);

        // Three more, an interval between each and the next; of twenty that had waited they would come at once.
        Assert.InRange((Time.Elapsed - before).TotalSeconds, 1.9, 4);
        Assert.Equal(1, Cluster.Group("g").Offsets[("t", 0)].Offset);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Coordinator_that_moves_costs_neither_membership_nor_commits(GroupProtocol protocol)
    {
        Write(Partition, "a", "b");
        var log = new RebalanceLog();
        await using var consumer = Member(protocol, log);
        await ReadAsync(consumer, 2);
        Cluster.MoveCoordinator("g", 2);

        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
        await PollUntilAsync(consumer, () => Cluster.Broker(2).Requests.Any(static request => request.Key is ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat));

        Assert.Equal(2, Cluster.Group("g").Offsets[("t", 0)].Offset);
        Assert.Equal(["assigned t-0"], log.Told);
    }

    [Theory]
    [InlineData(ErrorCode.CoordinatorLoadInProgress)]
    [InlineData(ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.RequestTimedOut)]
    [InlineData(ErrorCode.UnknownTopicOrPartition)]
    public async Task Commit_that_fails_for_a_while_is_tried_again(ErrorCode error)
    {
        await using var consumer = Consumer("g");
        Cluster.Next(ApiKey.OffsetCommit, Refuse(error));
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.Drop);
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.LoseAnswer);

        await Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(7, "seven", 3) }, TestContext.Current.CancellationToken));

        Assert.Equal(new FakeOffset(7, 3, "seven"), Cluster.Group("g").Offsets[("t", 0)]);
        Assert.Equal(4, Cluster.Count(ApiKey.OffsetCommit));
    }

    [Fact]
    public async Task Commit_that_is_refused_for_good_says_why()
    {
        await using var consumer = Consumer("g");
        Cluster.Next(ApiKey.OffsetCommit, Refuse(ErrorCode.OffsetMetadataTooLarge));

        var error = await Assert.ThrowsAsync<KafkaException>(() =>
            Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(7) }, TestContext.Current.CancellationToken)));

        Assert.Equal(ErrorCode.OffsetMetadataTooLarge, error.Code);
        Assert.Contains("t-0", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lag_is_known_from_the_first_fetch_on()
    {
        Write(Partition, "a", "b", "c");
        TaskCompletionSource fetched = new();
        Cluster.Next(ApiKey.Fetch, FakeReply.When(fetched.Task));
        await using var consumer = Consumer(change: static options => options with { MaxPollRecords = 2 });
        consumer.Assign([T0]);
        Assert.Equal(0, await Time.RunAsync(consumer.PositionAsync(T0, TestContext.Current.CancellationToken).AsTask()));
        Assert.Null(consumer.CurrentLag(T0));

        fetched.SetResult();

        await ReadAsync(consumer, 2);
        Assert.Equal(1, consumer.CurrentLag(T0));
    }

    [Fact]
    public async Task Commit_of_everything_is_of_what_polls_gave_and_not_of_what_was_fetched()
    {
        Write(Partition, "a", "b", "c");
        await using var consumer = Consumer("g", static options => options with { MaxPollRecords = 2 });
        consumer.Assign([T0]);
        Assert.Equal(2, (await PollAsync(consumer, LongPoll)).Count);

        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));

        Assert.Equal(2, Cluster.Group("g").Offsets[("t", 0)].Offset);
    }

    [Fact]
    public async Task Callbacks_of_background_commits_come_in_their_order_within_a_later_call()
    {
        await using var consumer = Consumer("g");
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.After(TimeSpan.FromSeconds(1)));
        Cluster.Next(ApiKey.OffsetCommit, Refuse(ErrorCode.GroupAuthorizationFailed));
        List<string> called = [];
        for (int i = 1; i <= 3; i++)
        {
            consumer.CommitInBackground(
                new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(i) },
                (offsets, error) => called.Add($"{offsets[T0].Offset} {error?.Code.ToString() ?? "done"}"));
        }

        Assert.Empty(called);
        consumer.Assign([T0]);
        consumer.Seek(T0, 0);

        await PollUntilAsync(consumer, () => called.Count == 3);

        Assert.Equal(["1 done", "2 GroupAuthorizationFailed", "3 done"], called);
        Assert.Equal(3, Cluster.Group("g").Offsets[("t", 0)].Offset);
    }

    [Fact]
    public async Task Commit_that_is_waited_for_comes_after_those_in_the_background()
    {
        await using var consumer = Consumer("g");
        Cluster.Next(ApiKey.OffsetCommit, FakeReply.After(TimeSpan.FromSeconds(1)));
        List<long> called = [];
        consumer.CommitInBackground(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(1) }, (offsets, _) => called.Add(offsets[T0].Offset));

        await Time.RunAsync(consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(2) }, TestContext.Current.CancellationToken));

        Assert.Equal([1], called);
        Assert.Equal(2, Cluster.Group("g").Offsets[("t", 0)].Offset);
        Assert.Equal([1, 2], Cluster.Received<OffsetCommitRequest>().Select(static request => request.Topics[0].Partitions[0].CommittedOffset));
    }

    [Fact]
    public async Task Callback_of_a_commit_that_closing_gives_up_hears_of_it()
    {
        var consumer = Consumer("g");
        Cluster.On(ApiKey.OffsetCommit, FakeReply.Never);
        List<ErrorCode?> called = [];
        consumer.CommitInBackground(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(1) }, (_, error) => called.Add(error?.Code));

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(1)));

        Assert.Equal([ErrorCode.RequestTimedOut], called);
    }

    [Fact]
    public async Task Commit_without_a_group_is_refused_at_once_and_closing_is_not_disturbed()
    {
        await using var consumer = Reader();

        Assert.Throws<InvalidOperationException>(() => consumer.CommitInBackground());
        await Assert.ThrowsAsync<InvalidOperationException>(() => consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(2) }, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Wakeup_ends_whatever_waits_and_the_next_poll_where_nothing_does()
    {
        await using var consumer = Consumer("g");
        consumer.Assign([T0]);
        consumer.Wakeup();
        await FailAsync<WakeupException>(consumer);

        Cluster.On(ApiKey.OffsetCommit, FakeReply.Never);
        Task commit = consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [T0] = new(2) }, TestContext.Current.CancellationToken);
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.OffsetCommit));
        consumer.Wakeup();
        await Assert.ThrowsAsync<WakeupException>(() => Time.RunAsync(commit));

        Cluster.On(ApiKey.ListOffsets, FakeReply.Never);
        Task end = consumer.EndOffsetsAsync([T0], TestContext.Current.CancellationToken);
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.ListOffsets));
        consumer.Wakeup();
        await Assert.ThrowsAsync<WakeupException>(() => Time.RunAsync(end));

        // It is used up by then.
        Assert.Empty(await PollAsync(consumer, ShortPoll));
        // And does not disturb who closes.
        consumer.Wakeup();
        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task Paused_partition_gives_nothing_and_what_was_fetched_is_kept_for_later()
    {
        Cluster.AddTopic("u");
        Write(Partition, "a", "b");
        await using var consumer = Consumer(change: static options => options with { MaxPollRecords = 1 });
        consumer.Assign([T0, new("u", 0)]);
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        consumer.Pause([T0]);
        Write(Cluster.Partition("u", 0), "x");

        Assert.Equal(["x"], await ReadAsync(consumer, 1));
        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(3)));
        Write(Partition, "c");
        consumer.Resume([T0]);

        Assert.Equal(["b", "c"], await ReadAsync(consumer, 2));
        var fetched = Cluster.Received<FetchRequest>().SelectMany(static fetch => fetch.Topics).Where(topic => topic.TopicId == Cluster.FindTopic("t")!.Id);
        Assert.Equal([0, 2], fetched.Select(static topic => topic.Partitions[0].FetchOffset).Where(static offset => offset < 3).Distinct());
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task What_a_listener_throws_comes_out_of_the_poll_and_the_group_goes_on(GroupProtocol protocol)
    {
        Write(Partition, "a");
        var listener = new ThrowingListener();
        await using var consumer = Consumer("g", options => options with { GroupProtocol = protocol });
        consumer.Subscribe(["t"], listener);

        await FailAsync<NotImplementedException>(consumer);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        await Assert.ThrowsAsync<NotImplementedException>(() => Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1))));
        Assert.Null(Cluster.Group("g").MemberId);
    }

    [Fact]
    public async Task Leader_with_a_pattern_assigns_though_a_member_subscribes_to_a_missing_topic()
    {
        byte[] subscription = ConsumerProtocolCodec.Encode(new ConsumerProtocolSubscription { Topics = ["missing"] });
        Cluster.On(ApiKey.JoinGroup, FakeReply.Change<JoinGroupResponse>(join => join.Members.Add(new() { MemberId = "other", Metadata = subscription })));
        await using var consumer = Consumer("g");

        consumer.Subscribe(new Regex("^t$"));

        await PollUntilAsync(consumer, () => consumer.Assignment.Count > 0);
        Assert.Equal(T0, Assert.Single(consumer.Assignment));
    }

    [Fact]
    public async Task Automatic_commit_does_not_wait_for_a_deleted_topic()
    {
        Write(Partition, "a");
        var consumer = Member(GroupProtocol.Classic, new(), static options => options with { EnableAutoCommit = true, AutoCommitIntervalMs = int.MaxValue });
        await ReadAsync(consumer, 1);
        Cluster.Next(ApiKey.OffsetCommit, Refuse(ErrorCode.UnknownTopicOrPartition));

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)));

        Assert.Equal(1, Cluster.Count(ApiKey.OffsetCommit));
    }

    [Fact]
    public async Task Offset_that_a_transaction_is_committing_is_waited_for()
    {
        Write(Partition, "a", "b");
        Cluster.Group("g").Offsets[("t", 0)] = new(1);
        Cluster.Next(ApiKey.OffsetFetch, FakeReply.Change<OffsetFetchResponse>(
            static response => response.Groups[0].Topics[0].Partitions[0].ErrorCode = ErrorCode.UnstableOffsetCommit));
        await using var consumer = Member(GroupProtocol.Classic, new());

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
        Assert.All(Cluster.Received<OffsetFetchRequest>(), static request => Assert.True(request.RequireStable));
    }

    [Fact]
    public async Task Refusal_to_tell_a_committed_offset_comes_out_of_the_poll()
    {
        Write(Partition, "a");
        Cluster.On(ApiKey.OffsetFetch, FakeReply.Change<OffsetFetchResponse>(
            static response => response.Groups[0].Topics[0].Partitions[0].ErrorCode = ErrorCode.TopicAuthorizationFailed));
        await using var consumer = Member(GroupProtocol.Classic, new());

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await FailAsync<KafkaException>(consumer)).Code);
    }

    private static FakeReply Refuse(ErrorCode error) => FakeReply.Change<OffsetCommitResponse>(response => response.Topics[0].Partitions[0].ErrorCode = error);

    private KafkaConsumer<string?, string?> Member(GroupProtocol protocol, RebalanceLog log, Func<ConsumerOptions, ConsumerOptions>? change = null)
    {
        var consumer = Consumer("g", options => (change is null ? options : change(options)) with { GroupProtocol = protocol, PartitionAssignmentStrategy = [new CooperativeStickyConsumerAssignor()] });
        consumer.Subscribe(["t"], log);
        return consumer;
    }

    private sealed class ThrowingListener : IConsumerRebalanceListener
    {
        public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => throw new NotImplementedException();

        public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions) => throw new NotImplementedException();
    }
}
