using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Frees space without writing anything, because a full store lets neither a round nor a sweep finish. Another list may still
/// replace the given one, so it deletes only what no later list can need. Stateless.
/// </summary>
internal static class SpaceRecovery
{
    /// <summary>Returns how many objects it has deleted.</summary>
    /// <param name="store">The objects of the list.</param>
    /// <param name="list">As it is in the store.</param>
    /// <param name="keeping">From the present settings.</param>
    /// <param name="saved">The topics that are neither deleted nor excluded, in metadata that is newer than the list.</param>
    /// <param name="nowMs">Decides which points have expired.</param>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public static async Task<int> RunAsync(PackStore store, PointList list, PointKeeping keeping, IEnumerable<Guid> saved, long nowMs)
    {
        PointList remaining = list with { Kept = keeping.Remaining(list.Kept, list.Latest, nowMs) };
        HashSet<Guid> wanted = [.. saved];
        if (keeping.DeletedMs > 0)
        {
            wanted.UnionWith(list.Latest.Logs.Select(static log => log.TopicId));
            wanted.UnionWith(remaining.Kept.SelectMany(static kept => kept.Topics));
        }

        Dictionary<string, long> listed = await store.ListAsync().ConfigureAwait(false);
        PointNeeds needs = await new PointNeeds().NextAsync(store, remaining, listed.ContainsKey).ConfigureAwait(false);

        // An unnamed object of a later round may belong to a list that is still on its way to the store.
        HashSet<string> garbage = [.. listed.Keys.Where(name => PackStore.RoundOf(name) < list.SweptRound)];
        garbage.ExceptWith([.. list.Indexes, .. list.Kept.Select(static kept => kept.Name)]);
        foreach (string name in list.Indexes)
        {
            if (needs.LostPoint is not null || await store.ReadIndexAsync(name).ConfigureAwait(false) is not { } index)
            {
                // Sweeps report the damage.
                return 0;
            }

            var byNeed = index.Packs.ToLookup(IsNeeded, static pack => pack.Name);
            garbage.ExceptWith(byNeed[true]);
            garbage.UnionWith(byNeed[false].Where(listed.ContainsKey));
        }

        await store.DeleteAllAsync(garbage).ConfigureAwait(false);
        return garbage.Count;

        bool IsNeeded(Pack pack) => pack.Ranges.Any(range => wanted.Contains(range.TopicId) && needs.Includes(range));
    }
}
