using System.IO.Hashing;
using System.Runtime.InteropServices;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>
/// Compares a range of offsets in the source and the copy. Two records at one offset must be equal. Without compaction, both
/// sides must have the same offsets; with it, the same last record of each key. For one comparison by one task.
/// </summary>
internal sealed class LogComparison(LogSide source, LogSide copy, bool isCompacted)
{
    /// <summary>The factor by which a range of offsets grows until it has a record.</summary>
    private const int Widening = 16;

    /// <summary>How many offsets beyond the range are searched without <see cref="ReadsAhead"/>. The mirror's loop waits for that.</summary>
    private const int MaxLookAhead = 10_000;

    /// <summary>The keys whose last record so far is on one side only. Equal logs therefore need no memory, however many keys they have.</summary>
    private readonly Dictionary<UInt128, KeyHistory> _keys = [];

    private long _firstShared = long.MaxValue;

    /// <summary>
    /// Whether to read the rest of a compacted source for the keys that only the copy has. Otherwise such keys only set
    /// <see cref="HasDoubtfulKeys"/>.
    /// </summary>
    public bool ReadsAhead { get; init; }

    /// <summary>Whether the keys that the copy has below the source's start must also be in the source.</summary>
    public bool IncludesOlderKeys { get; init; }

    /// <summary>How many records both sides have.</summary>
    public long Shared { get; private set; }

    /// <summary>Whether only one side has a key's last record, and only a comparison of all keys can tell if that matters.</summary>
    public bool HasDoubtfulKeys { get; private set; }

    /// <summary>Returns a clause that describes a difference, or null if there is none.</summary>
    public async Task<string?> FindDifferenceAsync(long from, long to)
    {
        using var pairs = new RecordPairs(new RecordScan(source, from, to), new RecordScan(copy, from, to));
        while (await pairs.MoveNextAsync().ConfigureAwait(false))
        {
            if (Add(pairs) is { } difference)
            {
                return difference;
            }
        }

        await ReadDeletedValuesAsync(copy, to).ConfigureAwait(false);
        await ReadDeletedValuesAsync(source, to).ConfigureAwait(false);

        // A side may have compacted a record away because of one beyond the range, even during the comparison.
        var missing = _keys.Where(static key => key.Value is { IsLive: true } last && last.OfSource > last.OfCopy).ToDictionary();
        if (await FindLeftAsync(missing, copy, to).ConfigureAwait(false) is { } lacked)
        {
            return Lacks("copy", lacked.OfSource);
        }

        if (!ReadsAhead)
        {
            // A tombstone that one side lacks may have expired, or may be of another history.
            var unmatched = _keys.Where(static key => key.Value.OfCopy > key.Value.OfSource).ToDictionary();
            HasDoubtfulKeys = _keys.Values.Any(static last => !last.IsLive && last.OfSource > last.OfCopy)
                || await FindLeftAsync(unmatched, source, to, limit: to + MaxLookAhead).ConfigureAwait(false) is not null;
            return null;
        }

        var surplus = _keys.Where(static key => key.Value is { IsLive: true } last && last.OfCopy > last.OfSource).ToDictionary();
        await FindLeftAsync(surplus, source, to).ConfigureAwait(false);

        // A tombstone beyond the range may have been copied, and then removed in the source.
        return await FindLeftAsync(surplus, copy, to).ConfigureAwait(false) is { } extra ? Lacks("source", extra.OfCopy) : null;
    }

    /// <summary>Compares the end of a range, far enough back for both sides to have a record.</summary>
    public async Task<string?> FindNewestDifferenceAsync(long floor, long to)
    {
        string? difference = null;
        for (long from = to, width = 2; from > floor && difference is null && Shared == 0; width *= Widening)
        {
            from = Math.Max(floor, to - width);
            _keys.Clear();
            difference = await FindDifferenceAsync(from, to).ConfigureAwait(false);
        }

        return difference;
    }

    /// <summary>Returns the offset of a record that is not older than a time. A pinned source is only read near the range's end.</summary>
    public async Task<long?> FindInSourceAsync(long floor, long to, long sinceMs)
    {
        bool hasRecords = false;
        for (long from = to, width = Widening * Widening; from > floor && !hasRecords; width *= Widening)
        {
            from = source.IsPinned ? Math.Max(floor, to - width) : floor;
            using var scan = new RecordScan(source, from, to);
            while (await scan.NextAsync().ConfigureAwait(false) is { } record)
            {
                hasRecords = true;
                if (record.Timestamp >= sinceMs)
                {
                    return record.Offset;
                }
            }
        }

        return null;
    }

    /// <summary>Returns the timestamp of the copy's first record in a range, if it has one.</summary>
    public async Task<long?> OldestInCopyAsync(long from, long to)
    {
        using var scan = new RecordScan(copy, from, to);
        return (await scan.NextAsync().ConfigureAwait(false))?.Timestamp;
    }

    private static string Lacks(string side, long offset) => $"the {side} lacks the record at offset {offset}";

    /// <summary>Removes the keys that a side has from an offset on, and returns one of the others.</summary>
    private static async Task<KeyHistory?> FindLeftAsync(Dictionary<UInt128, KeyHistory> keys, LogSide side, long from, long limit = long.MaxValue)
    {
        if (keys.Count == 0)
        {
            return null;
        }

        using var rest = new RecordScan(side, from, Math.Min(limit, await side.BoundAsync(LogBound.StableEnd).ConfigureAwait(false)));
        while (keys.Count > 0 && await rest.NextAsync().ConfigureAwait(false) is { } record)
        {
            keys.Remove(XxHash128.HashToUInt128(record.KeySpan));
        }

        return keys.Count > 0 ? keys.Values.MinBy(static key => Math.Max(key.OfSource, key.OfCopy)) : null;
    }

    /// <summary>Finds out whether a side still has a value for the keys of which only the other side has a tombstone.</summary>
    private async Task ReadDeletedValuesAsync(LogSide side, long to)
    {
        bool isCopy = ReferenceEquals(side, copy);
        if (_firstShared >= to || !_keys.Values.Any(last => !last.IsLive && IsUnread(last)))
        {
            return;
        }

        using var scan = new RecordScan(side, _firstShared, to);
        while (await scan.NextAsync().ConfigureAwait(false) is { } record)
        {
            UInt128 key = XxHash128.HashToUInt128(record.KeySpan);
            if (record.HasKey && _keys.TryGetValue(key, out KeyHistory last) && IsUnread(last))
            {
                _keys[key] = isCopy ? last with { HasValueInCopy = record.HasValue } : last with { HasValueInSource = record.HasValue };
            }
        }

        bool IsUnread(KeyHistory last) => (isCopy ? last.OfCopy : last.OfSource) < 0;
    }

    private void Forget(Record record)
    {
        if (_keys.Count > 0 && record.HasKey)
        {
            _keys.Remove(XxHash128.HashToUInt128(record.KeySpan));
        }
    }

    private string? Add(RecordPairs pairs)
    {
        Record record = (pairs.Source ?? pairs.Copy)!.Value;
        if (pairs is { Source: not null, Copy: not null })
        {
            if (!pairs.IsEqual)
            {
                return $"the source has a different record at offset {pairs.Offset}";
            }

            Shared++;
            _firstShared = Math.Min(_firstShared, pairs.Offset);
            Forget(record);
            return null;
        }

        if (pairs.IsBelowStart && !(IncludesOlderKeys && pairs.Source is null))
        {
            // Retention may overtake the scan, and delete the record that explains why one side lacked an earlier one.
            Forget(record);
            return null;
        }

        if (!isCompacted || pairs.IsOfAnotherHistory)
        {
            return Lacks(pairs.Source is null ? "source" : "copy", pairs.Offset);
        }

        if (record.HasKey)
        {
            ref KeyHistory key = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, XxHash128.HashToUInt128(record.KeySpan), out bool exists);
            key = exists ? key : new KeyHistory(-1, -1, false, false);
            key = pairs.Source is null ? key : key with { OfSource = record.Offset, HasValueInSource = record.HasValue };
            key = pairs.Copy is null ? key : key with { OfCopy = record.Offset, HasValueInCopy = record.HasValue };
        }

        return null;
    }

    /// <summary>The offsets of a key's last records since the last shared one, or -1, and whether they are more than tombstones.</summary>
    private readonly record struct KeyHistory(long OfSource, long OfCopy, bool HasValueInSource, bool HasValueInCopy)
    {
        public bool IsLive => HasValueInSource || HasValueInCopy;
    }
}
