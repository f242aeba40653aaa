using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>Everything that was ever committed, and who led when. Every node has to agree with it, whatever happens.</summary>
internal sealed class Ledger(IReadOnlyList<SimulatedNode> nodes, VoterState formatted, long start, ReplayedState initial)
{
    private readonly List<ReplicatedBatch> _committed = [];

    /// <summary>The epoch of the leader that committed each batch. A leader commits up to a batch of its own.</summary>
    private readonly List<int> _committedIn = [];

    private readonly Dictionary<long, ReplayedState> _states = new() { [start] = initial };
    private readonly Dictionary<int, int> _leaders = [];
    private readonly Dictionary<int, long> _epochStarts = [];

    public long EndOffset => _committed.Count == 0 ? start : _committed[^1].EndOffset;

    /// <summary>Returns the ledger of a second history that continues from here.</summary>
    public Ledger Fork()
    {
        var fork = new Ledger(nodes, formatted, start, initial);
        fork._committed.AddRange(_committed);
        fork._committedIn.AddRange(_committedIn);
        foreach ((long offset, ReplayedState state) in _states)
        {
            fork._states[offset] = state;
        }

        return fork;
    }

    /// <summary>A node says that everything below <paramref name="highWatermark"/> is committed. What it has there must be what others have.</summary>
    public void OnCommit(SimulatedNode node, long from, long highWatermark)
    {
        for (long offset = Math.Max(from, node.Disk.Start.Offset); offset < highWatermark;)
        {
            ReplicatedBatch batch = node.Disk.Find(offset) ?? throw new InvariantException($"node {node.Id} committed offset {offset}, which it does not have");
            if (offset < EndOffset)
            {
                Require(At(offset) == batch, $"node {node.Id} committed another record at offset {offset} than the nodes before it");
            }
            else
            {
                IReadOnlyList<Voter> voters = node.Disk.Voters.Voters.Voters;
                // What a disk had before it was lost counts: a minority may lose its disks, and the leader cannot know it yet.
                int copies = voters.Count(v => !nodes[v.Id].Self.Key.Matches(v.Key) || nodes[v.Id].Disk.HasSynced(offset, batch));
                Require(copies > voters.Count / 2, $"node {node.Id} committed offset {offset}, which only {copies} of {voters.Count} voters have on disk");
                _states[batch.EndOffset] = _states[EndOffset].After(batch);
                _committed.Add(batch);
                _committedIn.Add(node.Disk.Find(highWatermark - 1)?.Epoch ?? batch.Epoch);
            }

            offset = batch.EndOffset;
        }
    }

    /// <summary>An epoch has one leader, whose log has everything that earlier epochs committed. A late vote may elect it when later epochs have begun.</summary>
    public void OnLeader(SimulatedNode node, LeaderAndEpoch leader)
    {
        if (leader.LeaderId < 0)
        {
            return;
        }

        if (!_leaders.TryAdd(leader.Epoch, leader.LeaderId))
        {
            Require(_leaders[leader.Epoch] == leader.LeaderId, $"epoch {leader.Epoch} has the leaders {_leaders[leader.Epoch]} and {leader.LeaderId}");
        }
        else if (leader.LeaderId == node.Id)
        {
            foreach (ReplicatedBatch batch in _committed.Where((_, index) => _committedIn[index] < leader.Epoch))
            {
                Require(
                    batch.EndOffset <= node.Disk.Start.Offset || node.Disk.Find(batch.BaseOffset) == batch,
                    $"node {node.Id} leads epoch {leader.Epoch} without the committed record at offset {batch.BaseOffset}");
            }
        }
    }

    /// <summary>
    /// A leader changes the voters. Two sets of voters can only have separate majorities if they differ in more than one voter, so the last change has to be committed.
    /// </summary>
    public void OnVoters(SimulatedNode leader, AppendVoters change)
    {
        VoterSet before = leader.Disk.Voters.Voters;
        VoterSet after = change.Change.Voters!;
        Voter[] added = [.. after.Voters.Where(voter => !before.Contains(voter.Key))];
        int removed = before.Voters.Count(voter => !after.Contains(voter.Key));
        Require(added.Length + removed <= 1, $"node {leader.Id} replaced the voters {before} by {after} in one step");

        // Later leaders may have committed other changes since. A deposed leader that does not know it yet can commit nothing that conflicts with them.
        Require(
            leader.Disk.LastVoterChange is not { } last || (last.EndOffset <= EndOffset && At(last.BaseOffset) == last),
            $"node {leader.Id} changed the voters to {after} before its last change to {before} was committed");
        foreach (Voter voter in added)
        {
            // Only in this epoch can the leader know how far the new voter is.
            Require(nodes[voter.Id].Disk.SyncedEndOffset > _epochStarts[change.Epoch], $"node {leader.Id} made node {voter} a voter, which had not caught up");
        }
    }

    /// <summary>The voters after everything committed below an offset.</summary>
    public VoterState VotersAt(long offset) => _committed
        .TakeWhile(batch => batch.BaseOffset < offset)
        .Where(batch => batch.Voters is not null)
        .Aggregate(formatted, (state, batch) => state.After(batch.Voters!));

    public void OnEpoch(AppendLeaderChange change) => _epochStarts[change.Epoch] = change.Offset;

    /// <summary>A node has replayed everything below an offset, from records or from a snapshot. All nodes have to have the same there.</summary>
    public void OnReplayed(SimulatedNode node, long offset, ReplayedState state) =>
        Require(_states.TryGetValue(offset, out ReplayedState expected) && state == expected, $"node {node.Id} has another state at offset {offset} than the records make");

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new InvariantException(otherwise);
        }
    }

    private ReplicatedBatch At(long offset)
    {
        var byOffset = Comparer<ReplicatedBatch>.Create((a, b) => a.BaseOffset.CompareTo(b.BaseOffset));
        int index = _committed.BinarySearch(new ReplicatedBatch(offset, 0, 0, default), byOffset);
        return _committed[index < 0 ? ~index - 1 : index];
    }
}
