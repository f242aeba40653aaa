using Barnabas.Metadata.Sickness;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Tells whether another broker may lead a partition at any moment, although this one still runs. Its successor would then
/// drop the records that are not committed. Updated under the partition's lock, and read without it.
/// </summary>
internal sealed class HandoverRisk(LeaderLease lease, FollowerLinks? links, TimeProvider time)
{
    /// <summary>The controller looks for recovered brokers once a second.</summary>
    public const long ReturnMs = 5000;

    private const int Nobody = -1;

    private volatile bool _hasSuccessor;
    private volatile bool _isSpare;
    private volatile int _preferredInSync = Nobody;
    private long _returnEndMs = long.MinValue;

    /// <summary>Whether the partition commits records, and another broker could take it over.</summary>
    public bool HasSuccessor => _hasSuccessor;

    public bool IsPresent
    {
        get
        {
            if (!_hasSuccessor)
            {
                return false;
            }

            long nowMs = time.MonotonicMs;
            return (_isSpare && lease.IsInDoubt(nowMs))
                || nowMs < Volatile.Read(ref _returnEndMs)
                || (_preferredInSync is not Nobody and var preferred && IsAboutToLead(preferred, nowMs));
        }
    }

    /// <summary>Follows every change of the ISR, and every proposal.</summary>
    public void Update(LeaderState leader, long nowMs)
    {
        _hasSuccessor = (leader.HasEnoughInSync && leader.Isr.Length > 1) || leader.MayCompleteOwnRemoval;
        _isSpare = leader.Isr.Length > Math.Max(SpareReplicas.MinRemaining, leader.MinInSync);

        // A broker that has recovered gets its preferred partitions back as soon as it is in their ISRs.
        Follower? preferred = leader.Find(leader.Preferred);
        _preferredInSync = preferred is not null && leader.Isr.Contains(preferred.BrokerId) ? preferred.BrokerId : Nobody;
        if ((preferred is { IsBypassed: true } && leader.IsJoining(preferred)) || leader.MayCompleteOwnRemoval)
        {
            Volatile.Write(ref _returnEndMs, nowMs + ReturnMs);
        }
    }

    private bool IsAboutToLead(int preferred, long nowMs) => lease.ExpectsRebalance(nowMs) || links?.Find(preferred) is { IsRecovering: true };
}
