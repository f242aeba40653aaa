using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>A member with the protocol of KIP-848. It leaves, outlasts its session, and joins again with the same id. Some members are static, or subscribe with a regex.</summary>
internal sealed class ConsumerMember(string name, Client client, Routes routes, Func<Producer>? producer, OffsetLedger ledger) : Member(name, client, routes, producer, ledger)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const int StaticLeaveEpoch = -2;

    private static readonly string?[] Assignors = [null, "uniform", "range"];

    private Guid _topicId;
    private int _restarts;
    private (bool IsStatic, bool HasRegex, string? Assignor)? _style;

    protected override async Task BeatAsync()
    {
        bool leaves = Epoch != JoinEpoch && Misbehaves(8);
        if (leaves)
        {
            Partitions = [];
        }

        await HeartbeatAsync(!leaves ? Epoch : _style?.IsStatic == true && Client.Chance(50) ? StaticLeaveEpoch : LeaveEpoch);
        await RestAsync(isAway: leaves);
    }

    private async Task HeartbeatAsync(int epoch)
    {
        var (isStatic, hasRegex, assignor) = _style ??= (Client.Chance(30), Client.Chance(30), Assignors[Client.Random.Next(Assignors.Length)]);
        long askedAt = Client.NowMs;
        var response = await Client.AskAsync(Coordinator, ApiKey.ConsumerGroupHeartbeat, new ConsumerGroupHeartbeatRequest
        {
            GroupId = Ledger.Group,
            MemberId = MemberId,
            MemberEpoch = epoch,
            RebalanceTimeoutMs = SessionMs,
            InstanceId = isStatic ? Name : null,
            ServerAssignor = assignor,
            SubscribedTopicNames = hasRegex ? [] : [Routes.Topic],
            SubscribedTopicRegex = hasRegex ? $"{Routes.Topic[..3]}.*" : null,
            TopicPartitions = Partitions.Count == 0 ? [] : [new() { TopicId = _topicId, Partitions = Partitions }],
        });

        if (epoch == StaticLeaveEpoch)
        {
            // A static member leaves to restart, and gets a new id. The coordinator forgets in which epochs it received its partitions.
            MemberId = $"{Name}-{++_restarts}";
        }

        // The group is not found if its last member of this protocol was removed, and it has become a classic group again.
        if (epoch < JoinEpoch || response?.ErrorCode is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId or ErrorCode.GroupIdNotFound)
        {
            (Epoch, Partitions) = (JoinEpoch, []);
        }
        else if (response?.ErrorCode == ErrorCode.None)
        {
            Epoch = response.MemberEpoch;
            if (response.Assignment is { } assignment)
            {
                (_topicId, Partitions) = assignment.TopicPartitions is [var topic] ? (topic.TopicId, topic.Partitions) : (_topicId, []);
            }

            Ledger.OnAssigned(Name, Epoch, Partitions, askedAt, Client.NowMs);
        }

        Client.Log($"{Name} sent epoch {epoch}: {response?.ErrorCode}; has partitions [{string.Join(',', Partitions)}] in epoch {Epoch}");
    }
}
