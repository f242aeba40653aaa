namespace Barnabas.Broker.Backups;

/// <summary>Each step ends on all brokers before the next begins, so no clocks are compared. The numbers go over the wire.</summary>
internal enum RoundStep
{
    /// <summary>Notes which logs the broker leads, and their starts. A later start could be beyond a group's saved offset.</summary>
    Prepare = 0,

    HoldCommits = 1,

    /// <summary>Notes the ends of the logs with groups' positions. They come first, so that none is ahead of its output.</summary>
    MarkGroups = 2,

    MarkOthers = 3,

    ReleaseCommits = 4,

    /// <summary>Uploads the records below the marks.</summary>
    Save = 5,

    /// <summary>Says that the point is in the store.</summary>
    Finish = 6,

    /// <summary>No part of a round: reads the id of the broker's store.</summary>
    IdentifyStore = 7,

    /// <summary>No part of a round: a stopping broker requests one from the leader, which responds when it has ended.</summary>
    Request = 8,
}

/// <summary>A step that the leader of a round asks of a broker. <paramref name="Token"/> is new for each attempt. Immutable.</summary>
internal sealed record RoundQuery(RoundStep Step, long Token)
{
    /// <summary>How long a commit may be held, or the uploads may go on.</summary>
    public int LimitMs { get; init; }

    public RoundSetup? Setup { get; init; }

    /// <summary>For <see cref="RoundStep.Save"/>: what the last point has of the broker's logs.</summary>
    public IReadOnlyList<SavedLog>? Logs { get; init; }

    /// <summary>For <see cref="RoundStep.Save"/>: the logs to leave out, because their leader may have changed before the mark.</summary>
    public IReadOnlyList<LedLog>? Outdated { get; init; }

    /// <summary>In the first step and the last: the newest consistent point.</summary>
    public PointAge? Consistent { get; init; }

    /// <summary>For <see cref="RoundStep.Finish"/>: the size of the backup.</summary>
    public long? Bytes { get; init; }
}

/// <summary>When a point was taken, and how long ago that is by the clock of the round's leader.</summary>
internal sealed record PointAge(long TakenAtMs, long AgeMs);

internal sealed record RoundSetup(Guid Backup, Guid Series, long Round, long TakenAtMs, IReadOnlyList<Guid> Excluded)
{
    /// <summary>Copies of compacted logs that were begun before this round are made again, if compaction has changed the log.</summary>
    public long RenewsBefore { get; init; }
}

internal sealed record RoundReply
{
    /// <summary>A sentence that says why the broker drops out of the round.</summary>
    public string? Error { get; init; }

    /// <summary>After <see cref="RoundStep.Prepare"/>, the logs to save. After the release, the coordinators that kept still.</summary>
    public IReadOnlyList<LedLog>? Led { get; init; }

    /// <summary>Whether a commit has gone on before the release.</summary>
    public bool HasTimedOut { get; init; }

    /// <summary>Whether the broker has begun to lead a partition between the first step and the release.</summary>
    public bool HasNewRoles { get; init; }

    /// <summary>For <see cref="RoundStep.IdentifyStore"/>; null if the store has none.</summary>
    public Guid? StoreId { get; init; }

    public IReadOnlyList<OpenCommit>? Commits { get; init; }

    public IReadOnlyList<LogOutcome>? Outcomes { get; init; }

    public IReadOnlyList<Pack>? Packs { get; init; }

    /// <summary>Whether the time for uploads has run out.</summary>
    public bool HasMore { get; init; }
}

internal sealed record LedLog(Guid TopicId, int Partition, int LeaderEpoch);

/// <summary>A partition that may lack the marker of a committed transaction.</summary>
internal sealed record OpenCommit(string Topic, int Partition, long ProducerId);

internal sealed record LogOutcome(SavedLog Log)
{
    /// <summary>A clause that says why the copy has not reached the mark; null if it has.</summary>
    public string? Shortfall { get; init; }

    /// <summary>Whether the copy replaces one with records that the log no longer has.</summary>
    public bool HasLost { get; init; }
}
