namespace Barnabas.Cli.Restoring.Backups;

/// <summary>What a restore brings back and what it loses, for the operator. Immutable.</summary>
internal sealed record RestoreReport
{
    /// <summary>Without those of the cluster's own topics.</summary>
    public required IReadOnlyList<PartitionReport> Partitions { get; init; }

    public required IReadOnlyList<AbortReport> Aborted { get; init; }

    public required IReadOnlyList<OffsetReport> Offsets { get; init; }

    public required int Schemas { get; init; }

    public required int Subjects { get; init; }

    /// <summary>Whole sentences.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    /// <summary>Sentences that name what the store should have, but lacks.</summary>
    public IReadOnlyList<string>? Damage { get; init; }

    /// <summary>Whether transactions are whole or absent, and no group is ahead of its output.</summary>
    public bool IsConsistent { get; init; }

    /// <summary>Whether that holds at least for the partitions that were online.</summary>
    public bool IsUsable { get; init; }
}

/// <summary>The offsets from <paramref name="Start"/> to <paramref name="End"/> (exclusive) come back, except for the holes.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's index.</param>
/// <param name="IsTiered">Whether the topic is tiered.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="End">Abort markers come after it.</param>
/// <param name="Holes">Ranges that no segment or pack holds.</param>
/// <param name="Lost">How many of the offsets that the partition is known to have had do not come back.</param>
internal sealed record PartitionReport(
    string Topic, int Partition, bool IsTiered, long Start, long End, IReadOnlyList<Hole> Holes, long Lost);

/// <summary><paramref name="End"/> is exclusive.</summary>
internal sealed record Hole(long Start, long End)
{
    public bool IsWithin(Hole other) => Start >= other.Start && End <= other.End;

    public override string ToString() => $"{Start} to {End - 1}";
}

internal sealed record AbortReport(string Topic, int Partition, long ProducerId, long FirstOffset);

internal sealed record OffsetReport(string Group, string Topic, int Partition, long Committed, long Restored);
