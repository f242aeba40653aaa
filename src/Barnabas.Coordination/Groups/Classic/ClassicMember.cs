using System.Collections.Immutable;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>A member of a classic group, from joining until it leaves, fails or is replaced. Owned by its group.</summary>
internal sealed class ClassicMember
{
    public required string Id { get; init; }

    /// <summary>The <c>group.instance.id</c> of a static member.</summary>
    public string? InstanceId { get; init; }

    public required string ClientId { get; init; }

    public required string ClientHost { get; init; }

    public required string ProtocolType { get; init; }

    public required int SessionTimeoutMs { get; set; }

    public required int RebalanceTimeoutMs { get; set; }

    /// <summary>The protocols in the member's order of preference. Only the group changes them, because it keeps counts of them.</summary>
    public required ImmutableArray<ClassicProtocol> Protocols { get; set; }

    /// <summary>The member's assignment; empty until the leader has provided one.</summary>
    public ReadOnlyMemory<byte> Assignment { get; set; }

    public bool IsStatic => InstanceId is not null;

    public bool AwaitsJoin => Join is not null;

    public bool AwaitsSync => Sync is not null;

    internal JoinAttempt? Join { get; set; }

    internal PendingReply<SyncGroupResponse>? Sync { get; set; }

    /// <summary>
    /// Whether the member has not been part of a generation yet. Such a member does not know its id and cannot send heartbeats, so it is dropped
    /// after a while even if it is waiting.
    /// </summary>
    internal bool IsNew { get; set; }

    /// <summary>The <c>Decision.ElapsedMs</c> of the member's last heartbeat; null before the first.</summary>
    internal long? LastHeartbeatMs { get; set; }

    /// <summary>The time between the member's last two heartbeats. The classic protocol does not tell the interval.</summary>
    internal int HeartbeatGapMs { get; set; }

    /// <summary>Whether an expired session is ignored, because the member is waiting for a response from the coordinator.</summary>
    internal bool IsExcused => !IsNew && (AwaitsJoin || AwaitsSync);

    /// <summary>The member's metadata for a protocol, or null if it does not support the protocol.</summary>
    public ReadOnlyMemory<byte>? Metadata(string protocol)
    {
        foreach (ClassicProtocol offered in Protocols)
        {
            if (offered.Name == protocol)
            {
                return offered.Metadata;
            }
        }

        return null;
    }

    internal bool Offers(ImmutableArray<ClassicProtocol> protocols) => Protocols.AsSpan().SequenceEqual(protocols.AsSpan());

    /// <summary>The same static member under another id, as last recorded, with no request waiting.</summary>
    internal ClassicMember WithId(string id) => new()
    {
        Id = id,
        InstanceId = InstanceId,
        ClientId = ClientId,
        ClientHost = ClientHost,
        ProtocolType = ProtocolType,
        SessionTimeoutMs = SessionTimeoutMs,
        RebalanceTimeoutMs = RebalanceTimeoutMs,
        Protocols = Protocols,
        Assignment = Assignment,
    };
}
