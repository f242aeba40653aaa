using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>In whose name a consumer's offsets are committed by others, and what it may ask of its group.</summary>
public sealed class GroupMetadataTests : ScriptedConsumers
{
    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Metadata_is_of_the_membership(GroupProtocol protocol)
    {
        Write(Partition, "a");
        await using var consumer = Member(protocol);
        Assert.Equal(new ConsumerGroupMetadata("g", -1, "", null), consumer.GroupMetadata);

        await ReadAsync(consumer, 1);

        FakeGroup group = Cluster.Group("g");
        Assert.Equal(new ConsumerGroupMetadata("g", group.Generation, group.MemberId!, null), consumer.GroupMetadata);
        await Time.RunAsync(consumer.UnsubscribeAsync(TestContext.Current.CancellationToken));
        Assert.Equal(new ConsumerGroupMetadata("g", -1, "", null), consumer.GroupMetadata);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, ApiKey.Heartbeat)]
    [InlineData(GroupProtocol.Consumer, ApiKey.ConsumerGroupHeartbeat)]
    public async Task Metadata_of_a_member_that_was_thrown_out_is_of_the_place_that_it_lost_until_it_has_another(GroupProtocol protocol, ApiKey heartbeat)
    {
        Write(Partition, "a");
        var loss = new Loss();
        await using var consumer = Member(protocol, loss);
        loss.Consumer = consumer;
        await ReadAsync(consumer, 1);
        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
        ConsumerGroupMetadata before = consumer.GroupMetadata;
        Cluster.Next(heartbeat, request => FakeReply.Answer(request.Key == ApiKey.Heartbeat
            ? new HeartbeatResponse { ErrorCode = ErrorCode.UnknownMemberId }
            : new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.UnknownMemberId }));

        await PollUntilAsync(consumer, () => loss.Metadata is not null && consumer.Assignment.Count == 1);

        // Who commits for it in between must be refused: without any name the group would check nothing.
        Assert.Equal(before, loss.Metadata);
        Assert.Equal(before.GenerationId + 1, consumer.GroupMetadata.GenerationId);
        Assert.Equal(Cluster.Group("g").MemberId, consumer.GroupMetadata.MemberId);
    }

    [Fact]
    public async Task Metadata_of_a_static_member_has_its_name()
    {
        await using var consumer = Consumer("g", static options => options with { GroupInstanceId = "one" });

        Assert.Equal(new ConsumerGroupMetadata("g", -1, "", "one"), consumer.GroupMetadata);
    }

    [Fact]
    public async Task Without_a_group_there_is_nothing_to_say_or_to_ask()
    {
        await using var consumer = Consumer();

        Assert.Throws<InvalidOperationException>(() => consumer.GroupMetadata);
        Assert.Throws<InvalidOperationException>(() => consumer.EnforceRebalance());
    }

    [Fact]
    public async Task Enforced_rebalance_gives_everything_up_and_joins_again_with_its_reason()
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        await using var consumer = Member(GroupProtocol.Classic, log, new RangeConsumerAssignor());
        await ReadAsync(consumer, 1);
        // Else it may be read again by the very poll that gets the partition back.
        await Time.RunAsync(consumer.CommitAsync(TestContext.Current.CancellationToken));
        int generation = Cluster.Group("g").Generation;

        consumer.EnforceRebalance("the disks changed");
        await PollUntilAsync(consumer, () => log.Told.Count == 3);

        Assert.Equal(["assigned t-0", "revoked t-0", "assigned t-0"], log.Told);
        Assert.Equal(generation + 1, Cluster.Group("g").Generation);
        Assert.Equal("the disks changed", Cluster.Requests.Select(static request => request.Body).OfType<JoinGroupRequest>().Last().Reason);
    }

    [Fact]
    public async Task Enforced_rebalance_of_a_cooperative_member_takes_nothing_from_it()
    {
        Write(Partition, "a");
        var log = new RebalanceLog();
        await using var consumer = Member(GroupProtocol.Classic, log);
        await ReadAsync(consumer, 1);
        int generation = Cluster.Group("g").Generation;

        consumer.EnforceRebalance();
        await PollUntilAsync(consumer, () => log.Told.Count == 2);

        Assert.Equal(["assigned t-0", "assigned "], log.Told);
        Assert.Equal(generation + 1, Cluster.Group("g").Generation);
        Assert.Empty(await PollAsync(consumer, ShortPoll));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rebalance_cannot_be_enforced_where_the_broker_assigns(bool isMember)
    {
        Write(Partition, "a");
        var logging = new LogLines();
        await using var consumer = Consumer("g", options => options with { GroupProtocol = GroupProtocol.Consumer, Logging = logging });
        consumer.Subscribe(["t"]);
        if (isMember)
        {
            await ReadAsync(consumer, 1);
        }

        consumer.EnforceRebalance();

        Assert.Single(logging.Texts, static line => line.Contains("cannot be enforced", StringComparison.Ordinal));
    }

    private KafkaConsumer<string?, string?> Member(GroupProtocol protocol, IConsumerRebalanceListener? listener = null, IConsumerAssignor? assignor = null)
    {
        var consumer = Consumer("g", options => options with { GroupProtocol = protocol, PartitionAssignmentStrategy = [assignor ?? new CooperativeStickyConsumerAssignor()] });
        consumer.Subscribe(["t"], listener);
        return consumer;
    }

    /// <summary>Keeps what the metadata was when the partitions were lost.</summary>
    private sealed class Loss : IConsumerRebalanceListener
    {
        public KafkaConsumer<string?, string?>? Consumer { get; set; }

        public ConsumerGroupMetadata? Metadata { get; private set; }

        public Task OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions)
        {
            Metadata = Consumer!.GroupMetadata;
            return Task.CompletedTask;
        }
    }
}
