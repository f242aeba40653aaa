using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>The offsets that any restore point of a list needs. Immutable once it has been read.</summary>
internal sealed class PointNeeds
{
    /// <summary>Passed on to the next reading, so that each point is downloaded once. Points share their equal origins.</summary>
    private readonly Dictionary<(string Name, bool IsWhole), Span[]> _points = [];

    /// <summary>For each log, the longest span from each origin.</summary>
    private readonly Dictionary<(Guid, int), Dictionary<Origin, Span>> _spans = [];

    /// <summary>The packed offsets of each copy, in order and without overlaps.</summary>
    private readonly Dictionary<CopyId, List<(long From, long End)>> _runs = [];

    /// <summary>Why a kept point cannot be read. Then it is unknown what is needed, so everything must stay.</summary>
    public ObjectStoreException? LostPoint { get; private set; }

    /// <summary>Reads the needs of a later list. <paramref name="exists"/> tells whether the store still has an object.</summary>
    public async Task<PointNeeds> NextAsync(PackStore store, PointList list, Predicate<string> exists)
    {
        var next = new PointNeeds();
        next.Add(SpansOf(list.Latest));
        foreach (KeptPoint kept in list.Kept)
        {
            try
            {
                IEnumerable<Span> spans = exists(kept.Name) && _points.TryGetValue((kept.Name, kept.IsWhole), out Span[]? known)
                    ? known
                    : SpansOf(await store.ReadPointAsync(kept).ConfigureAwait(false));
                next._points[(kept.Name, kept.IsWhole)] = next.Add(spans);
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
            {
                next.LostPoint ??= failure;
            }
        }

        next.JoinRuns();
        return next;
    }

    public bool HasLog((Guid, int) key) => _spans.ContainsKey(key);

    public bool HasCopyBegunBy(long round) => _spans.Values.Any(spans => spans.Keys.Any(origin => origin.Copy.Generation <= round));

    public bool Includes(PackRange range) => Within(range.Copy, range.Start, range.End).Any();

    /// <summary>Returns null if no offset of the range is needed.</summary>
    public long? FirstOffsetIn(PackRange range) => Within(range.Copy, range.Start, range.End).Min(static run => (long?)run.From);

    /// <summary>Counts the needed offsets of a copy from one offset to another, which is exclusive.</summary>
    public long CountIn(CopyId copy, long start, long end) => Within(copy, start, end).Sum(static run => run.End - run.From);

    /// <summary>Returns null if no point reads the partition's tiered segments.</summary>
    public long? FirstTieredOffsetOf((Guid, int) key) =>
        _spans.GetValueOrDefault(key)?.Keys.Where(static origin => origin.Start < origin.From).Min(static origin => (long?)origin.Start);

    private static IEnumerable<Span> SpansOf(RestorePoint point) =>
        from log in point.Logs
        from copy in log.Copies
        select new Span(new Origin(new CopyId(log.TopicId, log.Partition, copy.Generation), copy.Start, copy.From), copy.End);

    private IEnumerable<(long From, long End)> Within(CopyId copy, long start, long end) => (_runs.GetValueOrDefault(copy) ?? [])
        .Select(run => (From: Math.Max(run.From, start), End: Math.Min(run.End, end)))
        .Where(static run => run.From < run.End);

    private Span[] Add(IEnumerable<Span> spans) => [.. spans.Select(Share)];

    private Span Share(Span span)
    {
        var key = (span.Origin.Copy.TopicId, span.Origin.Copy.Partition);
        if (!_spans.TryGetValue(key, out Dictionary<Origin, Span>? ofLog))
        {
            _spans[key] = ofLog = [];
        }

        Span longest = ofLog.GetValueOrDefault(span.Origin, span);
        ofLog[longest.Origin] = longest with { End = Math.Max(longest.End, span.End) };
        return longest with { End = span.End };
    }

    private void JoinRuns()
    {
        foreach (var copy in _spans.Values.SelectMany(static ofLog => ofLog.Values).GroupBy(static span => span.Origin.Copy))
        {
            List<(long From, long End)> runs = [];
            foreach (Span span in copy.OrderBy(static span => span.Origin.From))
            {
                if (runs is [.., var last] && span.Origin.From <= last.End)
                {
                    runs[^1] = (last.From, Math.Max(last.End, span.End));
                }
                else
                {
                    runs.Add((span.Origin.From, span.End));
                }
            }

            _runs[copy.Key] = runs;
        }
    }

    /// <summary>Where a <see cref="LogCopy"/> begins, which changes much less often than its end.</summary>
    private sealed record Origin(CopyId Copy, long Start, long From);

    private readonly record struct Span(Origin Origin, long End);
}
