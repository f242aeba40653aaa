using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The rules that a <see cref="Leadership"/> keeps. It remembers the state after the previous event, and is guarded by
/// the same lock. Exists only if <see cref="Invariants.AreChecked"/>.
/// </summary>
internal sealed class LeaderInvariants(Partition partition, int brokerId)
{
    private IsrChange? _proposal;

    /// <summary>The high watermark after the previous event. Only a start or a truncation may set it freely.</summary>
    public long HighWatermark { get; set; }

    /// <summary>Checks the state after an event. <paramref name="leading"/> is null while another broker leads.</summary>
    public void Check(Leadership leadership, LeaderState? leading, UncommittedRecords uncommitted, bool awaitsCheck)
    {
        long committed = leadership.HighWatermark;
        Invariants.Require(
            leadership.Role.IsLeader == (leading is not null),
            $"The role of {partition.Id} does not fit its state: {leadership.Role}.");
        Invariants.Require(
            committed >= HighWatermark,
            $"The high watermark of {partition.Id} fell from {HighWatermark} to {committed}.");
        Invariants.Require(
            uncommitted.FirstAwaited is not { } awaited || (leading is not null && awaited > committed),
            $"A producer of {partition.Id} waits in vain for offset {uncommitted.FirstAwaited}.");
        Invariants.Require(
            leadership.HasEnoughInSync == (leading?.HasEnoughInSync == true),
            $"{partition.Id} judges acks=all by an outdated ISR.");
        if (leading is not null)
        {
            Invariants.Require(
                awaitsCheck || !leading.IsReplicated || leading.IsSettled,
                $"A follower of {partition.Id} is behind, and no check will remove it from the ISR.");
            if (committed > HighWatermark)
            {
                CheckCommit(leading, committed);
            }

            if (leading.Pending is { } proposal && !ReferenceEquals(proposal, _proposal))
            {
                CheckProposal(leading, proposal, Math.Max(committed, leadership.Role.EpochStart));
            }
        }

        HighWatermark = committed;
        _proposal = leading?.Pending;
    }

    private void CheckCommit(LeaderState leading, long committed)
    {
        Invariants.Require(
            leading.HasEnoughInSync,
            $"{partition.Id} committed offset {committed} with fewer than {leading.MinInSync} in-sync replicas.");
        Invariants.Require(
            committed <= leading.End,
            $"{partition.Id} committed offset {committed}, but the leader has stored only {leading.End}.");
        foreach (int member in leading.Isr)
        {
            RequireCommitted(member);
        }

        foreach (var (member, _) in leading.Pending?.Isr ?? [])
        {
            RequireCommitted(member);
        }

        void RequireCommitted(int member) => Invariants.Require(
            member == brokerId || leading.Find(member)?.End >= committed,
            $"{partition.Id} committed offset {committed} without broker {member}, which may be elected.");
    }

    private void CheckProposal(LeaderState leading, IsrChange proposal, long needed)
    {
        foreach (var (member, _) in proposal.Isr)
        {
            Invariants.Require(
                leading.Isr.Contains(member) || leading.Find(member)?.End >= needed,
                $"{partition.Id} proposes broker {member} for the ISR, which has not reached offset {needed}.");
        }
    }
}
