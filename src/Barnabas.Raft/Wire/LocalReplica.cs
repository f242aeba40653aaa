using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Wire;

/// <summary>How a node identifies itself to the other nodes of the quorum, and recognizes requests that are meant for it. Immutable.</summary>
internal sealed record LocalReplica(string ClusterId, int Id)
{
    /// <summary>The name of the topic that the quorum replicates; its only partition is 0.</summary>
    public const string Topic = "__cluster_metadata";

    /// <summary>The id of the directory that holds the metadata log.</summary>
    public Guid DirectoryId { get; init; }

    /// <summary>This node's controller listeners by name, starting with the one that the quorum uses.</summary>
    public IReadOnlyList<VoterEndpoint> Listeners { get; init; } = [];

    /// <summary>Whether a request comes from a node of this cluster. Nodes may leave their cluster id out.</summary>
    public bool IsInCluster(string? clusterId) => clusterId is null || clusterId == ClusterId;

    /// <summary>Returns the voter that a request names. That is this node if the request names none, as in the first versions.</summary>
    public ReplicaKey VoterOf(int id, Guid directoryId) => new(id < 0 ? Id : id, directoryId);
}
