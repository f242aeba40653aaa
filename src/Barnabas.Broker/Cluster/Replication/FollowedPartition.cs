using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Replication;

/// <summary>One partition of a <see cref="FetchPlan"/>: what to fetch from its leader next. Owned by the plan.</summary>
internal sealed class FollowedPartition(Guid topicId, int index, int leaderEpoch)
{
    /// <summary>
    /// A fetch offset beyond every log. The leader responds with a diverging epoch and its log start offset, and does not count
    /// such a fetch towards the ISR.
    /// </summary>
    public const long ProbeOffset = long.MaxValue;

    public Guid TopicId { get; } = topicId;

    public int Index { get; } = index;

    /// <summary>The epoch of the leader that it is fetched from.</summary>
    public int LeaderEpoch { get; } = leaderEpoch;

    /// <summary>The end of this broker's log, <see cref="UnconfirmedFrom"/> or <see cref="ProbeOffset"/>.</summary>
    public long Offset { get; set; }

    /// <summary>The first offset of the records without an epoch that this leader may not have. Null if there are none.</summary>
    public long? UnconfirmedFrom { get; set; }

    /// <summary>Whether <see cref="Offset"/> is where damage begins, which has to be cut off before anything is appended.</summary>
    public bool IsAtDamage { get; set; }

    /// <summary>Whether the next fetch has to be at <see cref="ProbeOffset"/>, because the damage took the place of the first probe.</summary>
    public bool ProbesNext { get; set; }

    /// <summary>The epoch of the last record below <see cref="Offset"/>, which lets the leader detect that the logs have diverged; -1 if there is none.</summary>
    public int LastEpoch { get; set; } = -1;

    public long LogStart { get; set; }

    /// <summary>The deletion that the leader may have missed. Null once the leader has served a fetch.</summary>
    public RecordDeletion? Deletion { get; set; }

    /// <summary>When it last made progress, as a count of the moves of all partitions in the plan.</summary>
    public long LastMove { get; set; }

    /// <summary>The number of consecutive errors that the leader returned for it.</summary>
    public int Failures { get; set; }

    /// <summary>The latest flush of its log that the fetcher has started.</summary>
    public Task Flush { get; set; } = Task.CompletedTask;

    /// <summary>Null unless it is fetched ahead of its flushes.</summary>
    public FetchRun? Run { get; set; }

    /// <summary>
    /// The log's end after the latest append, if that was below the leader's high watermark. A fetch from there neither commits
    /// records nor admits the replica to the ISR, so it needs no flush.
    /// </summary>
    public long? BehindAt { get; set; }

    /// <summary>The latest step towards skipping the leader's remote records, or null.</summary>
    public RemoteLookup? Lookup { get; set; }

    /// <summary>Since when it is left out of the requests because a flush is due, or null.</summary>
    public long? FlushingSinceMs { get; set; }

    /// <summary>Whether it is suspended because it is throttled or the replica is withdrawn.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>Until when it is suspended if the replica is withdrawn.</summary>
    public long WithdrawnUntilMs { get; set; }

    /// <summary>Whether a request has included it yet.</summary>
    public bool WasAsked { get; set; }

    /// <summary>Whether the fetch session has it.</summary>
    public bool IsInSession { get; set; }

    /// <summary>Whether the next request has to include it, because it is new in the session or its fetch position has changed.</summary>
    public bool IsChanged { get; set; }

    public Backlog Backlog { get; set; }

    /// <summary>Returns a copy for another plan, which has not asked for the partition yet.</summary>
    public FollowedPartition ForAnotherPlan()
    {
        var copy = (FollowedPartition)MemberwiseClone();
        copy.WasAsked = false;
        copy.IsInSession = false;
        copy.IsChanged = false;
        copy.IsSuspended = false;
        copy.LastMove = 0;
        copy.Run = null;
        return copy;
    }

    /// <summary>
    /// Updates <see cref="Backlog"/> after a response, and returns whether the partition has to change its fetcher. It is
    /// outside the ISR in both directions, so commits seldom wait meanwhile.
    /// </summary>
    /// <param name="isBehind">Whether committed records are still missing; null after an error.</param>
    /// <param name="wasLarge">Whether the response was large enough to delay other partitions.</param>
    public bool ChangesFetcher(bool? isBehind, bool wasLarge)
    {
        bool wasApart = Backlog == Backlog.Apart;
        Backlog = (Backlog, isBehind) switch
        {
            (Backlog.None, true) when wasLarge => Backlog.Apart,
            (Backlog.Apart, false) => Backlog.Remainder,
            (Backlog.Apart, null) or (Backlog.Remainder, false) => Backlog.None,
            _ => Backlog,
        };
        return wasApart != (Backlog == Backlog.Apart);
    }
}
