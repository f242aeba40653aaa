using Barnabas.Raft.Consensus;
using Barnabas.Threading;

namespace Barnabas.Raft.Quorum;

/// <summary>The options of a <see cref="ReplicatedQuorum"/>. Immutable.</summary>
internal sealed record ReplicatedQuorumOptions
{
    public required QuorumNode Node { get; init; }

    /// <summary>The ids in controller.quorum.voters, which vote as long as the log does not name the voters.</summary>
    public IReadOnlyList<int> Voters { get; init; } = [];

    /// <summary>Whether a start refuses an unsafe change of <see cref="Voters"/>. Off for an owner that has a rule of its own.</summary>
    public bool ChecksVoters { get; init; } = true;

    /// <summary>Null for a node without a controller listener, which therefore has to be the only voter.</summary>
    public required IQuorumNetwork? Network { get; init; }

    /// <summary>Runs the continuations of callers that wait for a response.</summary>
    public required Threads Threads { get; init; }

    /// <summary>The addresses of the configured voters and of <see cref="QuorumNode.Contacts"/>.</summary>
    public IReadOnlyDictionary<int, NodeAddress> Addresses { get; init; } = new Dictionary<int, NodeAddress>();

    /// <summary>controller.listener.names: this node connects to the others through the first.</summary>
    public IReadOnlyList<string> ListenerNames { get; init; } = [];

    /// <summary>Called once, on the quorum's loop, when this node is first found to be one of several voters.</summary>
    public Action? OnSeveralVoters { get; init; }

    /// <summary>Whether the node writes the <see cref="MembershipFile"/>. Off for an owner whose start does not read it.</summary>
    public bool SavesMembership { get; init; }

    /// <summary>Whether the node sets its log aside after a rollback of the other voters. Off for an owner that cannot start without a log.</summary>
    public bool FollowsRollback { get; init; }

    /// <summary>What the operator has to do when most voters have lost their disks.</summary>
    public string RecoveryAdvice { get; init; } =
        "If the running cluster has all its records, move that directory out of the log directories, and replace this node. Otherwise "
        + "stop all controllers, and run 'barnabas storage recover-quorum' on a node that has kept its disk.";

    /// <summary>The page of the manual that has the steps.</summary>
    public string RecoveryPage { get; init; } = "docs/operate/lost-majority.md";

    /// <summary>Randomizes election timeouts. Each node needs its own seed.</summary>
    public required Random Random { get; init; }

    public QuorumTimes Times { get; init; } = new();

    /// <summary>The maximum number of record or snapshot bytes in one fetch response.</summary>
    public int MaxFetchBytes { get; init; } = 8 * 1024 * 1024;
}
