using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>The choice between the two group protocols, and what becomes of a member whose choice is refused.</summary>
public sealed class ProtocolTests : ScriptedConsumers
{
    [Fact]
    public async Task Classic_protocol_is_the_default()
    {
        Write(Partition, "a");
        await using var consumer = Member(null);

        await ReadAsync(consumer, 1);

        Assert.Equal(GroupProtocol.Classic, new ConsumerOptions().GroupProtocol);
        Assert.Equal(0, Cluster.Count(ApiKey.ConsumerGroupHeartbeat));
    }

    [Fact]
    public async Task What_only_the_consumer_protocol_has_leads_to_it_unless_another_was_chosen()
    {
        Write(Partition, "a");
        await using var consumer = Member(null, static options => options with { GroupRemoteAssignor = "uniform" });
        await ReadAsync(consumer, 1);
        Assert.Equal(0, Cluster.Count(ApiKey.JoinGroup));

        await using var byPattern = Consumer("h");
        byPattern.SubscribeByBroker("t.*");
        await PollUntilAsync(byPattern, () => Cluster.Received<ConsumerGroupHeartbeatRequest>().Any(static request => request is { GroupId: "h", SubscribedTopicRegex: "t.*" }));

        await using var classic = Consumer("i", static options => options with { GroupProtocol = GroupProtocol.Classic });
        Assert.Throws<InvalidOperationException>(() => classic.SubscribeByBroker("t.*"));
    }

    [Theory]
    [InlineData(ErrorCode.GroupIdNotFound)]
    [InlineData(ErrorCode.UnsupportedVersion)]
    public async Task Group_that_does_not_take_the_consumer_protocol_is_joined_by_the_classic_one(ErrorCode refusal)
    {
        Write(Partition, "a");
        Cluster.On(ApiKey.ConsumerGroupHeartbeat, Refuse(refusal));
        await using var consumer = Member(GroupProtocol.Auto);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Member_whose_protocol_is_taken_away_loses_its_partitions_before_it_joins_by_the_other()
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        await using var consumer = Member(GroupProtocol.Auto, listener: log);
        await ReadAsync(consumer, 1);
        // Otherwise the poll that gets the partition back may read the record again.
        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
        Cluster.On(ApiKey.ConsumerGroupHeartbeat, Refuse(ErrorCode.UnsupportedVersion));

        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.SyncGroup) > 0 && log.Told.Count == 3);

        Assert.Equal(["assigned t-0", "lost t-0", "assigned t-0"], log.Told);
    }

    [Fact]
    public async Task Chosen_protocol_that_the_group_does_not_take_is_told_with_the_brokers_reason()
    {
        Cluster.On(ApiKey.ConsumerGroupHeartbeat, Refuse(ErrorCode.GroupIdNotFound));
        await using var consumer = Member(GroupProtocol.Consumer);

        KafkaException error = await FailAsync<KafkaException>(consumer);

        Assert.Equal((ErrorCode.GroupIdNotFound, "Group g: Group g is not a consumer group."), (error.Code, error.Message));
    }

    [Fact]
    public async Task Killed_static_member_comes_back_when_its_former_session_ends()
    {
        Write(Partition, "a");
        for (int i = 0; i < 40; i++)
        {
            Cluster.Next(ApiKey.ConsumerGroupHeartbeat, Refuse(ErrorCode.UnreleasedInstanceId));
        }

        using var logging = new LogLines();
        await using var consumer = Member(GroupProtocol.Consumer, options => options with { GroupInstanceId = "till-1", Logging = logging });

        Assert.Equal(["a"], await ReadAsync(consumer, 1));

        Assert.Single(logging.Texts, static message => message.Contains("till-1 is still held by another consumer", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Second_consumer_with_the_same_instance_id_hears_of_it()
    {
        Cluster.On(ApiKey.ConsumerGroupHeartbeat, Refuse(ErrorCode.UnreleasedInstanceId));
        await using var consumer = Member(GroupProtocol.Consumer, static options => options with { GroupInstanceId = "till-1" });

        Assert.Equal(ErrorCode.UnreleasedInstanceId, (await FailAsync<KafkaException>(consumer)).Code);

        Assert.InRange(Time.Elapsed.TotalSeconds, 60, 120);
        Cluster.Reset(ApiKey.ConsumerGroupHeartbeat);
        Write(Partition, "a");
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Poll_sleeps_between_the_attempts_to_join(GroupProtocol protocol)
    {
        Cluster.On(ApiKey.ConsumerGroupHeartbeat, Refuse(ErrorCode.CoordinatorLoadInProgress));
        Cluster.On(ApiKey.JoinGroup, FakeReply.Answer(new JoinGroupResponse { ErrorCode = ErrorCode.CoordinatorLoadInProgress }));
        var time = new CountedTime(Time);
        await using var consumer = Member(protocol, options => options with { Time = time });

        Assert.Empty(await PollAsync(consumer, TimeSpan.FromSeconds(3)));

        Assert.InRange(time.Readings, 1, 5000);
        await Time.RunAsync(consumer.CloseAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task Settings_that_the_consumer_protocol_ignores_are_named_in_the_log()
    {
        using var logging = new LogLines();
        await using var consumer = Member(
            GroupProtocol.Consumer, options => options with { HeartbeatIntervalMs = 1000, SessionTimeoutMs = 10_000, Logging = logging });

        await PollUntilAsync(consumer, () => consumer.Assignment.Count == 1);

        Assert.Contains(logging.Texts, static message => message.Contains("heartbeat.interval.ms, session.timeout.ms ignored", StringComparison.Ordinal));
    }

    private static FakeReply Refuse(ErrorCode error) => FakeReply.Answer(new ConsumerGroupHeartbeatResponse { ErrorCode = error, ErrorMessage = "Group g is not a consumer group." });

    private KafkaConsumer<string?, string?> Member(GroupProtocol? protocol, Func<ConsumerOptions, ConsumerOptions>? change = null, IConsumerRebalanceListener? listener = null)
    {
        var consumer = Consumer("g", options =>
        {
            options = change is null ? options : change(options);
            return protocol is { } chosen ? options with { GroupProtocol = chosen } : options;
        });
        consumer.Subscribe(["t"], listener);
        return consumer;
    }

    private sealed class CountedTime(TimeProvider time) : TimeProvider
    {
        private int _readings;

        public int Readings => _readings;

        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp()
        {
            Interlocked.Increment(ref _readings);
            return time.GetTimestamp();
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }
}
