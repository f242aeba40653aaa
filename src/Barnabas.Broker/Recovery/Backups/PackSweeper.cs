using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Compares a list with the store, and writes indexes without the packs that no point needs. It runs beside later rounds,
/// which never need a range again. It deletes only what the list no longer names, so what one sweep drops stays until
/// the next, for readers that are under way. Used once.
/// </summary>
/// <remarks>Each sweep leaves <c>keptLogs</c> to the next, so that a kept point is read only once.</remarks>
internal sealed class PackSweeper(
    PackStore store, PointList list, Dictionary<string, IReadOnlyList<SavedLog>> keptLogs, Random random, Threads threads)
{
    private const int IndexRanges = 20_000;
    private const int SmallPackBytes = 1 << 20;

    /// <summary>A pack is rewritten when it is this many times as large as what is needed of it.</summary>
    private const int MaxBloat = 4;

    private readonly Dictionary<(Guid, int), SavedLog> _latest = list.Latest.Logs.ToDictionary(static log => log.Key);
    private readonly Dictionary<(Guid, int), List<LogCopy>> _copies = [];
    private readonly HashSet<((Guid, int), long)> _damaged = [];
    private readonly List<(PackRange Range, byte[] Batches)> _gathered = [];
    private readonly List<Pack> _packs = [];
    private readonly List<string> _indexes = [];

    /// <summary>The listed objects that nothing has named so far, with their sizes.</summary>
    private Dictionary<string, long> _unnamed = [];
    private byte[] _buffer = [];
    private long _gatheredBytes;
    private string? _firstDamage;

    /// <summary>Why a kept point cannot be read. Then it is unknown which packs are needed, so all stay.</summary>
    private ObjectStoreException? _lostPoint;

    /// <summary>The packs up to this round may belong to a lost index, which somebody may put back.</summary>
    private long _lostRound = -1;

    private long Round => list.Latest.Round;

    public async Task<SweepResult> CompactAsync()
    {
        _unnamed = await store.ListAsync().ConfigureAwait(false);
        Need(list.Latest.Logs);
        foreach (string name in keptLogs.Keys.Except(list.Kept.Select(static kept => kept.Name).Where(_unnamed.ContainsKey)).ToList())
        {
            keptLogs.Remove(name);
        }

        foreach (KeptPoint kept in list.Kept)
        {
            _unnamed.Remove(kept.Name);
            try
            {
                keptLogs[kept.Name] = keptLogs.GetValueOrDefault(kept.Name) ?? (await store.ReadPointAsync(kept).ConfigureAwait(false)).Logs;
                Need(keptLogs[kept.Name]);
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
            {
                _lostPoint ??= failure;
            }
        }

        foreach (string name in list.Indexes)
        {
            _unnamed.Remove(name);
            PackIndex? index = await store.ReadIndexAsync(name).ConfigureAwait(false);
            await threads.Yield().ConfigureAwait(false);
            await (index is null ? TakeLostAsync(name) : TakeAsync(name, index)).ConfigureAwait(false);
        }

        await EndIndexAsync().ConfigureAwait(false);
        return new SweepResult(Round, list.Indexes.Count, _indexes, _damaged);
    }

    /// <exception cref="ObjectStoreException">The backup is damaged, so nothing was deleted. Or a deletion failed.</exception>
    public async Task DeleteGarbageAsync()
    {
        if (_firstDamage is not null)
        {
            throw new ObjectStoreException(
                StoreFault.NoSuchObject,
                $"{store.KeyOf(_firstDamage)} is missing or damaged, so {_damaged.Count} logs are saved anew. "
                + "Check that no lifecycle rule deletes objects.");
        }

        if (_lostPoint is not null)
        {
            throw _lostPoint;
        }

        ObjectStoreException? refusal = null;
        var garbage = _unnamed.Keys.Where(name => PackStore.RoundOf(name) is { } round && round > _lostRound && round < Round);
        foreach (string name in garbage.Order(StringComparer.Ordinal))
        {
            try
            {
                await store.DeleteAsync(name).ConfigureAwait(false);
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.AccessDenied)
            {
                // A locked object must not keep the others.
                refusal ??= failure;
            }
        }

        if (refusal is not null)
        {
            throw refusal;
        }
    }

    private void Need(IReadOnlyList<SavedLog> logs)
    {
        foreach (SavedLog log in logs)
        {
            _copies.TryAdd(log.Key, []);
            _copies[log.Key].AddRange(log.Copies);
        }
    }

    private bool IsNeeded(PackRange range) => _copies.GetValueOrDefault(range.Key)?.Exists(copy => copy.Needs(range)) == true;

    /// <summary>Small packs are joined only once. The records of an erased or excluded topic go however few they are.</summary>
    private bool IsWorthRewriting(Pack pack) =>
        (pack.Size < SmallPackBytes && PackStore.RoundOf(pack.Name) > list.SweptRound)
        || pack.Ranges.Where(IsNeeded).Sum(static range => (long)range.Length) * MaxBloat < pack.Size
        || pack.Ranges.Any(range => !_copies.ContainsKey(range.Key));

    private async Task TakeAsync(string name, PackIndex index)
    {
        foreach (Pack pack in index.Packs)
        {
            if (!_unnamed.Remove(pack.Name, out long size) || size < pack.Size)
            {
                OnDamaged(pack);
            }
        }

        bool isAlone = name == list.Indexes[^1] && _packs.Count + _gathered.Count == 0;
        bool isLarge = index.Packs.Sum(static pack => pack.Ranges.Count) >= IndexRanges / 2;
        if (_lostPoint is not null || ((isAlone || isLarge) && !index.Packs.Any(IsWorthRewriting)))
        {
            await KeepAsync(name).ConfigureAwait(false);
            return;
        }

        foreach (Pack pack in index.Packs.Where(pack => pack.Ranges.Any(IsNeeded)))
        {
            if (!IsWorthRewriting(pack) || !await TryGatherAsync(pack).ConfigureAwait(false))
            {
                await EndPackAsync().ConfigureAwait(false);
                _packs.Add(pack);
            }
        }

        if (_packs.Sum(static pack => pack.Ranges.Count) >= IndexRanges)
        {
            await EndIndexAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Any copy that is old enough may have had ranges in it.</summary>
    private async Task TakeLostAsync(string name)
    {
        long round = PackStore.RoundOf(name) ?? Round;
        foreach (SavedLog log in list.Latest.Logs)
        {
            OnDamaged(name, log, copy => copy.Generation <= round);
        }

        if (_lostPoint is not null || _copies.Values.Any(copies => copies.Exists(copy => copy.Generation <= round)))
        {
            _lostRound = Math.Max(_lostRound, round);
            await KeepAsync(name).ConfigureAwait(false);
        }
    }

    private async Task KeepAsync(string index)
    {
        await EndIndexAsync().ConfigureAwait(false);
        _indexes.Add(index);
    }

    private async Task<bool> TryGatherAsync(Pack pack)
    {
        PackRange[] needed = [.. pack.Ranges.Where(IsNeeded)];
        _buffer = _buffer.Length < pack.Size ? new byte[pack.Size] : _buffer;
        if (!await store.TryReadAsync(pack, needed, _buffer).ConfigureAwait(false))
        {
            _buffer = [];
            OnDamaged(pack);
            return false;
        }

        foreach (PackRange range in needed)
        {
            if (_gatheredBytes + range.Length > PackWriter.PackBytes)
            {
                await EndPackAsync().ConfigureAwait(false);
            }

            _gathered.Add((range, _buffer.AsSpan(range.Position, range.Length).ToArray()));
            _gatheredBytes += range.Length;
        }

        return true;
    }

    /// <summary>Grouping lets the ranges of one copy become one.</summary>
    private async Task EndPackAsync()
    {
        await using var writer = new PackWriter(store, Round, random);
        foreach (var (range, batches) in _gathered.GroupBy(static one => (one.Range.Key, one.Range.Generation)).SelectMany(static copy => copy))
        {
            await writer.AddAsync(range, batches).ConfigureAwait(false);
        }

        _packs.AddRange(await writer.FinishAsync().ConfigureAwait(false));
        _gathered.Clear();
        _gatheredBytes = 0;
    }

    private async Task EndIndexAsync()
    {
        await EndPackAsync().ConfigureAwait(false);
        if (_packs.Count > 0)
        {
            _indexes.Add(await store.PutIndexAsync(Round, _packs, random).ConfigureAwait(false));
            _packs.Clear();
        }
    }

    private void OnDamaged(Pack pack)
    {
        foreach (PackRange range in pack.Ranges.Where(range => _latest.ContainsKey(range.Key)))
        {
            OnDamaged(pack.Name, _latest[range.Key], copy => copy.Needs(range));
        }
    }

    private void OnDamaged(string name, SavedLog log, Func<LogCopy, bool> isAffected)
    {
        foreach (LogCopy copy in log.Copies.Where(isAffected))
        {
            _firstDamage ??= name;
            _damaged.Add((log.Key, copy.Generation));
        }
    }
}
