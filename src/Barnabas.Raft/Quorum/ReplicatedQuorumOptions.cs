using Barnabas.Raft.Consensus;
using Barnabas.Threading;

namespace Barnabas.Raft.Quorum;

/// <summary>What a <see cref="ReplicatedQuorum"/> is made of. Immutable.</summary>
internal sealed record ReplicatedQuorumOptions
{
    public required QuorumNode Node { get; init; }

    /// <summary>The ids in controller.quorum.voters, which vote as long as the log does not name the voters.</summary>
    public IReadOnlyList<int> Voters { get; init; } = [];

    /// <summary>Null for a node without a controller listener, which therefore has to be the only voter.</summary>
    public required IQuorumNetwork? Network { get; init; }

    /// <summary>For those who wait for an answer.</summary>
    public Threads Threads { get; init; } = Threads.System;

    /// <summary>Where the configured voters and <see cref="QuorumNode.Contacts"/> are reached.</summary>
    public IReadOnlyDictionary<int, NodeAddress> Addresses { get; init; } = new Dictionary<int, NodeAddress>();

    /// <summary>controller.listener.names: this node reaches the others by the first.</summary>
    public IReadOnlyList<string> ListenerNames { get; init; } = [];

    /// <summary>Spreads the elections; each node needs a seed of its own.</summary>
    public required Random Random { get; init; }

    public QuorumTimes Times { get; init; } = new();

    /// <summary>The most bytes in one response to a fetch, of records or of a snapshot.</summary>
    public int MaxFetchBytes { get; init; } = 8 * 1024 * 1024;
}
