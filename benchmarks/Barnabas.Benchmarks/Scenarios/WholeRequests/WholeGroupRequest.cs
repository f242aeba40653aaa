using System.Buffers.Binary;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Messages;

namespace Barnabas.Benchmarks.Scenarios.WholeRequests;

/// <summary>A member of a classic group. Its requests are heartbeats, or commits of one partition.</summary>
internal sealed class WholeGroupRequest(bool commits) : WholeRequest
{
    private const string Group = "billing";
    private const long AnyOffset = 0x0102030405060708;

    private PreparedRequest _request = null!;
    private Memory<byte> _offsetField;
    private long _offset;

    protected override string Kind => commits ? "whole-offset-commit" : "whole-heartbeat";

    public override void Run()
    {
        if (commits)
        {
            BinaryPrimitives.WriteInt64BigEndian(_offsetField.Span, ++_offset);
        }

        _request.Call();
    }

    protected override async Task PrepareAsync()
    {
        // The admin client waits until the coordinator has loaded.
        var start = new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Topic, 0)] = new(0) };
        (await Cluster.Admin.AlterConsumerGroupOffsetsAsync(Group, start)).EnsureSuccess();
        var (member, generation) = Join();
        if (!commits)
        {
            _request = Prepare(new HeartbeatRequest { GroupId = Group, MemberId = member, GenerationId = generation }, 4);
            return;
        }

        var topic = new OffsetCommitRequest.OffsetCommitRequestTopic { Name = Topic, Partitions = [new() { CommittedOffset = AnyOffset }] };
        _request = Prepare(new OffsetCommitRequest { GroupId = Group, MemberId = member, GenerationIdOrMemberEpoch = generation, Topics = [topic] }, 9);
        _offsetField = _request.Field(AnyOffset);
    }

    protected override void Check()
    {
        if (commits)
        {
            _request.Checked<OffsetCommitResponse>();
        }
        else
        {
            _request.Checked<HeartbeatResponse>();
        }
    }

    private (string Member, int Generation) Join()
    {
        const int TimeoutMs = 300_000;
        var request = new JoinGroupRequest
        {
            GroupId = Group,
            SessionTimeoutMs = TimeoutMs,
            RebalanceTimeoutMs = TimeoutMs,
            ProtocolType = "budget",
            Protocols = [new() { Name = "any" }],
        };

        // Version 3 needs no second request with the member's id.
        PreparedRequest join = Prepare(request, 3);
        join.Call();
        var joined = join.Checked<JoinGroupResponse>();
        PreparedRequest sync = Prepare(new SyncGroupRequest { GroupId = Group, MemberId = joined.MemberId, GenerationId = joined.GenerationId }, 3);
        sync.Call();
        sync.Checked<SyncGroupResponse>();
        return (joined.MemberId, joined.GenerationId);
    }
}
