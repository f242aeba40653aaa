using Barnabas.Broker.Configuration;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.LogDirs;

/// <summary>Everything that <see cref="StartRules"/> decides on. Immutable.</summary>
/// <param name="Configuration">The node's settings.</param>
/// <param name="Directories">All its directories. The first is the one for the metadata log.</param>
internal sealed record StartFacts(BrokerConfiguration Configuration, IReadOnlyList<DirectoryContents> Directories)
{
    /// <summary>The metadata log in the first directory; null if there is none.</summary>
    public QuorumDirectory? Log { get; init; }

    /// <summary>Whether the <see cref="MembershipFile"/> shows that the node has had committed metadata.</summary>
    public bool WasVoter { get; init; }

    public BootstrapTarget Servers { get; init; }

    /// <summary>Whether the node was given a cluster id with which it may format empty directories.</summary>
    public bool HasClusterId { get; init; }

    public DirectoryContents MetadataDirectory => Directories[0];

    public bool IsFormatted => MetadataDirectory.ClusterId is not null;

    public bool HasRecords => Log is { HasRecords: true };
}
