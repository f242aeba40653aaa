using System.Text.Json.Serialization;

namespace Barnabas.Broker.Backups;

/// <summary>The members that every object of a backup has. Immutable.</summary>
internal abstract record BackupDocument
{
    /// <summary>Later releases may add members without changing it.</summary>
    public const int FirstVersion = 1;

    /// <summary>For the metadata and the plan of a cluster with restore points.</summary>
    public const int VersionWithPoints = 2;

    [JsonPropertyOrder(-2)]
    public int Version { get; init; } = FirstVersion;

    /// <summary>The leader epoch or broker epoch that made a broker the writer. No writer replaces an object with a higher one.</summary>
    [JsonPropertyOrder(-1)]
    public required long WriterEpoch { get; init; }
}

/// <summary>Shows that a broker is running. It is written although nothing has changed.</summary>
internal sealed record Heartbeat : BackupDocument
{
    public required int BrokerId { get; init; }

    public required long WrittenAtMs { get; init; }

    public required long IntervalMs { get; init; }

    /// <summary>When the broker's last complete backup began; -1 if it has had none.</summary>
    public required long BackedUpAtMs { get; init; }
}

/// <summary>The offsets of all replicas on one broker, except for those that never had a record.</summary>
internal sealed record PositionsBackup : BackupDocument
{
    public required IReadOnlyList<SavedPosition> Positions { get; init; }
}

/// <summary>A replica's log start offset and high watermark.</summary>
internal sealed record SavedPosition(Guid TopicId, int Partition, int LeaderEpoch, long Start, long End);

/// <summary>The state in one partition of an internal topic.</summary>
internal abstract record LogBackup : BackupDocument
{
    /// <summary>The last committed record that it was made from. A restore does not write it.</summary>
    public SavedRecord? Last { get; init; }

    /// <summary>How many versions were superseded before it. A single node can lose records without a new leader epoch.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Losses { get; init; }

    public abstract bool IsEmpty();

    /// <summary>Adds what this version must remember of the one that it replaces.</summary>
    public virtual LogBackup After(LogBackup previous, bool isSuperseded) =>
        this with { Losses = previous.Losses + (isSuperseded ? 1 : 0) };
}

internal sealed record SavedRecord(long Offset, int LeaderEpoch);

/// <summary>
/// The committed offsets in one partition of <c>__consumer_offsets</c>, or the start offsets in one of <c>__share_group_state</c>.
/// </summary>
internal sealed record OffsetsBackup : LogBackup
{
    public required IReadOnlyList<SavedOffsets> Groups { get; init; }

    /// <summary>
    /// The offsets that the cluster has lost, and has not had since; null for none. A restore takes only these from superseded
    /// versions, because any other that is missing has been deleted or has expired.
    /// </summary>
    public IReadOnlyList<SavedOffsetKey>? Lost { get; init; }

    public override bool IsEmpty() => Groups.Count == 0;

    public override LogBackup After(LogBackup previous, bool isSuperseded)
    {
        var before = (OffsetsBackup)previous;
        SavedOffsetKey[] candidates = [.. before.Lost ?? [], .. isSuperseded ? before.Keys() : []];
        SavedOffsetKey[] lost = candidates.Length == 0 ? [] : [.. candidates.Except(Keys())];
        var next = (OffsetsBackup)base.After(previous, isSuperseded);
        return next with { Lost = lost.Length == 0 ? null : lost };
    }

    public IEnumerable<SavedOffsetKey> Keys() =>
        from saved in Groups
        from offset in saved.Offsets
        select new SavedOffsetKey(saved.Group, saved.TopicId, offset.Partition);
}

internal sealed record SavedOffsetKey(string Group, Guid TopicId, int Partition);

/// <summary>The offsets of one group in one topic.</summary>
internal sealed record SavedOffsets(string Group, Guid TopicId, IReadOnlyList<SavedOffset> Offsets);

internal sealed record SavedOffset(int Partition, long Offset, int LeaderEpoch, string Metadata)
{
    /// <summary>What a share group has settled above the offset, which one failing job may hold for weeks; null for nothing.</summary>
    public IReadOnlyList<SavedRange>? Settled { get; init; }
}

/// <summary>Offsets with both ends included.</summary>
internal sealed record SavedRange(long First, long Last);

/// <summary>The record batches of <c>_schemas</c> below its high watermark.</summary>
internal sealed record SchemasBackup : LogBackup
{
    public required byte[] Batches { get; init; }

    public override bool IsEmpty() => Batches.Length == 0;
}
