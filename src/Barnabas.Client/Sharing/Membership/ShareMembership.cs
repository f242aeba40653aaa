using Barnabas.Client.Errors;
using Barnabas.Client.Sharing.Sessions;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Client.Sharing.Membership;

/// <summary>
/// Decides when a member of a share group sends a heartbeat, and what it says. Nothing is ever revoked in a share group, so an assignment applies as soon as it
/// arrives. Pure logic; one heartbeat is in flight at a time.
/// </summary>
internal sealed class ShareMembership(string group, string memberId, string rack, Backoff backoff)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;

    /// <summary>The coordinator assigns a partition only after it has stored its state, which takes far less than a heartbeat interval.</summary>
    private const int FirstIntervalMs = 50;

    private const int ShortestIntervalMs = 10;
    private const int MaxDoublings = 16;

    private string[] _topics = [];
    private bool _mustSendTopics;
    private bool _mayBeMember;
    private int _epoch = JoinEpoch;
    private int _failures;
    private int _sinceChange;
    private long _dueMs = long.MinValue;

    public string MemberId => memberId;

    /// <summary>Replaced whenever it changes.</summary>
    public IReadOnlyList<PartitionId> Assignment { get; private set; } = [];

    /// <summary>When to send the next heartbeat; <see cref="long.MaxValue"/> for a consumer that is out of the group and wants to be.</summary>
    public long DueMs => _topics.Length > 0 ? _dueMs : _mayBeMember ? long.MinValue : long.MaxValue;

    /// <summary>With no topics, the member leaves.</summary>
    public void Subscribe(IEnumerable<string> topics)
    {
        string[] sorted = [.. topics.Order(StringComparer.Ordinal)];
        if (!sorted.SequenceEqual(_topics))
        {
            (_topics, _mustSendTopics, _sinceChange, _dueMs) = (sorted, true, 0, long.MinValue);
        }
    }

    /// <summary>Returns the next heartbeat. Leaving is announced only once: if that fails, the member's session times out.</summary>
    public ShareGroupHeartbeatRequest Request()
    {
        var request = new ShareGroupHeartbeatRequest { GroupId = group, MemberId = memberId, MemberEpoch = _epoch };
        _mayBeMember = _topics.Length > 0;
        if (!_mayBeMember)
        {
            request.MemberEpoch = LeaveEpoch;
            Restart();
        }
        else if (_mustSendTopics)
        {
            request.SubscribedTopicNames = [.. _topics];
            request.RackId = rack.Length > 0 ? rack : null;
            _mustSendTopics = false;
        }

        return request;
    }

    /// <summary>Returns the failure, if the response has one.</summary>
    public KafkaException? OnResponse(ShareGroupHeartbeatRequest request, ShareGroupHeartbeatResponse response, long nowMs)
    {
        if (response.ErrorCode != ErrorCode.None)
        {
            // The group was deleted while this member was cut off. Only the response to a join means that the id belongs to another type of group.
            ErrorCode error =
                response.ErrorCode == ErrorCode.GroupIdNotFound && request.MemberEpoch != JoinEpoch ? ErrorCode.UnknownMemberId : response.ErrorCode;
            if (IsFenced(error))
            {
                Restart();
            }

            OnFailure(nowMs);
            return ShareErrors.OfGroup(group, error, response.ErrorMessage);
        }

        if (request.MemberEpoch == LeaveEpoch)
        {
            return null;
        }

        (_epoch, _failures) = (response.MemberEpoch, 0);
        if (response.Assignment is { } assignment)
        {
            PartitionId[] assigned =
                [.. assignment.TopicPartitions.SelectMany(static topic => topic.Partitions.Select(index => new PartitionId(topic.TopicId, index)))];
            Assignment = assigned.SequenceEqual(Assignment) ? Assignment : assigned;
        }

        // A subscription that changed while the request was in flight is still due.
        if (!_mustSendTopics)
        {
            long interval = Math.Max(response.HeartbeatIntervalMs, ShortestIntervalMs);
            bool awaitsTopic = Assignment.DistinctBy(static partition => partition.TopicId).Count() < _topics.Length || _sinceChange == 0;
            _dueMs = nowMs + (awaitsTopic ? ExponentialBackoff.After(_sinceChange + 1, FirstIntervalMs, interval) : interval);
            _sinceChange = Math.Min(_sinceChange + 1, MaxDoublings);
        }

        return null;
    }

    /// <summary>The next heartbeat repeats the subscription, which makes the coordinator repeat the assignment that the lost response may have had.</summary>
    public void OnFailure(long nowMs)
    {
        _mustSendTopics = true;
        _dueMs = nowMs + backoff.After(++_failures);
    }

    /// <summary>Whether the coordinator has dropped the member, which then joins again by itself.</summary>
    public static bool IsFenced(ErrorCode error) => error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch;

    private void Restart() => (_epoch, _sinceChange, _mustSendTopics, Assignment) = (JoinEpoch, 0, true, []);
}
