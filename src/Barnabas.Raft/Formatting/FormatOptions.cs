namespace Barnabas.Raft.Formatting;

/// <summary>The options of <c>storage format</c>. Immutable.</summary>
internal sealed record FormatOptions
{
    /// <summary>log.dirs. Each directory gets an id of its own.</summary>
    public required IReadOnlyList<string> LogDirectories { get; init; }

    /// <summary>metadata.log.dir, or null for the first of the log directories.</summary>
    public string? MetadataDirectory { get; init; }

    /// <summary>The cluster's id in its text form.</summary>
    public required string ClusterId { get; init; }

    public required int NodeId { get; init; }

    /// <summary>
    /// The encoded metadata records that a new cluster starts with. As in Kafka, a snapshot file in each directory holds them until the first start.
    /// </summary>
    public required IReadOnlyList<ReadOnlyMemory<byte>> BootstrapRecords { get; init; }

    /// <summary>
    /// If set, the quorum starts with these voters, recorded in its log (KIP-853), and this node's metadata directory gets the id given here.
    /// Otherwise <c>controller.quorum.voters</c> configures the voters.
    /// </summary>
    public IReadOnlyList<InitialVoter>? InitialVoters { get; init; }
}
