using Barnabas.Broker.Backups;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// Combines an object of a backup with the versions that were set aside when the cluster lost their records. The versions
/// come newest first, and what the cluster has written since a loss wins. Pure.
/// </summary>
internal static class SupersededState
{
    public static OffsetsBackup? Combine(IReadOnlyList<OffsetsBackup> versions)
    {
        if (versions.Count <= 1)
        {
            return versions.SingleOrDefault();
        }

        HashSet<SavedOffsetKey> wanted = [.. versions[0].Keys(), .. versions[0].Lost ?? []];
        var groups = from saved in versions.SelectMany(static version => version.Groups)
                     from offset in saved.Offsets
                     where wanted.Contains(new SavedOffsetKey(saved.Group, saved.TopicId, offset.Partition))
                     group offset by (saved.Group, saved.TopicId) into topic
                     select new SavedOffsets(topic.Key.Group, topic.Key.TopicId, [.. topic.DistinctBy(static one => one.Partition)]);
        return versions[0] with { Groups = [.. groups] };
    }

    /// <summary>Schemas cannot be merged, because the registry gives the ids of lost ones to others.</summary>
    public static SchemasBackup? Combine(IReadOnlyList<SchemasBackup> versions) => versions.Count <= 1
        ? versions.SingleOrDefault()
        : versions.FirstOrDefault(static version => InternalRecords.OfSchemas(version.Batches).State.SchemaCount > 0, versions[0]);
}
