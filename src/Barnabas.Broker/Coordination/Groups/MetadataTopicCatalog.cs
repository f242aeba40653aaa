using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Barnabas.Coordination.Catalog;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Groups;

/// <summary>The topics of a metadata image in the form that coordinators use. Immutable; each new catalog shares the unchanged parts.</summary>
internal sealed class MetadataTopicCatalog : ITopicCatalog
{
    private readonly ImmutableDictionary<string, CatalogTopic> _byName;
    private readonly ImmutableDictionary<Guid, CatalogTopic> _byId;

    private MetadataTopicCatalog(long offset, ImmutableDictionary<string, CatalogTopic> byName, ImmutableDictionary<Guid, CatalogTopic> byId)
    {
        Offset = offset;
        _byName = byName;
        _byId = byId;
    }

    public static MetadataTopicCatalog Empty { get; } = new(
        -1,
        ImmutableDictionary.Create<string, CatalogTopic>(StringComparer.Ordinal),
        ImmutableDictionary<Guid, CatalogTopic>.Empty);

    public long Offset { get; }

    public IEnumerable<string> Names => _byName.Keys;

    public CatalogTopic? Find(string name) => _byName.GetValueOrDefault(name);

    public CatalogTopic? Find(Guid id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns the next catalog and its changes, or null if the metadata change does not affect coordinators.</summary>
    public (MetadataTopicCatalog Catalog, CatalogChange Change)? Apply(MetadataChange change)
    {
        var byName = _byName.ToBuilder();
        var byId = _byId.ToBuilder();
        List<CatalogTopic> deleted = [];
        List<string> changed = [];
        if (change.Delta.Topics is { } topics)
        {
            foreach (var topic in topics.DeletedTopics.Values)
            {
                if (byId.Remove(topic.Id, out var gone))
                {
                    byName.Remove(gone.Name);
                    deleted.Add(gone);
                }
            }
        }

        foreach (var topic in Touched(change))
        {
            var next = Of(topic, change.Image.Cluster);
            if (!byId.TryGetValue(topic.Id, out var before) || !IsSame(before, next))
            {
                byName[next.Name] = next;
                byId[next.Id] = next;
                changed.Add(next.Name);
            }
        }

        if (deleted.Count == 0 && changed.Count == 0)
        {
            return null;
        }

        var catalog = new MetadataTopicCatalog(change.Image.Provenance.LastOffset, byName.ToImmutable(), byId.ToImmutable());
        return (catalog, new(catalog, changed, deleted));
    }

    /// <summary>Returns the topics that may have changed: those that are new, have other replicas, or have one in another rack.</summary>
    private IEnumerable<TopicImage> Touched(MetadataChange change)
    {
        TopicsImage all = change.Image.Topics;
        var changed = change.Delta.Topics?.ChangedTopics.Values.Where(MayDiffer).Select(topic => all.Find(topic.Id)!) ?? [];
        if (BrokersInOtherRacks(change) is not { Count: > 0 } moved)
        {
            return changed;
        }

        Func<int, bool> hasMoved = moved.Contains;
        return all.ById.Values.Where(topic => topic.Partitions.Any(partition => partition.Replicas.Any(hasMoved)))
            .UnionBy(changed, static topic => topic.Id);
    }

    /// <summary>Most changes are of leaders and ISRs, and must not cost a visit to every partition of their topic.</summary>
    private bool MayDiffer(TopicDelta topic) =>
        topic.Image is not { } before
        || Find(topic.Id)?.PartitionCount != before.Partitions.Length
        || topic.PartitionChanges.Any(changed => before.Partition(changed.Key)?.Replicas.SequenceEqual(changed.Value.Replicas) != true);

    private static HashSet<int>? BrokersInOtherRacks(MetadataChange change) => change.Delta.Cluster?.ChangedBrokers
        .Where(changed => changed.Value?.Rack != change.Delta.Image.Cluster.Broker(changed.Key)?.Rack)
        .Select(static changed => changed.Key)
        .ToHashSet();

    private static CatalogTopic Of(TopicImage topic, ClusterImage cluster)
    {
        var racks = ImmutableArray.CreateBuilder<ImmutableArray<string>>(topic.Partitions.Length);
        ImmutableArray<string> last = [];
        List<string> found = [];
        foreach (PartitionRegistration partition in topic.Partitions)
        {
            FindRacks(partition, cluster, found);

            // With a replica in each rack, all partitions share one array.
            last = last.AsSpan().SequenceEqual(CollectionsMarshal.AsSpan(found)) ? last : [.. found];
            racks.Add(last);
        }

        return new(topic.Name, topic.Id, topic.Partitions.Length) { Racks = racks.All(static of => of.IsEmpty) ? [] : racks.MoveToImmutable() };
    }

    private static void FindRacks(PartitionRegistration partition, ClusterImage cluster, List<string> racks)
    {
        racks.Clear();
        foreach (int replica in partition.Replicas)
        {
            if (cluster.Broker(replica)?.Rack is { } rack)
            {
                racks.Add(rack);
            }
        }

        racks.Sort(string.CompareOrdinal);
    }

    private static bool IsSame(CatalogTopic one, CatalogTopic other) =>
        one.PartitionCount == other.PartitionCount
        && one.Racks.Length == other.Racks.Length
        && one.Racks.Zip(other.Racks).All(static pair => pair.First.SequenceEqual(pair.Second));
}
