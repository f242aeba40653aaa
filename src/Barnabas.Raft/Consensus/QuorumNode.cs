using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>This node of the quorum, as it is configured. Immutable.</summary>
/// <param name="Self">This node's entry in a voters record, if it is a voter.</param>
internal sealed record QuorumNode(Voter Self)
{
    public ReplicaKey Key => Self.Key;

    public int Id => Self.Key.Id;

    /// <summary>
    /// The nodes to ask for the leader, besides the known voters. The ids of controller.quorum.bootstrap.servers are unknown, so they get negative ones here.
    /// </summary>
    public IReadOnlyList<int> Contacts { get; init; } = [];

    /// <summary>controller.quorum.auto.join.enable: this node makes itself a voter.</summary>
    public bool AutoJoins { get; init; }

    /// <summary>Once it has been a voter, it does not join again before a restart, so it can be removed while it runs.</summary>
    public bool JoinsOnce { get; init; }

    /// <summary>What <see cref="SaveReplacement"/> or the formatting wrote last.</summary>
    public Replacement Replacement { get; init; }

    /// <summary>What <see cref="SaveMembership"/> wrote last.</summary>
    public Membership? Membership { get; init; }

    /// <summary>Whether the node's own controller.quorum.voters lists it. It then takes its vote back after a recovery.</summary>
    public bool IsConfiguredVoter { get; init; }
}
