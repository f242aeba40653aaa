using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>
/// The last act of a run: the power fails, and some voters return with empty disks. A minority has to take its votes back
/// by itself. A majority must cost the survivors no committed record, whether it was formatted with --replace or not.
/// </summary>
internal sealed class ReplacedControllers(Cluster cluster, Random random)
{
    private const long MaxWait = 120_000;
    private const long Observation = 15_000;

    public void Run()
    {
        cluster.HealAll(cluster.Nodes);
        RunFor(Observation);
        long committed = cluster.Ledger.EndOffset;
        VoterState voters = cluster.Ledger.VotersAt(committed);
        SimulatedNode[] voting = [.. voters.Voters.Ids.Select(id => cluster.Nodes[id])];
        if (!voting.All(static node => node.IsCurrentVoter) || cluster.Nodes.Any(node => node.HighWatermark != committed || node.Disk.EndOffset != committed))
        {
            // The chaos has left a voter without its disk, or a change unfinished.
            return;
        }

        if (cluster.Nodes.Count > (voting.Length / 2) + 1 && random.Next(3) == 0)
        {
            cluster.Rollback = new RestoredControllers(cluster, random, voters.Voters);
            cluster.Rollback.Run();
            return;
        }

        SimulatedNode[] lost = [.. voting.OrderBy(_ => random.Next()).Take(random.Next(2) == 0 ? 1 : 1 + random.Next(voting.Length))];
        SimulatedNode[] survivors = [.. cluster.Nodes.Except(lost)];
        var end = voting[0].Disk.End;
        Array.ForEach(survivors, static node => node.Crash());
        if (lost.Length > voting.Length / 2 && random.Next(2) == 0)
        {
            FoundAgain(lost, VoterSet.Of(voters.Voters.Ids));
        }
        else
        {
            foreach (SimulatedNode node in lost)
            {
                bool keepsDirectory = random.Next(2) == 0;
                Action<VoterSet> lose = keepsDirectory ? node.LoseLog : node.ReplaceDisk;
                lose(VoterSet.Of(voters.Voters.Ids));
                node.Disk.Replacement = keepsDirectory && random.Next(2) == 0 ? Replacement.Refilling : Replacement.Copying;
            }
        }

        cluster.HealAll(cluster.Nodes);
        bool hasPartner = voting.Length == 2 && lost is [var one] && voters.Voters.Contains(one.Self.Key);
        if (2 * lost.Length < voting.Length || hasPartner)
        {
            InterruptCopy(lost, survivors, committed);
            RunUntil("a replacement does not vote", () => lost.All(static node => node is { IsCurrentVoter: true, Disk.Replacement: Replacement.None }));
            return;
        }

        RunFor(Observation);
        if (Array.Find(survivors, node => node.Disk.End != end) is { } changed)
        {
            throw new InvariantException($"without a majority, the log of node {changed.Id} has changed from {end} to {changed.Disk.End}");
        }
    }

    /// <summary>The power fails again during the copy, and the replacements return first. A part of the log must not let them lead.</summary>
    private void InterruptCopy(SimulatedNode[] replacements, SimulatedNode[] survivors, long committed)
    {
        SimulatedNode first = replacements[0];
        for (long waited = 0; first.Disk.EndOffset == 0 && waited < Observation; waited++)
        {
            RunFor(1);
        }

        Array.ForEach([.. survivors, .. replacements], static node => node.Crash());
        cluster.HealAll(replacements);
        for (long waited = 0; waited < Observation; waited += 100)
        {
            RunFor(100);
            if (first.Disk.EndOffset < committed && first.Role is QuorumRole.Prospective or QuorumRole.Candidate or QuorumRole.Leader)
            {
                throw new InvariantException($"node {first.Id} runs for election with {first.Disk.EndOffset} of {committed} records");
            }
        }

        cluster.HealAll(cluster.Nodes);
    }

    /// <summary>The new cluster gets later epochs, as after some restarts, so that the survivors follow it.</summary>
    private void FoundAgain(SimulatedNode[] founders, VoterSet configured)
    {
        int epoch = 100 + cluster.Nodes.Max(static node => node.Disk.Election?.LeaderEpoch ?? 0);
        var ledger = new Ledger(cluster.Nodes, new VoterState(0, configured), 0, ReplayedState.Empty);
        foreach (SimulatedNode node in founders)
        {
            node.ReplaceDisk(configured);
            node.Disk.Save(new QuorumState(-1, epoch, -1, Guid.Empty, configured.Ids));
            node.SecondLedger = ledger;
        }

        cluster.HealAll(founders);
        RunUntil("the founders elect nobody", () => founders.All(static node => node.HighWatermark > 0));
        if (random.Next(4) > 0)
        {
            // By its offset and epoch, a snapshot of the new cluster then looks like one of the old cluster.
            long oldEnd = cluster.Ledger.EndOffset;
            RunUntil("the founders commit nothing", () =>
            {
                Array.ForEach(founders, node => node.Append((int)oldEnd));
                return founders.All(node => node.HighWatermark > oldEnd);
            });
            Array.ForEach(founders, static node => node.Snapshot());
        }
    }

    private void RunFor(long ms) => cluster.Events.RunUntil(cluster.Events.Now + ms);

    private void RunUntil(string failure, Func<bool> isDone) => cluster.RunUntil(failure, MaxWait, isDone);
}
