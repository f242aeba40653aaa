using System.IO.Hashing;
using System.Runtime.InteropServices;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>
/// The keys whose last record is on one side only, in one pass over two compacted logs. If there are too many for the memory,
/// the pass narrows its range of hashes, and leaves the rest to later passes. For one task.
/// </summary>
/// <param name="source">The source's log.</param>
/// <param name="copy">The copy's log.</param>
/// <param name="firstHash">Keys with lower hashes belong to earlier passes.</param>
/// <param name="suspects">If not null, no other keys count.</param>
internal sealed class DifferingKeys(LogSide source, LogSide copy, UInt128 firstHash, HashSet<UInt128>? suspects)
{
    private readonly Dictionary<UInt128, KeyHistory> _keys = [];
    private UInt128 _lastHash = UInt128.MaxValue;
    private long _firstShared = long.MaxValue;

    /// <summary>Where the next pass begins; null if this pass has covered all remaining keys.</summary>
    public UInt128? NextHash => _lastHash == UInt128.MaxValue ? null : _lastHash + 1;

    public bool IsEmpty => _keys.Count == 0;

    /// <summary>The first offset at which the source has a key's last record, and the copy does not.</summary>
    public long? FirstOfSource => _keys.Values.Where(static last => last.IsNewerInSource).Min(static last => (long?)last.OfSource);

    /// <summary>The first offset at which the copy has a key's last record, and the source does not.</summary>
    public long? FirstOfCopy => _keys.Values.Where(static last => !last.IsNewerInSource).Min(static last => (long?)last.OfCopy);

    /// <summary>Returns an empty table for another pass over only the keys that differ here.</summary>
    public DifferingKeys ForRepetition() => new(source, copy, firstHash, [.. _keys.Keys]);

    public void AddShared(Record record)
    {
        _firstShared = Math.Min(_firstShared, record.Offset);
        if (_keys.Count > 0 && record.HasKey)
        {
            _keys.Remove(HashOf(record));
        }
    }

    public void AddOneSided(Record record, bool isInSource)
    {
        UInt128 hash = HashOf(record);
        if (!record.HasKey || hash < firstHash || hash > _lastHash || suspects?.Contains(hash) == false)
        {
            return;
        }

        ref KeyHistory key = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, hash, out bool exists);
        key = exists ? key : new KeyHistory(-1, -1, false, false);
        key = isInSource
            ? key with { OfSource = record.Offset, HasValueInSource = record.HasValue }
            : key with { OfCopy = record.Offset, HasValueInCopy = record.HasValue };
        while (_keys.Count > source.Session.Timing.MaxDifferingKeys)
        {
            _lastHash = firstHash + ((_lastHash - firstHash) / 2);
            RemoveWhere((other, _) => other > _lastHash);
        }
    }

    /// <summary>Finds out whether a side still has a value for the keys of which only the other side has a tombstone.</summary>
    public async Task ReadDeletedValuesAsync(bool inSource, long to)
    {
        if (_firstShared >= to || !_keys.Values.Any(last => !last.IsLive && IsUnread(last)))
        {
            return;
        }

        using var scan = new RecordScan(inSource ? source : copy, _firstShared, to);
        while (await scan.NextAsync().ConfigureAwait(false) is { } record)
        {
            UInt128 hash = HashOf(record);
            if (record.HasKey && _keys.TryGetValue(hash, out KeyHistory last) && IsUnread(last))
            {
                _keys[hash] = inSource ? last with { HasValueInSource = record.HasValue } : last with { HasValueInCopy = record.HasValue };
            }
        }

        bool IsUnread(KeyHistory last) => (inSource ? last.OfSource : last.OfCopy) < 0;
    }

    /// <summary>Removes the keys that have a value on neither side, and a tombstone on this one. Returns whether there were any.</summary>
    public bool RemoveDeleted(bool ofSource) => RemoveWhere((_, last) => !last.IsLive && last.IsNewerInSource == ofSource);

    /// <summary>Removes those keys with a newer record on one side that a log has between two offsets.</summary>
    public async Task RemoveReplacedAsync(bool ofSource, LogSide log, long from, long limit = long.MaxValue)
    {
        int left = _keys.Values.Count(last => last.IsNewerInSource == ofSource);
        if (left == 0)
        {
            return;
        }

        using var rest = new RecordScan(log, from, Math.Min(limit, await log.BoundAsync(LogBound.StableEnd).ConfigureAwait(false)));
        while (left > 0 && await rest.NextAsync().ConfigureAwait(false) is { } record)
        {
            UInt128 hash = HashOf(record);
            if (_keys.TryGetValue(hash, out KeyHistory last) && last.IsNewerInSource == ofSource)
            {
                _keys.Remove(hash);
                left--;
            }
        }
    }

    private static UInt128 HashOf(Record record) => XxHash128.HashToUInt128(record.KeySpan);

    private bool RemoveWhere(Func<UInt128, KeyHistory, bool> isMeant)
    {
        int before = _keys.Count;
        foreach ((UInt128 hash, KeyHistory last) in _keys)
        {
            if (isMeant(hash, last))
            {
                _keys.Remove(hash);
            }
        }

        return _keys.Count < before;
    }

    /// <summary>The offsets of a key's last records since the last shared one, or -1, and whether they are more than tombstones.</summary>
    private readonly record struct KeyHistory(long OfSource, long OfCopy, bool HasValueInSource, bool HasValueInCopy)
    {
        public bool IsLive => HasValueInSource || HasValueInCopy;

        public bool IsNewerInSource => OfSource > OfCopy;
    }
}
