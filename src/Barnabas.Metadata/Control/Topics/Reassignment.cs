using System.Collections.Immutable;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// The replicas of a partition during a reassignment (KIP-455). The partition has both the old and the new replicas until the new ones are in sync; then the
/// old ones are removed. Immutable.
/// </summary>
/// <param name="Replicas">All current replicas, starting with those that stay.</param>
/// <param name="Adding">The replicas being added. Empty if no reassignment is in progress, or if it only removes replicas.</param>
/// <param name="Removing">The replicas that are removed at the end.</param>
internal readonly record struct Reassignment(ImmutableArray<int> Replicas, ImmutableArray<int> Adding, ImmutableArray<int> Removing)
{
    public static Reassignment Of(PartitionRegistration partition) => new(partition.Replicas, partition.AddingReplicas, partition.RemovingReplicas);

    public bool IsUnderWay => !Adding.IsEmpty || !Removing.IsEmpty;

    /// <summary>The replicas that remain when the reassignment is complete.</summary>
    public ImmutableArray<int> Target => Removing.IsEmpty ? Replicas : Replicas.RemoveRange(Removing);

    /// <summary>The replicas before the reassignment.</summary>
    public ImmutableArray<int> Original => Adding.IsEmpty ? Replicas : Replicas.RemoveRange(Adding);

    /// <summary>
    /// Moves a partition to these brokers, replacing any reassignment in progress. New replicas that are no longer wanted are removed immediately, unless they
    /// may be needed as leaders.
    /// </summary>
    public static Reassignment To(PartitionRegistration partition, IReadOnlyList<int> target)
    {
        ImmutableArray<int> original = Of(partition).Original;
        int[] needed = [.. original, .. partition.Isr, .. partition.EligibleLeaderReplicas, .. partition.LastKnownElr];
        ImmutableArray<int> removing = [.. partition.Replicas.Intersect(needed).Except(target).Order()];
        return new([.. target, .. removing], [.. target.Except(original).Order()], removing);
    }

    /// <summary>
    /// Whether the old replicas can be removed: the new ones are in sync, and at least one in-sync replica stays. If more are removed than added, all that stay
    /// must be in sync, because the partition then has fewer copies to lose.
    /// </summary>
    public bool IsComplete(ImmutableArray<int> isr)
    {
        ImmutableArray<int> target = Target;
        ImmutableArray<int> removing = Removing;
        return IsUnderWay
            && (Removing.IsEmpty || target.Any(isr.Contains))
            && Adding.All(replica => isr.Contains(replica) && !removing.Contains(replica))
            && (Adding.Length >= Removing.Length || target.All(isr.Contains));
    }
}
