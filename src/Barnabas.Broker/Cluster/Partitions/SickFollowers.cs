using System.Collections.Immutable;
using Barnabas.Metadata.Sickness;

namespace Barnabas.Broker.Partitions;

/// <summary>Applies the verdicts of <see cref="FollowerLinks"/> to the followers of a partition. Called under the partition's lock.</summary>
internal sealed class SickFollowers(int brokerId, FollowerLinks links, Func<int, string?> rackOf)
{
    /// <summary>Commits wait at most this long for a follower that is returning after a sickness, and has fallen behind again.</summary>
    public const long MaxReturnLagMs = 2000;

    private readonly Func<int, bool> _isTrusted = member => links.Find(member) is null;

    public FollowerLinks Links => links;

    /// <summary>Whether a follower has to stay outside an ISR. It may return at once if the ISR needs it.</summary>
    public bool IsOnProbation(LeaderState leader, Follower follower) =>
        links.Find(follower.BrokerId) is not null && SpareReplicas.Suffice(leader.Isr, follower.BrokerId, leader.MinInSync, _isTrusted, rackOf);

    /// <summary>
    /// Whether a sick member has to leave an ISR. On the controller's verdict it also leaves idle partitions, because each of
    /// their next records would wait for a change of the ISR.
    /// </summary>
    public bool MustLeave(LeaderState leader, Follower follower, ImmutableArray<int> isr) =>
        links.Find(follower.BrokerId) is { IsRecovering: false } sick && isr.Contains(follower.BrokerId)
        && OthersHaveReached(sick.Symptom == Symptom.SlowCopies ? follower.End + 1 : follower.End, leader, follower, isr);

    /// <summary>Passes the followers' delays to their links.</summary>
    public void Sample(LeaderState leader, ReadOnlySpan<Follower> followers, long nowMs)
    {
        foreach (Follower follower in followers)
        {
            follower.Delay.Sample(nowMs);
        }

        foreach (Follower follower in followers)
        {
            if (!follower.Delay.IsCurrent || follower.IsWithdrawn || follower.WaitsForMore || links.To(follower.BrokerId) is not { } link)
            {
                continue;
            }

            // Outside the ISR, a replica may also be slow because it is new, or stuck because it is damaged.
            bool isMember = leader.Isr.Contains(follower.BrokerId);
            if (!isMember && link.Verdict is null)
            {
                link.ObserveCatchUp();
            }
            else if ((isMember || (follower.Delay.HasProgress && !follower.IsAdding)) && QuickestBeside(follower, followers) is { } othersMs)
            {
                link.Observe(follower.Delay, othersMs);
            }
        }
    }

    private static long? QuickestBeside(Follower follower, ReadOnlySpan<Follower> followers)
    {
        long? quickestMs = null;
        foreach (Follower other in followers)
        {
            if (other != follower && other.End != Follower.Unknown)
            {
                quickestMs = Math.Min(quickestMs ?? long.MaxValue, other.Delay.Ms);
            }
        }

        return quickestMs;
    }

    private bool OthersHaveReached(long end, LeaderState leader, Follower follower, ImmutableArray<int> isr) => SpareReplicas.Suffice(
        isr,
        follower.BrokerId,
        leader.MinInSync,
        member => _isTrusted(member) && (member == brokerId || leader.Find(member)?.End >= Math.Max(end, 0)),
        rackOf);
}
