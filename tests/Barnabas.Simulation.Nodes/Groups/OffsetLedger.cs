using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>
/// Checks that a member which has lost a partition cannot overwrite its offset. A commit is forbidden if, before it was sent, another member had received the partition
/// in a later epoch. The offset of each commit is its number here.
/// </summary>
internal sealed class OffsetLedger(TransactionLedger ledger)
{
    private readonly Dictionary<(int Partition, string Member), int> _assignedIn = [];
    private readonly Dictionary<string, (int Epoch, List<int> Partitions)> _latest = [];

    /// <summary>Describes each commit that is forbidden, and has null for the others.</summary>
    private readonly List<string?> _commits = [];
    private int _accepted;

    public string Work => $"{_accepted} of {_commits.Count} offsets committed, {_commits.Count(static commit => commit is not null)} forbidden";

    public void OnAssigned(string member, int epoch, List<int> partitions)
    {
        _latest[member] = (epoch, partitions);
        partitions.ForEach(partition => _assignedIn[(partition, member)] = Math.Max(epoch, _assignedIn.GetValueOrDefault((partition, member))));
    }

    /// <summary>Returns the offset for a commit that is about to be sent.</summary>
    public long NewCommit(string member, int epoch, int partition)
    {
        // Kafka accepts every commit in a member's current epoch, and a member keeps its epoch from one revocation to the next. Not committing a partition that it has
        // given up meanwhile is then the client's duty.
        bool hasGivenUp = _latest.TryGetValue(member, out var latest) && latest.Epoch == epoch && !latest.Partitions.Contains(partition);
        _commits.Add(_assignedIn.Where(entry => !hasGivenUp && entry.Key.Partition == partition && entry.Key.Member != member && entry.Value > epoch)
            .Select(entry => $"{member} has committed partition {partition} with epoch {epoch}, after {entry.Key.Member} had it in epoch {entry.Value}").FirstOrDefault());
        return _commits.Count - 1;
    }

    /// <summary>A commit was acknowledged, and so was its transaction if it has one.</summary>
    public void OnAccepted(long offset)
    {
        _accepted++;
        OnFetched(offset);
    }

    /// <summary>A member has fetched the group's offset. This also finds commits that took effect although they were refused or got no response.</summary>
    public void OnFetched(long offset)
    {
        if (offset >= 0 && _commits[(int)offset] is { } forbidden)
        {
            ledger.Report(Anomaly.OverwrittenOffset, forbidden);
        }
    }
}
