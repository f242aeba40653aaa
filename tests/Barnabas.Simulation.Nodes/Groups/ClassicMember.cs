using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>A member with the classic protocol and an eager assignor. It leaves, outlasts its session, and restarts without leaving. Some members are static.</summary>
internal sealed class ClassicMember : Member
{
    private const string ProtocolType = "consumer";
    private const string Assignor = "shuffle";
    private const short EmbeddedVersion = 3;

    private readonly string? _instanceId;
    private bool _mustJoin = true;

    public ClassicMember(string name, Client client, Routes routes, Func<Producer>? producer, OffsetLedger ledger)
        : base(name, client, routes, producer, ledger) => (MemberId, _instanceId) = ("", client.Chance(30) ? name : null);

    protected override async Task BeatAsync()
    {
        bool leaves = MemberId != "" && Misbehaves(6);
        if (leaves)
        {
            await LeaveAsync();
        }
        else if (_mustJoin)
        {
            await JoinAsync();
        }
        else
        {
            var request = new HeartbeatRequest { GroupId = Ledger.Group, GenerationId = Epoch, MemberId = MemberId, GroupInstanceId = _instanceId };
            Succeeds(ApiKey.Heartbeat, (await Client.AskAsync(Coordinator, ApiKey.Heartbeat, request))?.ErrorCode);
        }

        await (_mustJoin && !leaves ? Client.PauseAsync(TimeSpan.FromMilliseconds(HeartbeatMs)) : RestAsync(isAway: leaves));
    }

    private static byte[] Encode(IMessage message)
    {
        using var writer = new MessageWriter();
        message.Encode(writer, EmbeddedVersion);
        return [0, (byte)EmbeddedVersion, .. writer.WrittenMemory.Span];
    }

    private static List<int> Decode(ReadOnlyMemory<byte> assignment) => assignment.IsEmpty
        ? []
        : [.. ConsumerProtocolAssignment.Decode(assignment[sizeof(short)..], assignment.Span[1]).AssignedPartitions.SelectMany(static topic => topic.Partitions)];

    private async Task LeaveAsync()
    {
        var request = new LeaveGroupRequest { GroupId = Ledger.Group, Members = [new() { MemberId = MemberId, GroupInstanceId = _instanceId }] };
        (MemberId, Partitions, _mustJoin) = ("", [], true);
        if (Client.Chance(60))
        {
            await Client.AskAsync(Coordinator, ApiKey.LeaveGroup, request);
        }
    }

    private async Task JoinAsync()
    {
        Partitions = [];
        var joined = await Client.AskAsync(Coordinator, ApiKey.JoinGroup, new JoinGroupRequest
        {
            GroupId = Ledger.Group,
            SessionTimeoutMs = SessionMs,
            RebalanceTimeoutMs = SessionMs,
            MemberId = MemberId,
            GroupInstanceId = _instanceId,
            ProtocolType = ProtocolType,
            Protocols = [new() { Name = Assignor, Metadata = Encode(new ConsumerProtocolSubscription { Topics = [Routes.Topic] }) }],
        });
        if (joined?.ErrorCode is ErrorCode.None or ErrorCode.MemberIdRequired)
        {
            MemberId = joined.MemberId;
        }

        if (Succeeds(ApiKey.JoinGroup, joined?.ErrorCode))
        {
            Epoch = joined!.GenerationId;
            await (Misbehaves(5) ? RestAsync(isAway: true) : Task.CompletedTask);
            await SyncAsync(joined.Leader == MemberId && !joined.SkipAssignment ? Assign(joined.Members) : []);
        }
    }

    private List<SyncGroupRequest.SyncGroupRequestAssignment> Assign(List<JoinGroupResponse.JoinGroupResponseMember> members)
    {
        int[] owners = [.. Enumerable.Range(0, Routes.Partitions).Select(_ => Client.Random.Next(members.Count))];
        return [.. members.Select((member, index) => new SyncGroupRequest.SyncGroupRequestAssignment
        {
            MemberId = member.MemberId,
            Assignment = Encode(new ConsumerProtocolAssignment
            {
                AssignedPartitions = [new() { Topic = Routes.Topic, Partitions = [.. Enumerable.Range(0, Routes.Partitions).Where(partition => owners[partition] == index)] }],
            }),
        })];
    }

    private async Task SyncAsync(List<SyncGroupRequest.SyncGroupRequestAssignment> assignments)
    {
        long askedAt = Client.NowMs;
        var synced = await Client.AskAsync(Coordinator, ApiKey.SyncGroup, new SyncGroupRequest
        {
            GroupId = Ledger.Group,
            GenerationId = Epoch,
            MemberId = MemberId,
            GroupInstanceId = _instanceId,
            ProtocolType = ProtocolType,
            ProtocolName = Assignor,
            Assignments = assignments,
        });
        if (Succeeds(ApiKey.SyncGroup, synced?.ErrorCode))
        {
            (Partitions, _mustJoin) = (Decode(synced!.Assignment), false);
            Client.Log($"{Name} has partitions [{string.Join(',', Partitions)}] in generation {Epoch}");
            Ledger.OnAssigned(Name, Epoch, Partitions, askedAt, Client.NowMs);
        }
    }

    private bool Succeeds(ApiKey key, ErrorCode? error)
    {
        Client.Log($"{Name} '{MemberId}' in generation {Epoch}: {key}: {error}");

        // A static member is fenced by a late request of its own, and then restarts.
        if (error is ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId)
        {
            MemberId = "";
        }

        _mustJoin |= MemberId == "" || error is ErrorCode.RebalanceInProgress or ErrorCode.IllegalGeneration;
        return error == ErrorCode.None;
    }
}
