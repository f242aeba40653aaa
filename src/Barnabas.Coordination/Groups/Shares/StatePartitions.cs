using System.Collections.Immutable;
using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// The partitions for which a share group has state in the share coordinators. An intention is recorded before it is carried out, so that no state exists
/// which the group does not know of. Immutable.
/// </summary>
/// <param name="Initializing">Partitions whose state was requested, and may or may not exist.</param>
/// <param name="Initialized">Partitions that have state, and can be assigned.</param>
/// <param name="Deleting">Topics whose state is to be deleted, and may or may not exist.</param>
/// <param name="Names">The names of the topics. May have more than those above.</param>
internal sealed record StatePartitions(
    Assignment Initializing, Assignment Initialized, ImmutableSortedSet<Guid> Deleting, ImmutableDictionary<Guid, string> Names)
{
    public static StatePartitions None { get; } = new(Assignment.Empty, Assignment.Empty, [], []);

    /// <summary>Topics that were created under a subscription, and start at their first record once they get state.</summary>
    public ImmutableSortedSet<Guid> Awaited { get; init; } = [];

    public bool IsEmpty => Initializing.IsEmpty && Initialized.IsEmpty && Deleting.IsEmpty;

    public IEnumerable<Guid> Topics => Initializing.Topics.Concat(Initialized.Topics).Select(static topic => topic.TopicId).Concat(Deleting).Distinct();

    public bool Has(Guid topic) => !Initializing.Of(topic).IsEmpty || !Initialized.Of(topic).IsEmpty || Deleting.Contains(topic);

    /// <summary>The partitions of these topics that are not initialized.</summary>
    public Assignment MissingOf(IEnumerable<CatalogTopic> topics) =>
        Assignment.Of(topics.Select(topic => (topic.Id, Enumerable.Range(0, topic.PartitionCount).Except(Initialized.Of(topic.Id)))));

    public StatePartitions BeginInitializing(Assignment partitions, ITopicCatalog catalog) => this with
    {
        Initializing = Union(Initializing, partitions),
        Deleting = Deleting.Except(partitions.Topics.Select(static topic => topic.TopicId)),
        Names = Names.SetItems(partitions.Topics.Select(topic => KeyValuePair.Create(topic.TopicId, catalog.Find(topic.TopicId)!.Name))),
    };

    /// <summary>Partitions of a topic that was deleted in the meantime are ignored. A failed partition stays on the list unless it had state before.</summary>
    public StatePartitions EndInitializing(Assignment succeeded)
    {
        Assignment initialized = Union(Initialized, Where(succeeded, Initializing.Contains));
        return this with
        {
            Initialized = initialized,
            Initializing = Where(Initializing, (topic, partition) => !initialized.Contains(topic, partition)),
            Awaited = Awaited.Except(initialized.Topics.Select(static topic => topic.TopicId)),
        };
    }

    public StatePartitions BeginDeleting(IReadOnlySet<Guid> topics) => Without(topics) with { Deleting = Deleting.Union(topics) };

    public StatePartitions Without(IReadOnlySet<Guid> topics) => this with
    {
        Initializing = Where(Initializing, (topic, _) => !topics.Contains(topic)),
        Initialized = Where(Initialized, (topic, _) => !topics.Contains(topic)),
        Deleting = Deleting.Except(topics),
        Awaited = Awaited.Except(topics),
    };

    private static Assignment Union(Assignment one, Assignment other) =>
        Assignment.Of(one.Topics.Concat(other.Topics).Select(static topic => (topic.TopicId, topic.Partitions.AsEnumerable())));

    private static Assignment Where(Assignment partitions, Func<Guid, int, bool> keeps) =>
        Assignment.Of(partitions.Topics.Select(topic => (topic.TopicId, topic.Partitions.Where(partition => keeps(topic.TopicId, partition)))));
}
