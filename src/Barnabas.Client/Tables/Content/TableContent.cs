using System.Collections.Immutable;

namespace Barnabas.Client.Tables.Content;

/// <summary>
/// The keys and values that follow from one reading of a topic. <see cref="Find"/>, <see cref="OwnerOf"/>, <see cref="Count"/> and
/// <see cref="Rows"/> are for any thread; everything else is for the one writer.
/// </summary>
/// <remarks>
/// Within a partition, a key's last record counts. Among partitions, the one with the latest timestamp does, and then that of
/// the higher partition. The result therefore does not depend on the order in which the partitions are read.
/// </remarks>
internal sealed class TableContent<TKey, TValue>
    where TKey : notnull
{
    private readonly RowIndex<TKey, TValue> _index = new();

    /// <summary>The last record in each partition, only for the keys that occur in several.</summary>
    private readonly Dictionary<TKey, Row<TKey, TValue>[]> _split = new(KeyComparer.Of<TKey>());

    private readonly HashSet<TKey> _conflicts = new(KeyComparer.Of<TKey>());

    /// <summary>The keys whose tombstone hides a value, but that are no conflicts before <see cref="ConfirmHiddenValues"/>.</summary>
    private readonly HashSet<TKey> _hidden = new(KeyComparer.Of<TKey>());

    private readonly Dictionary<byte[], Row<TKey, TValue>> _unreadableKeys = new(KeyComparer.Of<byte[]>());

    /// <summary>A tombstone stays in the index for a while, because an older value may still come from another partition.</summary>
    private readonly Queue<(Row<TKey, TValue> Row, long ReadMs)> _tombstones = new();

    private ImmutableArray<long> _starts = [];
    private volatile int _count;
    private int _unreadableValues;

    /// <summary>Receives a key, whether it had a row, and its new row or null.</summary>
    public Action<TKey, bool, Row<TKey, TValue>?>? OnChange { get; set; }

    public int Count => _count;

    public IEnumerable<Row<TKey, TValue>> Rows => _index.All.Where(static row => !row.IsTombstone);

    /// <summary>The size of the rows without the tombstones.</summary>
    public long Bytes { get; private set; }

    public long TombstoneBytes { get; private set; }

    public int Unreadable => _unreadableValues + _unreadableKeys.Count;

    public int SplitKeys => _split.Count;

    public int ConflictCount => _conflicts.Count;

    /// <summary>
    /// The last record in each partition of the keys whose tombstone hides a value in another partition, or that have gone back
    /// to an outdated value. What a table has for such a key depends on how far compaction has come.
    /// </summary>
    public IEnumerable<Row<TKey, TValue>[]> Conflicts => _conflicts.Select(key => VersionsOf(_index.Find(key, _index.HashOf(key))!));

    public Row<TKey, TValue>? Find(TKey key)
    {
        // Unoptimized code would box a struct to compare it with null.
        if (!typeof(TKey).IsValueType && key is null)
        {
            throw new ArgumentNullException(nameof(key));
        }

        return Visible(_index.Find(key!, _index.HashOf(key!)));
    }

    /// <summary>The key's <see cref="Row{TKey, TValue}.Owner"/>, which a tombstone keeps too.</summary>
    public int OwnerOf(TKey key) => _index.Find(key, _index.HashOf(key))?.Owner ?? 0;

    public void Apply(Row<TKey, TValue> row, long nowMs)
    {
        int hash = _index.HashOf(row.Key);
        Row<TKey, TValue>? old = _index.Find(row.Key, hash);
        row.InheritOwner(old);
        if (old is null || (old.Partition == row.Partition && (_split.Count == 0 || !_split.ContainsKey(row.Key))))
        {
            row.PeakTimestamp = PeakOf(row, old);
            Bytes += SizeOf(row) - SizeOf(old);
            if (old is { IsOutdated: true })
            {
                _conflicts.Remove(row.Key);
            }

            Show(row.Key, hash, old, row);
        }
        else
        {
            Row<TKey, TValue>[] before = VersionsOf(old);
            row.PeakTimestamp = PeakOf(row, Array.Find(before, version => version.Partition == row.Partition));
            Row<TKey, TValue>[] versions = [.. before.Where(version => version.Partition != row.Partition), row];
            MarkOutdated(versions);
            Replace(old, versions);
        }

        KeepIfTombstone(row, nowMs);
    }

    /// <summary>Counts a record whose key cannot be read, until a tombstone has the same bytes as its key.</summary>
    public void ApplyUnreadableKey(byte[] key, Row<TKey, TValue> row)
    {
        _unreadableKeys.Remove(key, out Row<TKey, TValue>? old);
        Bytes += SizeOf(row) - SizeOf(old);
        if (!row.IsTombstone)
        {
            _unreadableKeys.Add(key, row);
        }
    }

    /// <summary>Counts the values that tombstones hide as conflicts. Until then, their own tombstones may be on the way.</summary>
    public void ConfirmHiddenValues()
    {
        _conflicts.UnionWith(_hidden);
        _hidden.Clear();
    }

    /// <summary>Forgets the tombstones that were read before a time, except those that hide a value in another partition.</summary>
    public void ForgetTombstones(long beforeMs)
    {
        while (_tombstones.TryPeek(out var oldest) && oldest.ReadMs < beforeMs)
        {
            Row<TKey, TValue> tombstone = _tombstones.Dequeue().Row;
            TombstoneBytes -= tombstone.Size;
            if (_index.Find(tombstone.Key, _index.HashOf(tombstone.Key)) is not { } latest || !VersionsOf(latest).Contains(tombstone))
            {
                continue;
            }

            if (Array.TrueForAll(VersionsOf(latest), static version => version.IsTombstone))
            {
                Replace(latest, []);
            }
            else if (latest != tombstone)
            {
                Replace(latest, Array.FindAll(VersionsOf(latest), version => version != tombstone));
            }
        }
    }

    /// <summary>Removes the records that retention or an administrator has deleted, which a new table would not find either.</summary>
    /// <param name="starts">The log start offset of each partition.</param>
    /// <param name="nowMs">The time.</param>
    public void Trim(ImmutableArray<long> starts, long nowMs)
    {
        bool hasMoved = starts.Index().Any(start => start.Item > _starts.ElementAtOrDefault(start.Index));
        _starts = starts;
        if (!hasMoved)
        {
            return;
        }

        foreach (Row<TKey, TValue> row in _index.All)
        {
            if (IsDeleted(row) || (_split.TryGetValue(row.Key, out var versions) && Array.Exists(versions, IsDeleted)))
            {
                KeepIfTombstone(Replace(row, Array.FindAll(VersionsOf(row), version => !IsDeleted(version))), nowMs);
            }
        }

        foreach (var (key, row) in _unreadableKeys.Where(pair => IsDeleted(pair.Value)))
        {
            _unreadableKeys.Remove(key);
            Bytes -= row.Size;
        }
    }

    /// <summary>Reports to <see cref="OnChange"/> how this content differs from the one that it replaces.</summary>
    public void ReportChangesSince(TableContent<TKey, TValue>? old)
    {
        if (OnChange is null)
        {
            return;
        }

        foreach (Row<TKey, TValue> removed in old?.Rows.Where(row => Find(row.Key) is null) ?? [])
        {
            OnChange(removed.Key, true, null);
        }

        foreach (Row<TKey, TValue> row in Rows)
        {
            Row<TKey, TValue>? before = old?.Find(row.Key);
            if (before is null || !AreSame(before, row))
            {
                OnChange(row.Key, before is not null, row);
            }
        }
    }

    /// <summary>Equal values do not suffice, because an entity may compare only its id.</summary>
    private static bool AreSame(Row<TKey, TValue> before, Row<TKey, TValue> after) =>
        before.Failure is null && after.Failure is null
        && (before.Partition, before.Offset, before.Timestamp, before.Size) == (after.Partition, after.Offset, after.Timestamp, after.Size)
        && EqualityComparer<TValue>.Default.Equals(before.Value, after.Value);

    private static Row<TKey, TValue>? Visible(Row<TKey, TValue>? row) => row is { IsTombstone: false } ? row : null;

    private static long SizeOf(Row<TKey, TValue>? row) => Visible(row)?.Size ?? 0;

    private static long PeakOf(Row<TKey, TValue> row, Row<TKey, TValue>? previous) =>
        Math.Max(row.Timestamp, previous?.PeakTimestamp ?? long.MinValue);

    /// <summary>Compares with the peaks, so that the order in which the partitions are read does not matter.</summary>
    private static void MarkOutdated(Row<TKey, TValue>[] versions)
    {
        foreach (Row<TKey, TValue> version in versions)
        {
            version.IsOutdated |= Array.Exists(versions, other =>
                other != version && (other.PeakTimestamp, other.Partition).CompareTo((version.Timestamp, version.Partition)) > 0);
        }
    }

    private bool IsDeleted(Row<TKey, TValue> row) => row.Partition < _starts.Length && row.Offset < _starts[row.Partition];

    private Row<TKey, TValue>[] VersionsOf(Row<TKey, TValue> latest) => _split.GetValueOrDefault(latest.Key) ?? [latest];

    private void KeepIfTombstone(Row<TKey, TValue>? row, long nowMs)
    {
        if (row is { IsTombstone: true })
        {
            _tombstones.Enqueue((row, nowMs));
            TombstoneBytes += row.Size;
        }
    }

    /// <summary>Gives the key of <paramref name="old"/> other versions, and returns the latest of them.</summary>
    private Row<TKey, TValue>? Replace(Row<TKey, TValue> old, Row<TKey, TValue>[] versions)
    {
        Bytes += versions.Sum(SizeOf) - VersionsOf(old).Sum(SizeOf);
        if (versions.Length > 1)
        {
            _split[old.Key] = versions;
        }
        else
        {
            _split.Remove(old.Key);
        }

        Row<TKey, TValue>? latest = versions.MaxBy(static version => (version.Timestamp, version.Partition));
        _hidden.Remove(old.Key);
        if (latest is { IsTombstone: false, IsOutdated: true })
        {
            _conflicts.Add(old.Key);
        }
        else if (latest is { IsTombstone: true } && Array.Exists(versions, static version => !version.IsTombstone))
        {
            _hidden.Add(old.Key);
        }
        else
        {
            _conflicts.Remove(old.Key);
        }

        if (latest != old)
        {
            Show(old.Key, _index.HashOf(old.Key), old, latest);
        }

        return latest;
    }

    private void Show(TKey key, int hash, Row<TKey, TValue>? old, Row<TKey, TValue>? row)
    {
        _index.Set(key, hash, row);
        Row<TKey, TValue>? before = Visible(old);
        Row<TKey, TValue>? after = Visible(row);
        _count += (after is null ? 0 : 1) - (before is null ? 0 : 1);
        _unreadableValues += (after?.Failure is null ? 0 : 1) - (before?.Failure is null ? 0 : 1);
        if (before != after)
        {
            OnChange?.Invoke(key, before is not null, after);
        }
    }
}
