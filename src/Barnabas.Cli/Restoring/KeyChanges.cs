using Barnabas.Client.Records;
using Barnabas.Protocol.Records;

namespace Barnabas.Cli.Restoring;

/// <summary>A record of a compacted topic. A null value is a tombstone.</summary>
internal sealed record KeyedRecord(int Partition, long Offset, long Timestamp, byte[] Key, byte[]? Value, IReadOnlyList<Header> Headers)
{
    /// <summary>If it is set, records between this offset and <see cref="Offset"/> have been removed.</summary>
    public long? GapStart { get; init; }

    /// <summary>Whether the broker has set the timestamp.</summary>
    public bool HasAppendTime { get; init; }
}

/// <summary>What a revert does with a key that was written in its period.</summary>
internal enum KeyFate
{
    /// <summary>Its earlier value is appended.</summary>
    Reverted,

    /// <summary>It had no value, so a tombstone is appended.</summary>
    Deleted,

    /// <summary>It was written again after the period.</summary>
    Spared,

    /// <summary>It has its earlier value already.</summary>
    Unchanged,
}

/// <summary>
/// The keys that were written in a period, with the records that put them right. To bound its memory, it has only the keys whose
/// hashes lie in a range, which it halves when it is full. Does no I/O, and is owned by one task.
/// </summary>
internal sealed class KeyChanges
{
    private const long Hashes = 1L << 32;

    /// <summary>Estimates the objects around the bytes of a record or a header.</summary>
    private const int Overhead = 160;

    private readonly Dictionary<Slot, Change> _changes = [];
    private readonly TimeCut _since;
    private readonly TimeCut _until;
    private readonly long _firstHash;
    private long _endHash = Hashes;
    private long _bytes;

    private KeyChanges(TimeCut since, TimeCut until, long firstHash)
    {
        _since = since;
        _until = until;
        _firstHash = firstHash;
    }

    public bool HasAllKeys => _firstHash == 0 && _endHash == Hashes;

    public IEnumerable<(int Partition, KeyFate Fate)> Fates => OfPeriod.Select(static one => (one.Key.Partition, one.Value.Fate));

    /// <summary>How many keys may have had a removed record as their last one before the period.</summary>
    public int Doubtful => OfPeriod.Count(
        one => one.Value.Later is null && (one.Value.Earlier?.Offset ?? -1) < _since.LastMissing(one.Key.Partition));

    /// <summary>How many keys would get another value if the undecided writes at the period's start were wrong.</summary>
    public int UndecidedAtStart => _changes.Values.Count(
        static change => change.Later is null && !HaveSameContent(change.Reverted, change.SurelyEarlier ?? change.Tombstone));

    /// <summary>How many keys would get another value if the undecided writes at the period's end were correct.</summary>
    public int UndecidedAtEnd => _changes.Values.Count(
        static change => change is { IsNearEnd: true, Fate: KeyFate.Reverted or KeyFate.Deleted });

    /// <summary>The records that must be appended now.</summary>
    public IEnumerable<KeyedRecord> Corrections =>
        from change in _changes.Values
        where change.IsInPeriod && !HaveSameContent(change.Wanted, change.Last)
        select change.Wanted;

    private IEnumerable<KeyValuePair<Slot, Change>> OfPeriod => _changes.Where(static one => one.Value.IsInPeriod);

    /// <summary>Returns the changes of one range of hashes after another. Each range takes two passes over the topic.</summary>
    /// <param name="read">Returns all committed records with keys, each partition's in order.</param>
    /// <param name="since">The start of the period.</param>
    /// <param name="until">The end of the period.</param>
    /// <param name="maxBytes">For the records of one range.</param>
    public static async IAsyncEnumerable<KeyChanges> FindAsync(
        Func<IAsyncEnumerable<KeyedRecord>> read, TimeCut since, TimeCut until, long maxBytes)
    {
        for (long first = 0; first < Hashes;)
        {
            // The first pass finds the keys, and the second their earlier values.
            var changes = new KeyChanges(since, until, first);
            await changes.ScanAsync(read(), maxBytes).ConfigureAwait(false);
            if (changes._changes.Count > 0)
            {
                await changes.ScanAsync(read(), maxBytes).ConfigureAwait(false);
            }

            first = changes._endHash;
            yield return changes;
        }
    }

    /// <summary>Takes note of a record, also of one that it has seen before.</summary>
    public void Add(KeyedRecord record)
    {
        bool isEarlier = !_since.IsAfter(record);
        bool isSurelyEarlier = isEarlier && !_since.IsUndecided(record);
        bool isLater = _until.IsAfter(record) && !isEarlier;
        var slot = new Slot(record.Partition, record.Key, Crc32C.Compute(record.Key));
        if (_changes.TryGetValue(slot, out Change? change))
        {
            _bytes -= change.Bytes;
        }
        else if (isSurelyEarlier || isLater || slot.Hash < _firstHash || slot.Hash >= _endHash)
        {
            return;
        }
        else
        {
            change = new Change(record);
            _changes[slot] = change;
        }

        if (isEarlier)
        {
            change.Earlier = record;
            change.SurelyEarlier = isSurelyEarlier ? record : change.SurelyEarlier;
        }
        else if (!isLater)
        {
            change.IsInPeriod = true;
            change.IsNearEnd |= _until.IsUndecided(record);
        }
        else if (record.Offset != change.AppendedAt)
        {
            // Even if a correction has just overtaken it, the record is the key's right value.
            change.Later = record;
        }

        change.Last = record.Offset > change.Last.Offset ? record : change.Last;
        _bytes += change.Bytes;
    }

    /// <summary>Call this before the appended record is read back.</summary>
    public void OnAppended(KeyedRecord correction, long offset)
    {
        Change change = _changes[new Slot(correction.Partition, correction.Key, Crc32C.Compute(correction.Key))];
        change.Last = correction with { Offset = offset };
        change.AppendedAt = offset;
    }

    private static bool HaveSameContent(KeyedRecord one, KeyedRecord other) => AreEqual(one.Value, other.Value)
        && (one.Value is null || (one.Headers.Count == other.Headers.Count && one.Headers.Zip(other.Headers).All(
            static pair => pair.First.Key == pair.Second.Key && AreEqual(pair.First.Value, pair.Second.Value))));

    private static bool AreEqual(byte[]? one, byte[]? other) => one is null || other is null ? one == other : one.AsSpan().SequenceEqual(other);

    private static long SizeOf(KeyedRecord? record) => record is null
        ? 0
        : Overhead + record.Key.Length + (record.Value?.Length ?? 0)
            + record.Headers.Sum(static header => Overhead + (2L * header.Key.Length) + (header.Value?.Length ?? 0));

    private async Task ScanAsync(IAsyncEnumerable<KeyedRecord> records, long maxBytes)
    {
        await foreach (KeyedRecord record in records.ConfigureAwait(false))
        {
            Add(record);
            while (_bytes > maxBytes && _changes.Count > 1 && _endHash - _firstHash > 1)
            {
                _endHash -= (_endHash - _firstHash) / 2;
                foreach (var (slot, change) in _changes.Where(one => one.Key.Hash >= _endHash).ToList())
                {
                    _changes.Remove(slot);
                    _bytes -= change.Bytes;
                }
            }
        }
    }

    /// <summary>Compaction treats each partition alone, so a key in two partitions is two keys.</summary>
    private readonly record struct Slot(int Partition, byte[] Key, uint Hash)
    {
        public bool Equals(Slot other) => Partition == other.Partition && Key.AsSpan().SequenceEqual(other.Key);

        public override int GetHashCode() => HashCode.Combine(Partition, Hash);
    }

    private sealed class Change(KeyedRecord first)
    {
        /// <summary>The key's last record before the period.</summary>
        public KeyedRecord? Earlier { get; set; }

        /// <summary>The same without the undecided records.</summary>
        public KeyedRecord? SurelyEarlier { get; set; }

        /// <summary>False if only an undecided record before the period has brought the key here.</summary>
        public bool IsInPeriod { get; set; }

        /// <summary>Whether one of the key's records in the period may have come after it.</summary>
        public bool IsNearEnd { get; set; }

        /// <summary>The last record after the period that this revert has not written.</summary>
        public KeyedRecord? Later { get; set; }

        public KeyedRecord Last { get; set; } = first;

        public long AppendedAt { get; set; } = -1;

        public KeyedRecord Wanted => Later ?? Reverted;

        public long Bytes =>
            Overhead + SizeOf(Earlier) + SizeOf(Last) + (ReferenceEquals(SurelyEarlier, Earlier) ? 0 : SizeOf(SurelyEarlier));

        public KeyFate Fate => this switch
        {
            _ when HaveSameContent(Reverted, Last) => KeyFate.Unchanged,
            { Later: not null } => KeyFate.Spared,
            { Earlier.Value: not null } => KeyFate.Reverted,
            _ => KeyFate.Deleted,
        };

        public KeyedRecord Reverted => Earlier ?? Tombstone;

        public KeyedRecord Tombstone => Last with { Value = null, Headers = [] };
    }
}
