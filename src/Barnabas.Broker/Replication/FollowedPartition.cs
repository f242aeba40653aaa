namespace Barnabas.Broker.Replication;

/// <summary>One partition of a <see cref="FetchPlan"/>: what to ask its leader for next. Owned by the plan.</summary>
internal sealed class FollowedPartition(Guid topicId, int index, int leaderEpoch)
{
    public Guid TopicId { get; } = topicId;

    public int Index { get; } = index;

    /// <summary>The leader that is asked leads in this epoch.</summary>
    public int LeaderEpoch { get; } = leaderEpoch;

    /// <summary>The end of this broker's log, or <see cref="UnconfirmedFrom"/>.</summary>
    public long Offset { get; set; }

    /// <summary>Where the records without an epoch begin that this leader may not have. Null if there are none.</summary>
    public long? UnconfirmedFrom { get; set; }

    /// <summary>The epoch of the last record below it, by which the leader notices that the logs have diverged; -1 if there is none.</summary>
    public int LastEpoch { get; set; } = -1;

    public long LogStart { get; set; }

    /// <summary>When it last got on, counted in moves of all partitions of the plan.</summary>
    public long LastMove { get; set; }

    /// <summary>How often in a row the leader had an error for it.</summary>
    public int Failures { get; set; }

    /// <summary>Whether the log has records above <see cref="Offset"/> that the next fetch must not confirm yet, because their flush has failed.</summary>
    public bool NeedsFlush { get; set; }

    /// <summary>Whether it is left out because enough has been copied, or because the replica is withdrawn.</summary>
    public bool IsResting { get; set; }

    /// <summary>Until when it is left out if the replica is withdrawn.</summary>
    public long WithdrawnUntilMs { get; set; }

    /// <summary>Whether a request has named it yet.</summary>
    public bool WasAsked { get; set; }

    /// <summary>Whether the fetch session has it.</summary>
    public bool IsInSession { get; set; }

    /// <summary>Whether the next request has to name it, because it is new in the session or asks for something else.</summary>
    public bool IsChanged { get; set; }
}
