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

    /// <summary>A tombstone of the period has deleted it, so its earlier value does not come back.</summary>
    Erased,
}

/// <summary>
/// The keys that were written in a period, with the records that put them right. To bound its memory, it has only the keys whose
/// hashes lie in a range, which it halves when it is full. Does no I/O, and is owned by one task.
/// </summary>
internal sealed class KeyChanges
{
    private const long Hashes = 1L << 32;

    /// <summary>Each key has a change for every partition with its records, which is nearly always one.</summary>
    private readonly Dictionary<Key, KeyChange[]> _changes = [];
    private readonly TimeCut _since;
    private readonly TimeCut _until;
    private readonly long _firstHash;
    private readonly bool _keepsTombstones;
    private long _endHash = Hashes;
    private long _bytes;

    private KeyChanges(TimeCut since, TimeCut until, long firstHash, bool keepsTombstones)
    {
        _keepsTombstones = keepsTombstones;
        _since = since;
        _until = until;
        _firstHash = firstHash;
    }

    public bool HasAllKeys => _firstHash == 0 && _endHash == Hashes;

    public IEnumerable<(int Partition, KeyFate Fate)> Fates =>
        from changes in _changes.Values
        from change in changes
        where change.IsInPeriod
        select (change.Partition, changes.Length == 1 ? change.Fate : SplitKey.FateOf(change, changes));

    /// <summary>How many keys may have had a removed record as their last one before the period.</summary>
    public int Doubtful => All.Count(
        change => change is { IsInPeriod: true, Later: null, IsErased: false } && (change.Earlier?.Offset ?? -1) < _since.LastMissing(change.Partition));

    /// <summary>How many keys would get another value if the undecided writes at the period's start were wrong.</summary>
    public int UndecidedAtStart => All.Count(
        static change => change is { Later: null, IsErased: false }
            && !KeyChange.HaveSameContent(change.Reverted, change.SurelyEarlier ?? change.Tombstone));

    /// <summary>How many keys would get another value if the undecided writes at the period's end were correct.</summary>
    public int UndecidedAtEnd => All.Count(
        static change => change is { IsNearEnd: true, Later: null, NeedsCorrection: true });

    /// <summary>How many deleted keys the period has written again, so that they need another tombstone.</summary>
    public int ErasedAgain => _changes.Values.Sum(
        static changes => changes.Count(change => change.NeedsCorrection && SplitKey.FateOf(change, changes) == KeyFate.Erased));

    /// <summary>The records that must be appended now.</summary>
    public IEnumerable<KeyedRecord> Corrections => _changes.Values.SelectMany(static changes => changes switch
    {
        [{ NeedsCorrection: true } only] => [only.Wanted],
        [_] => [],
        _ => SplitKey.CorrectionsOf(changes),
    });

    private IEnumerable<KeyChange> All => _changes.Values.SelectMany(static changes => changes);

    /// <summary>Returns the changes of one range of hashes after another. Each range takes two passes over the topic.</summary>
    /// <param name="read">Returns all committed records with keys, each partition's in order.</param>
    /// <param name="since">The start of the period.</param>
    /// <param name="until">The end of the period.</param>
    /// <param name="maxBytes">For the records of one range.</param>
    /// <param name="keepsTombstones">Whether a key that the period has deleted stays deleted.</param>
    public static async IAsyncEnumerable<KeyChanges> FindAsync(
        Func<IAsyncEnumerable<KeyedRecord>> read, TimeCut since, TimeCut until, long maxBytes, bool keepsTombstones = false)
    {
        for (long first = 0; first < Hashes;)
        {
            // The first pass finds the keys, and the second their earlier values.
            var changes = new KeyChanges(since, until, first, keepsTombstones);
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
        var key = new Key(record.Key, Crc32C.Compute(record.Key));
        if (!_changes.TryGetValue(key, out KeyChange[]? changes)
            && (isSurelyEarlier || isLater || key.Hash < _firstHash || key.Hash >= _endHash))
        {
            return;
        }

        if (changes?.FirstOrDefault(one => one.Partition == record.Partition) is { } change)
        {
            _bytes -= change.Bytes;
        }
        else
        {
            change = new KeyChange(record) { IsErased = changes?[0].IsErased == true };
            changes = [.. changes ?? [], change];
            _changes[key] = changes;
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
            if (_keepsTombstones && record.Value is null && !SplitKey.IsMarked(record))
            {
                Array.ForEach(changes, static one => one.IsErased = true);
            }
        }
        else if (record.Offset != change.AppendedAt)
        {
            // Even if a correction has just overtaken it, the record is the key's right value.
            change.Later = record;
        }

        change.Last = record.Offset >= change.Last.Offset ? record : change.Last;
        _bytes += change.Bytes;
    }

    /// <summary>Call this before the appended record is read back.</summary>
    public void OnAppended(KeyedRecord correction, long offset)
    {
        KeyChange[] changes = _changes[new Key(correction.Key, Crc32C.Compute(correction.Key))];
        KeyChange change = changes.Single(one => one.Partition == correction.Partition);

        // The partitions store the corrections of one round in any order.
        bool isRepetition = !change.NeedsCorrection;
        Array.ForEach(changes, one => one.IsAppendedLast = isRepetition && one == change);
        change.Last = correction with { Offset = offset };
        change.AppendedAt = offset;
    }

    private async Task ScanAsync(IAsyncEnumerable<KeyedRecord> records, long maxBytes)
    {
        await foreach (KeyedRecord record in records.ConfigureAwait(false))
        {
            Add(record);
            while (_bytes > maxBytes && _changes.Count > 1 && _endHash - _firstHash > 1)
            {
                _endHash -= (_endHash - _firstHash) / 2;
                foreach (var (key, changes) in _changes.Where(one => one.Key.Hash >= _endHash).ToList())
                {
                    _changes.Remove(key);
                    _bytes -= changes.Sum(static change => change.Bytes);
                }
            }
        }
    }

    private readonly record struct Key(byte[] Bytes, uint Hash)
    {
        public bool Equals(Key other) => Bytes.AsSpan().SequenceEqual(other.Bytes);

        public override int GetHashCode() => HashCode.Combine(Hash);
    }
}
