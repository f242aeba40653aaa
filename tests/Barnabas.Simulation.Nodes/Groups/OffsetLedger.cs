using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>
/// Checks the assignments and offsets of one group. A commit is forbidden if, before it was sent, another member had received the partition in a later epoch. The offset
/// of each commit is its number here. Number 0 is the start that the coordinator records in an empty partition, which must never replace a commit.
/// </summary>
/// <param name="group">The group's id.</param>
/// <param name="isMixed">Whether it has members of both protocols. Its epochs then start again whenever it changes its protocol while it is empty.</param>
/// <param name="ledger">Gets the anomalies.</param>
internal sealed class OffsetLedger(string group, bool isMixed, TransactionLedger ledger)
{
    private readonly Dictionary<(int Partition, string Member), (int Epoch, long AskedAt)> _assignedIn = [];
    private readonly Dictionary<(int Partition, int Epoch), string> _owners = [];
    private readonly Dictionary<(string Member, int Epoch), long> _confirmedAt = [];
    private readonly Dictionary<string, (int Epoch, List<int> Partitions)> _latest = [];
    private readonly Dictionary<int, long> _visible = [];
    private readonly List<Commit> _commits = [new(Partition: -1, Forbidden: null)];

    public string Group => group;

    public string Work =>
        $"{_commits.Count(static commit => commit.NextAtAcceptance is not null)} of {_commits.Count - 1} offsets committed, "
        + $"{_commits.Count(static commit => commit.Forbidden is not null)} forbidden";

    /// <summary>A request that a member sent at <paramref name="askedAt"/> has returned its assignment.</summary>
    public void OnAssigned(string member, int epoch, List<int> partitions, long askedAt, long now)
    {
        (_latest[member], _confirmedAt[(member, epoch)]) = ((epoch, partitions), now);
        foreach (int partition in partitions)
        {
            if (isMixed || epoch > _assignedIn.GetValueOrDefault((partition, member)).Epoch)
            {
                _assignedIn[(partition, member)] = (epoch, askedAt);
            }

            if (!isMixed && !_owners.TryAdd((partition, epoch), member) && _owners[(partition, epoch)] != member)
            {
                ledger.Report(Anomaly.SharedPartition, $"{member} and {_owners[(partition, epoch)]} have partition {partition} in epoch {epoch}");
            }
        }
    }

    /// <summary>Returns the offset for a commit that is about to be sent.</summary>
    public long NewCommit(string member, int epoch, int partition)
    {
        // Kafka accepts every commit in a member's current epoch, and a member keeps its epoch from one revocation to the next. Not committing a partition that it has
        // given up meanwhile is then the client's duty.
        bool hasGivenUp = _latest.TryGetValue(member, out var latest) && latest.Epoch == epoch && !latest.Partitions.Contains(partition);
        string? forbidden = _assignedIn
            .Where(entry => !hasGivenUp && entry.Key.Partition == partition && entry.Key.Member != member && entry.Value.Epoch > epoch)
            .Where(entry => !isMixed || entry.Value.AskedAt > _confirmedAt[(member, epoch)])
            .Select(entry => $"{member} has committed partition {partition} with epoch {epoch}, after {entry.Key.Member} had it in epoch {entry.Value.Epoch}")
            .FirstOrDefault();
        _commits.Add(new(partition, forbidden));
        return _commits.Count - 1;
    }

    /// <summary>A commit was acknowledged, and so was its transaction if it has one. It then becomes visible only with its marker.</summary>
    public void OnAccepted(long offset, bool isVisible)
    {
        Commit commit = _commits[(int)offset];
        commit.NextAtAcceptance = _commits.Count;
        _visible[commit.Partition] = Math.Max(isVisible ? offset : -1, LatestVisible(commit.Partition));
        OnFetched(offset, visible: -1);
    }

    /// <summary>Returns the latest commit that every fetch has to reflect from now on, or -1.</summary>
    public long LatestVisible(int partition) => _visible.GetValueOrDefault(partition, -1);

    /// <summary>A member has fetched the group's offset. This also finds commits that took effect although they were refused or got no response.</summary>
    /// <param name="offset">The fetched offset.</param>
    /// <param name="visible">The <see cref="LatestVisible"/> commit when the fetch was sent.</param>
    public void OnFetched(long offset, long visible)
    {
        if (offset >= 0 && _commits[(int)offset].Forbidden is { } forbidden)
        {
            ledger.Report(Anomaly.OverwrittenOffset, forbidden);
        }

        if (offset <= 0 ? visible >= 0 : _commits[(int)offset].NextAtAcceptance <= visible)
        {
            ledger.Report(Anomaly.StaleOffset, $"{group} has offset {offset} after the commit of {visible}");
        }
    }

    /// <param name="Partition">The partition.</param>
    /// <param name="Forbidden">Why the commit must not take effect; null if it may.</param>
    private sealed record Commit(int Partition, string? Forbidden)
    {
        /// <summary>The commits from this number on were sent after this one was acknowledged.</summary>
        public long? NextAtAcceptance { get; set; }
    }
}
