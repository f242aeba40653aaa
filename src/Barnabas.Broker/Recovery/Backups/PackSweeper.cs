using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Compares a list with the store, and writes indexes without the packs that no point needs. It runs beside later rounds,
/// which never need a range again. It deletes only what the list no longer names, so what one sweep drops stays until
/// the next, for readers that are under way. Used once.
/// </summary>
internal sealed class PackSweeper(PackStore store, PointList list, PointNeeds earlier, Random random, Threads threads)
{
    /// <summary>A pack is rewritten when it is this many times as large as what is needed of it.</summary>
    private const double MaxBloat = 1.5;

    private readonly Dictionary<(Guid, int), SavedLog> _latest = list.Latest.Logs.ToDictionary(static log => log.Key);
    private readonly HashSet<((Guid, int), long)> _damaged = [];
    private readonly PackSorter _sorter = new(store, list.Latest, random);
    private readonly Dictionary<string, IndexSummary> _summaries = [];
    private readonly List<Pack> _packs = [];
    private readonly List<string> _indexes = [];

    /// <summary>The listed objects that nothing has named so far, with their sizes.</summary>
    private Dictionary<string, long> _unnamed = [];
    private byte[] _buffer = [];
    private bool _hasUnreadablePack;
    private string? _firstDamage;

    /// <summary>A full store refuses the new packs, which must not keep the garbage from being deleted.</summary>
    private ObjectStoreException? _rewriteFailure;

    /// <summary>The packs up to this round may belong to a lost index, which somebody may put back.</summary>
    private long _lostRound = -1;

    /// <summary>Whether to rewrite every pack that has any unneeded record. Only such a sweep reads all indexes.</summary>
    public bool ErasesAll { get; init; }

    public SweepSizes Sizes { get; init; } = SweepSizes.For(list.Latest);

    /// <summary>The <see cref="Summaries"/> of the last sweep.</summary>
    public IReadOnlyDictionary<string, IndexSummary> Known { get; init; } = new Dictionary<string, IndexSummary>();

    /// <summary>The indexes in which this sweep has left no work, by their names.</summary>
    public IReadOnlyDictionary<string, IndexSummary> Summaries => _summaries;

    public PointNeeds Needs { get; private set; } = earlier;

    private long Round => list.Latest.Round;

    private bool HasOpenIndex => _packs.Count > 0 || !_sorter.IsEmpty;

    /// <summary>Returns null if the new objects could not be written. <see cref="DeleteGarbageAsync"/> then throws the cause.</summary>
    public async Task<SweepResult?> CompactAsync()
    {
        _unnamed = await store.ListAsync().ConfigureAwait(false);
        long listedBytes = _unnamed.Values.Sum();
        Needs = await Needs.NextAsync(store, list, _unnamed.ContainsKey).ConfigureAwait(false);
        foreach (KeptPoint kept in list.Kept)
        {
            _unnamed.Remove(kept.Name);
        }

        foreach (var (position, name) in list.Indexes.Index())
        {
            bool precedesSmall = position + 1 < list.Indexes.Count && !IsLarge(Known.GetValueOrDefault(list.Indexes[position + 1])?.Ranges);
            await SweepIndexAsync(name, mayJoin: HasOpenIndex || precedesSmall).ConfigureAwait(false);
        }

        await RewriteAsync(EndIndexAsync).ConfigureAwait(false);
        return _rewriteFailure is not null ? null : new SweepResult(Round, list.Indexes.Count, _indexes, _damaged, Needs)
        {
            AddedBytes = listedBytes - _unnamed.Values.Sum() + store.WrittenBytes - (list.Bytes ?? 0),
            ErasedAtMs = ErasesAll && Needs.LostPoint is null ? list.Latest.TakenAtMs : list.ErasedAtMs,
        };
    }

    /// <exception cref="ObjectStoreException">The backup is damaged, so nothing was deleted. Or a deletion failed.</exception>
    public async Task DeleteGarbageAsync()
    {
        if (_firstDamage is not null)
        {
            throw new ObjectStoreException(
                StoreFault.NoSuchObject,
                $"{store.KeyOf(_firstDamage)} is missing or damaged, so {_damaged.Count} partitions are saved again from the beginning. "
                + "Check that no lifecycle rule deletes objects.");
        }

        if (Needs.LostPoint is not null)
        {
            throw Needs.LostPoint;
        }

        var garbage = _unnamed.Keys.Where(name => PackStore.RoundOf(name) is { } round && round > _lostRound && round < Round);
        await store.DeleteAllAsync(garbage).ConfigureAwait(false);
        if (_rewriteFailure is not null)
        {
            throw _rewriteFailure;
        }
    }

    private async Task SweepIndexAsync(string name, bool mayJoin)
    {
        _unnamed.Remove(name, out long size);
        if (!ErasesAll
            && Known.TryGetValue(name, out IndexSummary? known)
            && (IsLarge(known.Ranges) || !mayJoin)
            && known.IsCurrent(size, _unnamed, Needs))
        {
            foreach (string pack in known.Packs)
            {
                _unnamed.Remove(pack);
            }

            _summaries[name] = known;
            await RewriteAsync(() => KeepAsync(name)).ConfigureAwait(false);
            return;
        }

        PackIndex? index = await store.ReadIndexAsync(name).ConfigureAwait(false);
        await threads.Yield().ConfigureAwait(false);
        if (index is not null)
        {
            CheckSizes(index);
            await RewriteAsync(() => TakeAsync(name, size, index, mayJoin)).ConfigureAwait(false);
        }
        else if (IsLostIndexNeeded(name))
        {
            await RewriteAsync(() => KeepAsync(name)).ConfigureAwait(false);
        }
    }

    private bool IsNew(Pack pack) => PackStore.RoundOf(pack.Name) > list.SweptRound;

    private bool IsLarge(int? ranges) => ranges >= Sizes.IndexRanges / 2;

    private async Task RewriteAsync(Func<Task> step)
    {
        try
        {
            await (_rewriteFailure is null ? step() : Task.CompletedTask).ConfigureAwait(false);
        }
        catch (ObjectStoreException failure)
        {
            _rewriteFailure = failure;
        }
    }

    /// <summary>Small packs are joined only once. The records of an erased or excluded topic go however few they are.</summary>
    private bool IsWorthRewriting(Pack pack) =>
        (pack.Size < Sizes.SmallPackBytes && IsNew(pack))
        || pack.Ranges.Where(Needs.Includes).Sum(static range => (long)range.Length) * MaxBloat < pack.Size
        || pack.Ranges.Any(range => ErasesAll ? Needs.FirstOffsetIn(range) != range.Start : !Needs.HasLog(range.Key));

    private void CheckSizes(PackIndex index)
    {
        foreach (Pack pack in index.Packs)
        {
            if (!_unnamed.Remove(pack.Name, out long size) || size < pack.Size)
            {
                OnDamaged(pack);
            }
        }
    }

    private async Task TakeAsync(string name, long size, PackIndex index, bool mayJoin)
    {
        bool staysApart = !mayJoin || IsLarge(index.Packs.Sum(static pack => pack.Ranges.Count));
        if (Needs.LostPoint is not null || (staysApart && !index.Packs.Any(IsWorthRewriting)))
        {
            Summarize(name, size, index.Packs);
            await KeepAsync(name).ConfigureAwait(false);
            return;
        }

        List<Pack> needed = [.. index.Packs.Where(pack => pack.Ranges.Any(Needs.Includes))];
        int lastRewritten = needed.FindLastIndex(IsWorthRewriting);
        foreach (var (position, pack) in needed.Index())
        {
            // An unsorted pack between two that are rewritten goes with them. Otherwise each would be sorted alone, into tiny packs.
            bool isBetween = (position < lastRewritten || IsNew(pack)) && !PackSorter.IsSorted(pack) && _sorter.Precedes(pack);
            bool isRewritten = isBetween || IsWorthRewriting(pack);
            bool stays = !isRewritten || !await TryGatherAsync(pack).ConfigureAwait(false);
            if (stays ? _sorter.Precedes(pack) : _sorter.Bytes >= Sizes.SortedBytes)
            {
                _packs.AddRange(await _sorter.FlushAsync().ConfigureAwait(false));
            }

            if (stays)
            {
                _packs.Add(pack);
            }
        }

        if (_packs.Sum(static pack => pack.Ranges.Count) >= Sizes.IndexRanges)
        {
            await EndIndexAsync().ConfigureAwait(false);
        }
    }

    /// <summary>After damage there may be work left, so the next sweep reads the index.</summary>
    private void Summarize(string name, long size, IReadOnlyList<Pack> packs)
    {
        if (Needs.LostPoint is null && !_hasUnreadablePack)
        {
            _summaries[name] = new IndexSummary(packs, size, Needs);
        }
    }

    /// <summary>Any copy that is old enough may have had ranges in it.</summary>
    private bool IsLostIndexNeeded(string name)
    {
        long round = PackStore.RoundOf(name) ?? Round;
        foreach (SavedLog log in list.Latest.Logs)
        {
            OnDamaged(name, log, copy => copy.Generation <= round);
        }

        bool isNeeded = Needs.LostPoint is not null || Needs.HasCopyBegunBy(round);
        _lostRound = isNeeded ? Math.Max(_lostRound, round) : _lostRound;
        return isNeeded;
    }

    private async Task KeepAsync(string index)
    {
        await EndIndexAsync().ConfigureAwait(false);
        _indexes.Add(index);
    }

    private async Task<bool> TryGatherAsync(Pack pack)
    {
        PackRange[] needed = [.. pack.Ranges.Where(Needs.Includes)];
        _buffer = _buffer.Length < pack.Size ? new byte[pack.Size] : _buffer;
        if (!await store.TryReadAsync(pack, needed, _buffer).ConfigureAwait(false))
        {
            _buffer = [];
            _hasUnreadablePack = true;
            OnDamaged(pack);
            return false;
        }

        foreach (PackRange range in needed)
        {
            long start = Needs.FirstOffsetIn(range)!.Value;
            ReadOnlyMemory<byte> batches = PackRange.Within(_buffer.AsMemory(range.Position, range.Length), start, range.End);
            _sorter.Add(range with { Start = start }, batches.ToArray());
        }

        return true;
    }

    private async Task EndIndexAsync()
    {
        if (!HasOpenIndex)
        {
            return;
        }

        _packs.AddRange(await _sorter.FlushAsync().ConfigureAwait(false));
        long written = store.WrittenBytes;
        string name = await store.PutIndexAsync(Round, _packs, random).ConfigureAwait(false);
        Summarize(name, store.WrittenBytes - written, _packs);
        _indexes.Add(name);
        _packs.Clear();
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
