using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>One member of a share group: its heartbeats, its view of the leaders, and a <see cref="ShareSession"/> with each broker.</summary>
internal sealed class ShareConsumer
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;

    private readonly ShareGroup _group;
    private readonly Client _control;
    private readonly Client _fetching;
    private readonly Dictionary<string, TopicRoute> _routes;
    private readonly GroupCoordinatorRoute _coordinator;
    private SourcePartition[] _assigned = [];
    private int _epoch = JoinEpoch;

    /// <param name="id">The member id.</param>
    /// <param name="group">Its group.</param>
    /// <param name="control">Has the connections for heartbeats and metadata, which must not wait behind a long poll.</param>
    /// <param name="fetching">Has the connections of the sessions.</param>
    public ShareConsumer(string id, ShareGroup group, Client control, Client fetching)
    {
        (Id, _group, _control, _fetching) = (id, group, control, fetching);
        _routes = group.Topics.ToDictionary(static topic => topic.Name, topic => new TopicRoute(control, topic));
        _coordinator = new(control, group.Plan.Group);
    }

    public string Id { get; }

    public bool HasPartitions => _assigned.Length > 0;

    /// <summary>Whether it closes its sessions and leaves the group.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>Whether it has stopped without a word.</summary>
    public bool HasVanished { get; private set; }

    /// <summary>Set it when a broker says that it does not lead a partition, or does not respond.</summary>
    public bool NeedsMetadata { get; set; } = true;

    /// <summary>Returns the assigned partitions that a broker leads, as far as this member knows.</summary>
    public SourcePartition[] AssignedOn(int node) =>
        IsLeaving ? [] : [.. _assigned.Where(one => _routes[one.Topic] is var route && route.Id != Guid.Empty && route.LeaderOf(one.Index) == node + 1)];

    /// <summary>Returns when the member has left or vanished.</summary>
    public async Task RunAsync()
    {
        foreach (int node in Enumerable.Range(0, _fetching.Nodes))
        {
            _fetching.Start(new ShareSession(this, _group, _fetching, node).RunAsync);
        }

        _control.Start(FollowLeadersAsync);
        while (!_group.Misbehaves(_control, 2))
        {
            await HeartbeatAsync(_epoch);

            // Now and then it outlasts its session, and continues to fetch meanwhile.
            await _control.PauseAsync(TimeSpan.FromMilliseconds(2 * (_group.Misbehaves(_control, 2) ? QueuePlan.SessionMs : QueuePlan.HeartbeatMs)));
        }

        IsLeaving = _control.Chance(40);
        HasVanished = !IsLeaving;
        _control.Log($"{Id} {(IsLeaving ? "leaves" : "vanishes")}");
        if (IsLeaving)
        {
            await HeartbeatAsync(LeaveEpoch);
        }
        else if (_control.Chance(60))
        {
            // A killed process closes its connections. A machine without power does not.
            Enumerable.Range(0, _fetching.Nodes).ToList().ForEach(_fetching.Disconnect);
        }
    }

    private async Task FollowLeadersAsync()
    {
        while (!IsLeaving && !HasVanished)
        {
            if (NeedsMetadata || _control.Chance(10))
            {
                NeedsMetadata = false;
                foreach (TopicRoute route in _routes.Values)
                {
                    await route.RefreshAsync();
                }
            }

            await _control.PauseAsync(TimeSpan.FromMilliseconds(500));
        }
    }

    private async Task HeartbeatAsync(int epoch)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = _group.Plan.Group,
            MemberId = Id,
            MemberEpoch = epoch,
            SubscribedTopicNames = epoch == JoinEpoch || _coordinator.IsLost ? [.. _routes.Keys] : null,
        };
        var response = await _coordinator.AskAsync(request, static response => response.ErrorCode);
        _group.CheckError(ApiKey.ShareGroupHeartbeat, response?.ErrorCode, response?.ErrorMessage);
        if (response?.ErrorCode is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId)
        {
            (_epoch, _assigned) = (JoinEpoch, []);
        }
        else if (response?.ErrorCode == ErrorCode.None)
        {
            _epoch = response.MemberEpoch;
            if (response.Assignment is { } assignment)
            {
                _assigned = [.. assignment.TopicPartitions.SelectMany(topic => topic.Partitions.Select(index => _group.Find(topic.TopicId, index)))];
                NeedsMetadata = true;
            }
        }

        _control.Log($"{Id} sent epoch {epoch}: {response?.ErrorCode}; has [{string.Join<SourcePartition>(',', _assigned)}] in epoch {_epoch}");
    }
}
