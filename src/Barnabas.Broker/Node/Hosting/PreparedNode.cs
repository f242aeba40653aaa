using Barnabas.Metadata.Records;

namespace Barnabas.Broker.Hosting;

/// <summary>What a node has learned from its log directories, and from ZooKeeper if it uses that, before it opens a log. Immutable.</summary>
/// <param name="Identity">The node and its cluster.</param>
/// <param name="MetadataDirectoryId">The directory of the metadata log.</param>
/// <param name="Bootstrap">The first metadata records of a new cluster.</param>
/// <param name="Voters">The voters to use until the metadata log has some. Empty if the node has to learn them from a leader.</param>
internal sealed record PreparedNode(BrokerIdentity Identity, Guid MetadataDirectoryId, IReadOnlyList<VersionedRecord> Bootstrap, IReadOnlyList<int> Voters)
{
    /// <summary>Why the node must not write <see cref="Bootstrap"/> if it is elected with an empty log; null if it may.</summary>
    public string? BootstrapRefusal { get; init; }
}
