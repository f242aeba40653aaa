using System.Text.Json.Serialization;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Backups;

/// <summary>Names all points and, through its indexes, all packs. Replacing it is what makes a round count. Immutable.</summary>
internal sealed record PointList : BackupDocument
{
    public const string Name = "points.json";

    /// <summary>The folder of its objects. A list that is begun anew has another, so it deletes nothing of a lost one.</summary>
    public required Guid Series { get; init; }

    public required RestorePoint Latest { get; init; }

    public required IReadOnlyList<KeptPoint> Kept { get; init; }

    /// <summary>Reading them and their packs in order gives each log's batches in order.</summary>
    public required IReadOnlyList<string> Indexes { get; init; }

    public long IntervalMs { get; init; }

    /// <summary>The round whose objects were last swept.</summary>
    public long SweptRound { get; init; }

    /// <summary>When the last round began that found new records.</summary>
    public long GrewAtMs { get; init; }

    /// <summary>When it took the place of a lost list, which may have kept any topic that was deleted by then.</summary>
    public long? ReplacedLostAtMs { get; init; }

    /// <summary>False if release 0.5.0 has written the list, because its operator has not agreed to pay for a history.</summary>
    public bool HasDefaultHistory { get; init; }

    /// <summary>The length of the history in the last round.</summary>
    public long HistoryMs { get; init; }

    /// <summary>When a sweep last erased all records that no point needs.</summary>
    public long ErasedAtMs { get; init; }

    /// <summary>The size of the packs, indexes and points; null until a sweep has measured a list of release 0.5.0.</summary>
    public long? Bytes { get; init; }

    /// <summary>The tiered offsets that earlier points may need, although the latest point does not.</summary>
    public IReadOnlyList<HeldOffsets>? Held { get; init; }

    /// <summary>All points, the oldest first. The latest point has no object, so its name is empty.</summary>
    [JsonIgnore]
    public IEnumerable<KeptPoint> Points => Kept.OrderBy(static kept => kept.Round).Append(KeptPoint.Of(Latest, "", Latest.TakenAtMs));

    /// <summary>The newest point that is consistent, except perhaps for offline partitions.</summary>
    [JsonIgnore]
    public KeptPoint? LastUsable => Points.LastOrDefault(static point => point is { IsWhole: true, IsUsable: true });

    /// <summary>Null if the latest point is consistent, or no kept point is.</summary>
    [JsonIgnore]
    public KeptPoint? LastConsistent => Kept.FirstOrDefault(static kept => kept.Reason == KeptFor.Consistency);

    [JsonIgnore]
    public long? ConsistentAtMs => Latest.Flaw is null ? Latest.TakenAtMs : LastConsistent?.TakenAtMs;
}

/// <summary>The state of the cluster that one round has saved. Immutable.</summary>
internal sealed record RestorePoint : BackupDocument
{
    public required long Round { get; init; }

    /// <summary>When the round began. A consistent point has all that was committed before.</summary>
    public required long TakenAtMs { get; init; }

    public required ClusterBackup Cluster { get; init; }

    public required IReadOnlyList<SavedLog> Logs { get; init; }

    /// <summary>The topics whose records are not saved.</summary>
    public required IReadOnlyList<Guid> Excluded { get; init; }

    /// <summary>A sentence that says why the logs do not belong together; null if the point is consistent.</summary>
    public string? Flaw { get; init; }

    /// <summary>Null unless partitions without a leader are the only flaw. All other logs then belong together.</summary>
    public IReadOnlyList<OfflineLog>? Offline { get; init; }

    /// <summary>The point has nothing that happened after this time. Release 0.5.0 does not record it.</summary>
    public long? MarkedAtMs { get; init; }

    [JsonIgnore]
    public PointGrade Grade => (Flaw, Offline) switch
    {
        (null, _) => PointGrade.Consistent,
        (_, null) => PointGrade.Flawed,
        _ => PointGrade.ConsistentExceptOffline,
    };
}

internal sealed record OfflineLog(Guid TopicId, int Partition);

/// <summary>What a point has of one partition.</summary>
internal sealed record SavedLog(Guid TopicId, int Partition, LogCopy Copy)
{
    /// <summary>A new copy, which replaces the other when it has caught up.</summary>
    public LogCopy? Draft { get; init; }

    [JsonIgnore]
    public (Guid TopicId, int Partition) Key => (TopicId, Partition);

    [JsonIgnore]
    public IEnumerable<LogCopy> Copies => Draft is null ? [Copy] : [Copy, Draft];
}

/// <summary><paramref name="End"/> is exclusive.</summary>
internal sealed record CopyGap(long Start, long End);

/// <summary>A copy of a log, which only grows at its end and shrinks at its start.</summary>
/// <param name="Generation">The round in which it was begun. Its ranges in the packs carry this number.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="From">The records below it are in tiered segments, and the others in packs.</param>
/// <param name="End">Exclusive.</param>
internal sealed record LogCopy(long Generation, long Start, long From, long End)
{
    /// <summary>The leader epoch of the last record, or -1.</summary>
    public int LastEpoch { get; init; } = -1;

    /// <summary>The tiered segment that ends at <see cref="From"/>.</summary>
    public Guid? After { get; init; }

    /// <summary>All that was packed for it.</summary>
    public long Bytes { get; init; }

    /// <summary>The round in which it was begun, or last up to date.</summary>
    public long Round { get; init; }

    /// <summary>When that round began.</summary>
    public long AsOfMs { get; init; }

    /// <summary>The producers whose transactions commit if they are open at the end. All others abort.</summary>
    public IReadOnlyList<long>? Commits { get; init; }

    /// <summary>Whether the store has lost a part of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDamaged { get; init; }

    /// <summary>Whether any of the packed batches belongs to a transaction.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasTransactions { get; init; }

    /// <summary>Spans the offsets that no pack has, because they were damaged on the leader.</summary>
    public CopyGap? Gap { get; init; }

    /// <summary>When late records arrived, by offset. Null if the log has none.</summary>
    public IReadOnlyList<Arrival>? Arrivals { get; init; }

    /// <summary>Returns the arrival that counts for the records just below an offset.</summary>
    public Arrival? ArrivalBelow(long end) => Arrivals?.Select(static one => (Arrival?)one).LastOrDefault(one => one?.Offset < end);

    public bool Needs(PackRange range) => range.Generation == Generation && Math.Max(range.Start, From) < Math.Min(range.End, End);
}
