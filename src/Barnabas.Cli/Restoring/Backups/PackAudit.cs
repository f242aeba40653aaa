using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>What the store really has of some copies of logs. Immutable.</summary>
/// <param name="Source">Names the objects that are missing.</param>
/// <param name="Copies">Each ends with its last range that is there, and has the bytes that a reader gets.</param>
/// <param name="Holes">The offsets that no pack has.</param>
/// <param name="Damage">Sentences that name the missing objects and offsets.</param>
internal sealed record PackAudit(
    PackSource Source, IReadOnlyDictionary<(Guid, int), LogCopy> Copies, ILookup<(Guid, int), Hole> Holes, IReadOnlyList<string> Damage)
{
    /// <summary>The size of all objects of the series, whichever point needs them.</summary>
    public long ListedBytes { get; init; }

    /// <summary>Compares the indexes with one listing. It reads no pack. Holes within the gaps are not damage.</summary>
    public static async Task<PackAudit> RunAsync(
        IObjectStore store,
        PackSource source,
        IReadOnlyDictionary<(Guid, int), LogCopy> copies,
        IEnumerable<((Guid, int) Key, Hole Hole)> gaps,
        ClusterBackup cluster,
        CancellationToken cancellation)
    {
        PackStore packs = source.In(store, cancellation);
        Dictionary<string, long> sizes = await packs.ListAsync().ConfigureAwait(false);
        var found = copies.ToDictionary(static one => one.Key, static one => one.Value with { End = one.Value.From, Bytes = 0 });
        List<((Guid TopicId, int Partition) Key, Hole Hole)> holes = [];
        SortedSet<string> missing = new(StringComparer.Ordinal);
        foreach (string name in source.Indexes)
        {
            if (await packs.ReadIndexAsync(name).ConfigureAwait(false) is not { } index)
            {
                missing.Add(name);
                continue;
            }

            var needed = from pack in index.Packs
                         from range in pack.Ranges
                         where copies.GetValueOrDefault(range.Key)?.Needs(range) == true
                         select (pack, range);
            foreach (var (pack, range) in needed)
            {
                LogCopy copy = found[range.Key];
                if (sizes.GetValueOrDefault(pack.Name) < pack.Size)
                {
                    missing.Add(pack.Name);
                    continue;
                }

                if (range.Start > copy.End)
                {
                    holes.Add((range.Key, new Hole(copy.End, range.Start)));
                }

                found[range.Key] = copy with { End = Math.Min(range.End, copies[range.Key].End), Bytes = copy.Bytes + range.Length };
            }
        }

        foreach (var (key, copy) in copies.Where(one => found[one.Key].End < one.Value.End))
        {
            holes.Add((key, new Hole(found[key].End, copy.End)));
            found[key] = found[key] with { Commits = null };
        }

        var names = cluster.Topics.ToDictionary(static topic => topic.Id, static topic => topic.Name);
        var expected = gaps.ToLookup(static gap => gap.Key, static gap => gap.Hole);
        var lost = holes.FindAll(one => !expected[one.Key].Any(one.Hole.IsWithin));
        string[] damage =
        [
            .. from name in missing
               where lost.Count > 0
               select $"{packs.KeyOf(name)} is missing or damaged.",
            .. from one in lost
               select $"{names[one.Key.TopicId]}-{one.Key.Partition} has no pack for offsets {one.Hole}.",
        ];
        var byLog = holes.ToLookup(static one => one.Key, static one => one.Hole);
        return new PackAudit(source with { Missing = [.. missing] }, found, byLog, damage) { ListedBytes = sizes.Values.Sum() };
    }
}
