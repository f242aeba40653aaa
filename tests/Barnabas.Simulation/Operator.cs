using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>
/// Somebody who adds and removes voters and replaces disks while everything else fails, but takes care that a majority of the voters keeps what it has stored:
/// without that no quorum could go on.
/// </summary>
internal sealed class Operator(Cluster cluster, Random random)
{
    /// <summary>Asks a leader for a change, and does not wait for the outcome.</summary>
    public void ChangeVoters()
    {
        SimulatedNode[] leaders = [.. cluster.Nodes.Where(node => node.IsLeader && !node.IsPaused)];
        if (leaders.Length == 0)
        {
            return;
        }

        SimulatedNode leader = leaders[random.Next(leaders.Length)];
        VoterState voters = leader.Disk.Voters;
        SimulatedNode node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        VoterRequest request = !voters.IsDynamic ? new UpgradeVotersRequest(1, random.Next(2) == 0)
            : voters.Voters.Find(node.Id) is { } voter ? new RemoveVoterRequest(voter.Key)
            : new AddVoterRequest(node.Self, AwaitsCommit: random.Next(2) == 0);
        if (request is not RemoveVoterRequest || IsMajorityIntact(voters.Voters.Without(node.Id), []))
        {
            leader.ChangeVoters(request);
        }
    }

    /// <summary>Gives a node an empty disk, unless a majority of the voters could lose records with it.</summary>
    public void ReplaceDisk(SimulatedNode node)
    {
        // A change that is under way could make the node a voter with the disk that it has just lost.
        bool isChanging = cluster.Settings.AutoJoins || cluster.Nodes.Any(leader => leader.IsChangingVoters);
        // Without directories in their list of voters, others would take the node for the one that it was.
        bool areVotersKnown = cluster.Nodes.All(other => other.Disk.Voters.IsDynamic || other.Disk.Voters.Voters.Ids.Count == 0);
        // A power loss can undo a truncation, as in Apache Kafka, and bring back a set of voters that needs this disk.
        bool isNeededAfterCrash = cluster.Nodes.Any(other => !IsMajorityIntact(other.Disk.SyncedVoters.Voters, [node]));
        if (!isChanging && areVotersKnown && !isNeededAfterCrash && CanDoWithout([node]))
        {
            node.ReplaceDisk();
        }
    }

    /// <summary>Whether each set of voters that any node knows, committed or not, has a majority besides these nodes.</summary>
    public bool CanDoWithout(IReadOnlyCollection<SimulatedNode> lost) =>
        cluster.Nodes.All(node => IsMajorityIntact(node.Disk.Voters.Voters, [.. lost, .. cluster.Nodes.Where(other => Blocks(other, node))]));

    /// <summary>
    /// A node whose addition was never committed may have followed a later leader. It then refuses its vote to one that still counts it as a voter, and cannot
    /// stand itself. That is a limit of Kafka's protocol, so such a node is no help for a majority. One that was removed has to help.
    /// </summary>
    private static bool Blocks(SimulatedNode observer, SimulatedNode candidate) =>
        observer.Disk.Voters.Voters.Find(observer.Id) is null && observer.Disk.End.CompareTo(candidate.Disk.End) > 0
        && candidate.Disk.LastVoterChange is { } change && observer.Disk.Find(change.BaseOffset)?.Epoch != change.Epoch;

    private bool IsMajorityIntact(VoterSet voters, IReadOnlyCollection<SimulatedNode> lost)
    {
        int intact = voters.Voters.Count(voter => cluster.Nodes[voter.Id] is var node && node.Self.Key.Matches(voter.Key) && !lost.Contains(node));
        return voters.Voters.Count == 0 || intact > voters.Voters.Count / 2;
    }
}
