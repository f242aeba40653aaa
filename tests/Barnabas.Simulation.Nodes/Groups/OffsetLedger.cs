using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>
/// Checks that a member which has lost a partition cannot overwrite its offset. A commit is forbidden if, before it was sent, another member had received the partition
/// in a later epoch. The offset of each commit is its number here.
/// </summary>
internal sealed class OffsetLedger(TransactionLedger ledger)
{
    private readonly Dictionary<(int Partition, string Member), int> _assignedIn = [];

    /// <summary>Describes each commit that is forbidden, and has null for the others.</summary>
    private readonly List<string?> _commits = [];
    private int _accepted;

    public string Work => $"{_accepted} of {_commits.Count} offsets committed, {_commits.Count(static commit => commit is not null)} forbidden";

    public void OnAssigned(string member, int epoch, int partition) => _assignedIn[(partition, member)] = Math.Max(epoch, _assignedIn.GetValueOrDefault((partition, member)));

    /// <summary>Returns the offset for a commit that is about to be sent.</summary>
    public long NewCommit(string member, int epoch, int partition)
    {
        _commits.Add(_assignedIn.Where(entry => entry.Key.Partition == partition && entry.Key.Member != member && entry.Value > epoch)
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
