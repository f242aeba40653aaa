using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Tests.Consuming.Groups;

/// <summary>Exact sequences of responses for one member, which a seed of <see cref="GroupSimulation"/> may or may not produce.</summary>
public sealed class MembershipMachineTests
{
    private static readonly TopicPartition A0 = new("a", 0);
    private static readonly TopicPartition B0 = new("b", 0);

    private static readonly ConsumerOptions Options = new()
    {
        GroupId = "g",
        ClientRack = "east",
        SessionTimeoutMs = 1_000_000,
        MaxPollIntervalMs = 1_000_000,
    };

    private readonly ClassicMembership _classic = new(Options, [new CooperativeStickyConsumerAssignor()], new(100, 100, new Random(1)));
    private readonly ConsumerProtocolMembership _modern = new(Options, "me", new(100, 100, new Random(1)));
    private long _now;

    [Fact]
    public void Assignment_for_an_earlier_subscription_is_ignored_and_the_member_joins_again()
    {
        Join(ViewOf(["a", "b"]));
        _classic.Subscribe(new(["b"], null), _now);

        Answer<SyncGroupRequest>(_classic, Synced(A0));

        Assert.Null(_classic.Pending);
        Assert.Equal(["b"], SubscriptionIn(Answer<JoinGroupRequest>(_classic, Joined(2))).Topics);
    }

    [Fact]
    public void Failed_join_is_sent_again_though_the_metadata_that_caused_it_has_reverted()
    {
        Stabilize(ViewOf(["a"]));
        _classic.OnMetadata(ViewOf(["a"], partitions: 2), _now);
        Answer<JoinGroupRequest>(_classic, new JoinGroupResponse { ErrorCode = ErrorCode.NotCoordinator });

        _classic.OnMetadata(ViewOf(["a"]), _now);

        Assert.Equal("me", Answer<JoinGroupRequest>(_classic, Joined(2)).MemberId);
    }

    [Theory]
    [InlineData(ErrorCode.UnknownMemberId, "", true)]
    [InlineData(ErrorCode.IllegalGeneration, "me", true)]
    [InlineData(ErrorCode.RebalanceInProgress, "me", false)]
    [InlineData(ErrorCode.NotCoordinator, "me", false)]
    public void Error_during_a_rebalance_costs_the_member_id_and_the_partitions_only_if_it_must(ErrorCode error, string memberId, bool loses)
    {
        Stabilize(ViewOf(["a"]));
        _classic.Rejoin("test");
        Answer<JoinGroupRequest>(_classic, Joined(2));

        Answer<SyncGroupRequest>(_classic, new SyncGroupResponse { ErrorCode = error });

        Assert.Equal(loses ? [A0] : [], _classic.Pending?.Lost ?? []);
        if (loses)
        {
            Apply(_classic);
        }

        JoinGroupRequest join = Answer<JoinGroupRequest>(_classic, Joined(3));
        Assert.Equal(memberId, join.MemberId);
        Assert.Equal(loses ? [] : [A0], SubscriptionIn(join).Owned);
    }

    [Fact]
    public void Join_that_meets_a_rebalance_in_progress_is_sent_again()
    {
        _classic.Subscribe(new(["a"], null), _now);

        Answer<JoinGroupRequest>(_classic, new JoinGroupResponse { ErrorCode = ErrorCode.RebalanceInProgress });

        Assert.Null(_classic.TakeFailure());
        Answer<JoinGroupRequest>(_classic, Joined(1));
    }

    [Fact]
    public void Broker_that_is_down_causes_no_rebalance_but_one_in_another_rack_does()
    {
        Stabilize(ViewOf(["a"]));

        _classic.OnMetadata(ViewOf(["a"], secondRack: null), _now);
        Answer<HeartbeatRequest>(_classic, new HeartbeatResponse());
        _classic.OnMetadata(ViewOf(["a"]), _now);
        Answer<HeartbeatRequest>(_classic, new HeartbeatResponse());

        _classic.OnMetadata(ViewOf(["a"], secondRack: "north"), _now);
        Answer<JoinGroupRequest>(_classic, Joined(2));
    }

    [Fact]
    public void Fenced_member_is_silent_until_its_partitions_are_given_up_and_then_joins_with_all_fields()
    {
        Assign(ViewOf(["a"]), "a");
        Apply(_modern);
        Answer<ConsumerGroupHeartbeatRequest>(_modern, new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.NotCoordinator });

        Answer<ConsumerGroupHeartbeatRequest>(_modern, new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.FencedMemberEpoch });

        Assert.IsType<MembershipStep.WaitUntil>(_modern.Next(_now + 60_000));
        Assert.Equal([A0], Apply(_modern).Lost);
        var join = Answer<ConsumerGroupHeartbeatRequest>(_modern, Assigned());
        Assert.Equal((0, "east", Options.MaxPollIntervalMs), (join.MemberEpoch, join.RackId, join.RebalanceTimeoutMs));
        Assert.Equal(["a", "b"], join.SubscribedTopicNames!);
        Assert.Empty(join.TopicPartitions!);
    }

    [Fact]
    public void Assignment_that_is_applied_after_the_member_was_fenced_does_not_count()
    {
        Assign(ViewOf(["a"]), "a");
        Rebalance outdated = _modern.Pending!;
        Answer<ConsumerGroupHeartbeatRequest>(_modern, new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.UnknownMemberId });

        _modern.OnRebalanced(outdated, _now);

        Assert.Empty(Apply(_modern).Lost);
        Answer<ConsumerGroupHeartbeatRequest>(_modern, Assigned("a"));
        Assert.Equal([A0], Apply(_modern).Assigned!);
    }

    [Fact]
    public void Topic_whose_metadata_is_late_is_added_without_revoking_the_others()
    {
        Assign(ViewOf(["a"]), "a", "b");
        Assert.Equal([A0], Apply(_modern).Assigned!);
        Assert.True(_modern.NeedsMetadata);

        _modern.OnMetadata(ViewOf(["a", "b"]), _now);

        Rebalance late = Apply(_modern);
        Assert.Empty(late.Revoked);
        Assert.Equal([B0], late.Assigned!);
    }

    private static Guid IdOf(string topic) => new(topic[0], 0, 0, new byte[8]);

    /// <summary>Each partition has replicas on brokers 1 and 2. Without a rack, broker 2 is down.</summary>
    private static ClusterView ViewOf(string[] topics, int partitions = 1, string? secondRack = "west")
    {
        var response = new MetadataResponse { Brokers = [new() { NodeId = 1, Host = "one", Rack = "east" }] };
        if (secondRack is not null)
        {
            response.Brokers.Add(new() { NodeId = 2, Host = "two", Rack = secondRack });
        }

        foreach (string topic in topics)
        {
            response.Topics.Add(new() { Name = topic, TopicId = IdOf(topic) });
            for (int index = 0; index < partitions; index++)
            {
                response.Topics[^1].Partitions.Add(new() { PartitionIndex = index, LeaderId = 1, ReplicaNodes = [1, 2] });
            }
        }

        var tracker = new MetadataTracker(1, new(1, 1, new Random(1)), allowAutoCreation: false);
        tracker.OnResponse(response, 0);
        return tracker.View;
    }

    private static JoinGroupResponse Joined(int generation) => new()
    {
        GenerationId = generation,
        MemberId = "me",
        Leader = "me",
        ProtocolName = "cooperative-sticky",
        Members = [new() { MemberId = "me", Metadata = ConsumerProtocolCodec.Encode(new ConsumerProtocolSubscription { Topics = ["a"], RackId = "east" }) }],
    };

    private static SyncGroupResponse Synced(TopicPartition partition) => new() { Assignment = ConsumerProtocolCodec.Encode([partition]) };

    private static ConsumerGroupHeartbeatResponse Assigned(params string[] topics) => new()
    {
        MemberEpoch = 1,
        HeartbeatIntervalMs = 1000,
        Assignment = new()
        {
            TopicPartitions = [.. topics.Select(static topic => new ConsumerGroupHeartbeatResponse.TopicPartitions { TopicId = IdOf(topic), Partitions = [0] })],
        },
    };

    private static GroupMember SubscriptionIn(JoinGroupRequest join) => ConsumerProtocolCodec.ToMember(new() { Metadata = join.Protocols[0].Metadata });

    private void Join(ClusterView view)
    {
        _classic.OnMetadata(view, _now);
        _classic.Subscribe(new(["a"], null), _now);
        Answer<JoinGroupRequest>(_classic, Joined(1));
    }

    private void Stabilize(ClusterView view)
    {
        Join(view);
        Answer<SyncGroupRequest>(_classic, Synced(A0));
        Apply(_classic);
    }

    private void Assign(ClusterView view, params string[] topics)
    {
        _modern.OnMetadata(view, _now);
        _modern.Subscribe(new(["a", "b"], null), _now);
        Answer<ConsumerGroupHeartbeatRequest>(_modern, Assigned(topics));
    }

    private Rebalance Apply(IGroupMembership member)
    {
        Rebalance rebalance = Assert.IsType<Rebalance>(member.Pending);
        member.OnRebalanced(rebalance, _now);
        return rebalance;
    }

    /// <summary>Lets every back-off and heartbeat interval pass, and responds to the member's next request, which must be of this type.</summary>
    private TRequest Answer<TRequest>(IGroupMembership member, IResponse response)
    {
        _now += 10_000;
        var ask = Assert.IsType<MembershipStep.Ask>(member.Next(_now));
        var request = Assert.IsType<TRequest>(ask.Request(1));
        member.OnResponse(ask, response, _now);
        return request;
    }
}
