namespace Barnabas.Cli.Restoring;

/// <summary>The records of a key in one partition that matter to a revert. Compaction treats each partition alone. Owned by one task.</summary>
internal sealed class KeyChange(KeyedRecord first)
{
    /// <summary>Estimates the objects around the bytes of a record or a header.</summary>
    private const int Overhead = 160;

    public int Partition => Last.Partition;

    /// <summary>The key's last record before the period.</summary>
    public KeyedRecord? Earlier { get; set; }

    /// <summary>The same without the undecided records.</summary>
    public KeyedRecord? SurelyEarlier { get; set; }

    /// <summary>False if the partition has only records from before or after the period.</summary>
    public bool IsInPeriod { get; set; }

    /// <summary>Whether one of the key's records in the period may have come after it.</summary>
    public bool IsNearEnd { get; set; }

    /// <summary>Whether the period has deleted the key, in any partition, and that deletion stays.</summary>
    public bool IsErased { get; set; }

    /// <summary>The last record after the period that this revert has not written.</summary>
    public KeyedRecord? Later { get; set; }

    public KeyedRecord Last { get; set; } = first;

    public long AppendedAt { get; set; } = -1;

    /// <summary>Whether the revert has appended here after its last record in the key's other partitions.</summary>
    public bool IsAppendedLast { get; set; }

    /// <summary>Whether the period or the revert has written here. A record of the revert may overtake another writer's.</summary>
    public bool IsTouched => IsInPeriod || AppendedAt >= 0;

    public bool NeedsCorrection => IsTouched && !HaveSameContent(Wanted, Last);

    public KeyedRecord Wanted => Later ?? Reverted;

    public long Bytes =>
        Overhead + SizeOf(Earlier) + SizeOf(Last) + (ReferenceEquals(SurelyEarlier, Earlier) ? 0 : SizeOf(SurelyEarlier));

    public KeyFate Fate => this switch
    {
        { IsErased: true, Later: null, Earlier.Value: not null } => KeyFate.Erased,
        _ when HaveSameContent(Reverted, Last) => KeyFate.Unchanged,
        { Later: not null } => KeyFate.Spared,
        { Earlier.Value: not null } => KeyFate.Reverted,
        _ => KeyFate.Deleted,
    };

    public KeyedRecord Reverted => IsErased ? Tombstone : Earlier ?? Tombstone;

    public KeyedRecord Tombstone => Last with { Value = null, Headers = [] };

    public static bool HaveSameContent(KeyedRecord one, KeyedRecord other) => AreEqual(one.Value, other.Value)
        && (one.Value is null || (one.Headers.Count == other.Headers.Count && one.Headers.Zip(other.Headers).All(
            static pair => pair.First.Key == pair.Second.Key && AreEqual(pair.First.Value, pair.Second.Value))));

    private static bool AreEqual(byte[]? one, byte[]? other) => one is null || other is null ? one == other : one.AsSpan().SequenceEqual(other);

    private static long SizeOf(KeyedRecord? record) => record is null
        ? 0
        : Overhead + record.Key.Length + (record.Value?.Length ?? 0)
            + record.Headers.Sum(static header => Overhead + (2L * header.Key.Length) + (header.Value?.Length ?? 0));
}
