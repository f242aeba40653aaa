using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>The offsets that any restore point of a list needs. Immutable once it has been read.</summary>
internal sealed class PointNeeds
{
    /// <summary>Passed on to the next reading, so that each point is downloaded once. Points share their equal spans.</summary>
    private readonly Dictionary<(string Name, bool IsWhole), Span[]> _points = [];
    private readonly Dictionary<(Guid, int), HashSet<Span>> _spans = [];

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

        return next;
    }

    public bool HasLog((Guid, int) key) => _spans.ContainsKey(key);

    public bool HasCopyBegunBy(long round) => _spans.Values.Any(spans => spans.Any(span => span.Generation <= round));

    public bool Includes(PackRange range) => Overlapping(range).Any();

    /// <summary>Returns null if no offset of the range is needed.</summary>
    public long? FirstOffsetIn(PackRange range) => Overlapping(range).Min(span => (long?)Math.Max(span.From, range.Start));

    /// <summary>Returns null if no point reads the partition's tiered segments.</summary>
    public long? FirstTieredOffsetOf((Guid, int) key) =>
        _spans.GetValueOrDefault(key)?.Where(static span => span.Start < span.From).Min(static span => (long?)span.Start);

    private static IEnumerable<Span> SpansOf(RestorePoint point) =>
        from log in point.Logs
        from copy in log.Copies
        select new Span(log.Key, copy.Generation, copy.Start, copy.From, copy.End);

    private IEnumerable<Span> Overlapping(PackRange range) => (_spans.GetValueOrDefault(range.Key) ?? [])
        .Where(span => span.Generation == range.Generation && Math.Max(range.Start, span.From) < Math.Min(range.End, span.End));

    private Span[] Add(IEnumerable<Span> spans) => [.. spans.Select(Share)];

    private Span Share(Span span)
    {
        if (!_spans.TryGetValue(span.Key, out HashSet<Span>? ofLog))
        {
            _spans[span.Key] = ofLog = [];
        }

        return !ofLog.Add(span) && ofLog.TryGetValue(span, out Span? equal) ? equal : span;
    }

    /// <summary>The offsets of a <see cref="LogCopy"/>.</summary>
    private sealed record Span((Guid, int) Key, long Generation, long Start, long From, long End);
}
