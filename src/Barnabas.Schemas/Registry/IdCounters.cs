using System.Collections.Immutable;

namespace Barnabas.Schemas.Registry;

/// <summary>The highest id that each context ever had. Immutable.</summary>
/// <param name="Highest">By context.</param>
/// <param name="AtRisk">The contexts whose highest id compaction can erase from the topic, because neither a version nor a marker has it.</param>
/// <param name="Marked">The id in each context's marker, which is a NOOP record.</param>
internal sealed record IdCounters(ImmutableDictionary<string, int> Highest, ImmutableSortedSet<string> AtRisk, ImmutableDictionary<string, int> Marked)
{
    public static IdCounters Empty { get; } =
        new(ImmutableDictionary<string, int>.Empty, ImmutableSortedSet.Create<string>(StringComparer.Ordinal), ImmutableDictionary<string, int>.Empty);

    /// <summary>New ids of all contexts are higher, because an earlier topic may have given out those up to this one.</summary>
    public int Floor { get; init; }

    public int HighestIn(string context) => Highest.GetValueOrDefault(context);

    public IdCounters Seen(string context, int id) =>
        id > HighestIn(context) ? this with { Highest = Highest.SetItem(context, id), AtRisk = AtRisk.Remove(context) } : this;

    /// <summary>Replays a marker. It replaces the one before it even if it is lower, as it will under compaction.</summary>
    public IdCounters WithMarker(string context, int id) => Seen(context, id) with
    {
        Marked = Marked.SetItem(context, id),
        AtRisk = id >= HighestIn(context) ? AtRisk.Remove(context) : AtRisk,
    };

    /// <summary>Notes that no version in the log may have the context's highest id any more.</summary>
    public IdCounters Endanger(string context) => Marked.GetValueOrDefault(context) < HighestIn(context) ? this with { AtRisk = AtRisk.Add(context) } : this;

    /// <summary>Checks whether a change took away the last version with the context's highest id.</summary>
    public IdCounters Review(string context, Catalog catalog) => catalog.WithId(context, HighestIn(context)).First is null ? Endanger(context) : this;
}
