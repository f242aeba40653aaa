using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// A member's session in the classic protocol: its id and generation, when the coordinator last responded, and when it may send the next request. Guarded by
/// the lock of the membership that owns it.
/// </summary>
internal sealed class ClassicSession(ConsumerOptions options, Backoff backoff)
{
    public const int NoGeneration = -1;

    private int _failures;
    private int _term;
    private long _lastHeardMs;
    private long _nextHeartbeatMs;

    /// <summary>Empty until the coordinator assigns one.</summary>
    public string MemberId { get; set; } = "";

    public int Generation { get; private set; } = NoGeneration;

    /// <summary>Name of the assignor that the coordinator chose for the group.</summary>
    public string? Protocol { get; private set; }

    public bool IsTaken => Generation != NoGeneration;

    /// <summary>End of the back-off after a failure: no request before then.</summary>
    public long NotBeforeMs { get; private set; }

    public long HeartbeatDueMs => Math.Max(_nextHeartbeatMs, NotBeforeMs);

    public MemberIdentity Identity => IsTaken ? Latest : MemberIdentity.Outside;

    /// <summary>The last identity in the group, even if the membership has been lost since.</summary>
    public MemberIdentity Latest { get; private set; } = MemberIdentity.Nobody;

    public void Take(string memberId, int generation, string? protocol, long nowMs)
    {
        OnConfirmed(nowMs);
        (MemberId, Generation, Protocol) = (memberId, generation, protocol);
        Latest = new(memberId, generation, options.GroupInstanceId, false) { Term = _term };
    }

    /// <summary>Reads the assignment that the leader made and the coordinator passes on.</summary>
    /// <exception cref="KafkaException">The assignment was made by an assignor other than the chosen one, or cannot be read.</exception>
    public List<TopicPartition> Read(SyncGroupResponse sync)
    {
        if ((sync.ProtocolType ?? ClassicRequests.ProtocolType) != ClassicRequests.ProtocolType || (sync.ProtocolName ?? Protocol) != Protocol)
        {
            throw new KafkaException(ErrorCode.InconsistentGroupProtocol, $"Group {options.GroupId}: the coordinator responded with the protocol {sync.ProtocolType} {sync.ProtocolName} instead of {Protocol}.");
        }

        try
        {
            return ConsumerProtocolCodec.DecodeAssignment(sync.Assignment);
        }
        catch (ProtocolException e)
        {
            throw new KafkaException(ErrorCode.InconsistentGroupProtocol, $"Group {options.GroupId}: the assignment cannot be read: {e.Message}", e);
        }
    }

    /// <summary>The coordinator has confirmed the membership, which restarts the session timeout.</summary>
    public void OnConfirmed(long nowMs)
    {
        _failures = 0;
        NotBeforeMs = 0;
        _lastHeardMs = nowMs;
    }

    public void ScheduleHeartbeat(long nowMs) => _nextHeartbeatMs = nowMs + options.HeartbeatIntervalMs;

    public void Pause(long nowMs) => NotBeforeMs = nowMs + backoff.After(++_failures);

    /// <summary>Whether the session has timed out, so that the coordinator may have removed the member.</summary>
    public bool IsExpired(long nowMs) => IsTaken && nowMs - _lastHeardMs >= options.SessionTimeoutMs;

    /// <summary>The application has left the group on purpose: forgets the last identity as well.</summary>
    public void Forget()
    {
        Leave(keepsId: false);
        Latest = MemberIdentity.Nobody;
    }

    public void Leave(bool keepsId)
    {
        _term++;
        MemberId = keepsId ? MemberId : "";
        Generation = NoGeneration;
        Protocol = null;
        _failures = 0;
        NotBeforeMs = 0;
    }
}
