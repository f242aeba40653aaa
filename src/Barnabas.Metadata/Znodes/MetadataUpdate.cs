using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes.Formats;

namespace Barnabas.Metadata.Znodes;

/// <summary>
/// The state that a controller sends to brokers in ZooKeeper mode: its identity, its ZooKeeper epoch, and the brokers and partitions. Immutable.
/// </summary>
internal sealed record MetadataUpdate(ControllerClaim Controller, int ControllerEpoch, MetadataImage Image)
{
    /// <summary>The topics that are marked for deletion, by name.</summary>
    public ImmutableSortedDictionary<string, TopicImage> Deleting { get; init; } = ImmutableSortedDictionary<string, TopicImage>.Empty;

    public bool IsDeleting(TopicImage topic) => Deleting.GetValueOrDefault(topic.Name)?.Id == topic.Id;
}
