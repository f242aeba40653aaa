using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>The end of a membership: as long as the coordinator does not know of it, the rest of the group waits for a member that is gone.</summary>
public sealed class LeavingTests : ScriptedConsumers
{
    [Fact]
    public async Task Member_that_leaves_while_it_is_given_its_id_gives_it_back()
    {
        TaskCompletionSource answered = new();
        Cluster.Next(ApiKey.JoinGroup, FakeReply.When(answered.Task));
        var consumer = Member(GroupProtocol.Classic);
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.JoinGroup) == 1);

        Task closing = consumer.CloseAsync(TimeSpan.FromHours(1));
        answered.SetResult();
        await Time.RunAsync(closing);

        Assert.NotEmpty(Assert.Single(Cluster.Received<LeaveGroupRequest>()).Members[0].MemberId);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Coordinator_that_has_moved_hears_that_the_member_leaves(GroupProtocol protocol)
    {
        Write(Partition, "a");
        var consumer = Member(protocol);
        await ReadAsync(consumer, 1);
        Cluster.MoveCoordinator("g", 2);

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)));

        Assert.Null(Cluster.Group("g").MemberId);
    }

    [Fact]
    public async Task Leave_that_is_lost_with_its_connection_is_sent_again()
    {
        Write(Partition, "a");
        var consumer = Member(GroupProtocol.Classic);
        await ReadAsync(consumer, 1);
        Cluster.Next(ApiKey.LeaveGroup, FakeReply.Drop);

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)));

        Assert.Null(Cluster.Group("g").MemberId);
    }

    [Fact]
    public async Task Closing_does_not_wait_long_for_brokers_that_are_gone()
    {
        Write(Partition, "a");
        var consumer = Member(GroupProtocol.Classic);
        await ReadAsync(consumer, 1);
        TimeSpan before = Time.Elapsed;
        foreach (FakeBroker broker in Cluster.Brokers)
        {
            await broker.StopAsync();
        }

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromHours(1)), TimeSpan.FromSeconds(10));

        Assert.InRange((Time.Elapsed - before).TotalSeconds, 0, 60);
    }

    [Fact]
    public async Task Time_to_close_may_be_without_end()
    {
        await Time.RunAsync(Reader().CloseAsync(TimeSpan.MaxValue));
        await Time.RunAsync(Reader().CloseAsync(Timeout.InfiniteTimeSpan));
    }

    [Fact]
    public void Member_whose_join_was_not_answered_leaves_all_the_same()
    {
        var member = new ConsumerProtocolMembership(Options("g"), "member", new(100, 100, new Random(1)));
        member.Subscribe(new(["t"], null), 0);
        member.OnFailure(Assert.IsType<MembershipStep.Ask>(member.Next(0)), new(ErrorCode.NetworkException), 0);

        MembershipStep.Ask? leave = member.Leave(GroupMembershipOperation.Default, "closed");

        Assert.Equal(-1, Assert.IsType<ConsumerGroupHeartbeatRequest>(leave?.Request(1)).MemberEpoch);
    }

    [Fact]
    public async Task Join_that_still_looks_for_the_coordinator_is_not_sent_after_the_leave()
    {
        Cluster.AddTopic("u");
        Write(Cluster.Partition("u", 0), "x");
        TaskCompletionSource found = new();
        Cluster.Next(ApiKey.FindCoordinator, FakeReply.When(found.Task));
        await using var consumer = Member(GroupProtocol.Consumer);
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.FindCoordinator) == 1);
        await Time.RunAsync(consumer.UnsubscribeAsync(TestContext.Current.CancellationToken), TimeSpan.FromSeconds(5));

        found.SetResult();

        // The group's requests are sent one at a time, so the first join has had its turn when a second subscription has records.
        consumer.Subscribe(["u"]);
        await ReadAsync(consumer, 1);
        Assert.DoesNotContain(Cluster.Received<ConsumerGroupHeartbeatRequest>(), static heartbeat => heartbeat.SubscribedTopicNames is ["t"]);
    }

    private KafkaConsumer<string?, string?> Member(GroupProtocol protocol)
    {
        var consumer = Consumer("g", options => options with { GroupProtocol = protocol });
        consumer.Subscribe(["t"]);
        return consumer;
    }
}
