using System.Collections.Immutable;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// The replicas of a partition on the way from some brokers to others (KIP-455). Until the new ones are in sync, the partition has both; then those that are to
/// go leave. Immutable.
/// </summary>
/// <param name="Replicas">All replicas of the moment, the lasting ones first.</param>
/// <param name="Adding">Those that are new. Empty if no reassignment is under way and in one that only removes.</param>
/// <param name="Removing">Those that leave at the end.</param>
internal sealed record Reassignment(ImmutableArray<int> Replicas, ImmutableArray<int> Adding, ImmutableArray<int> Removing)
{
    public static Reassignment Of(PartitionRegistration partition) => new(partition.Replicas, partition.AddingReplicas, partition.RemovingReplicas);

    public bool IsUnderWay => !Adding.IsEmpty || !Removing.IsEmpty;

    /// <summary>The replicas that remain when everything is done.</summary>
    public ImmutableArray<int> Target => Removing.IsEmpty ? Replicas : Replicas.RemoveRange(Removing);

    /// <summary>The replicas before the reassignment.</summary>
    public ImmutableArray<int> Original => Adding.IsEmpty ? Replicas : Replicas.RemoveRange(Adding);

    /// <summary>
    /// Moves a partition to these brokers, instead of wherever it is moving. New replicas that are no longer wanted leave at once, unless they may be needed
    /// as leaders.
    /// </summary>
    public static Reassignment To(PartitionRegistration partition, IReadOnlyList<int> target)
    {
        ImmutableArray<int> original = Of(partition).Original;
        int[] needed = [.. original, .. partition.Isr, .. partition.EligibleLeaderReplicas, .. partition.LastKnownElr];
        ImmutableArray<int> removing = [.. partition.Replicas.Intersect(needed).Except(target).Order()];
        return new([.. target, .. removing], [.. target.Except(original).Order()], removing);
    }

    /// <summary>
    /// Whether the replicas that leave can go: the new ones are in sync, and at least one stays that is. If more leave than come, all that stay must be in sync,
    /// because the partition then has fewer copies to lose.
    /// </summary>
    public bool IsComplete(ImmutableArray<int> isr)
    {
        ImmutableArray<int> target = Target;
        return IsUnderWay
            && (Removing.IsEmpty || target.Any(isr.Contains))
            && Adding.All(replica => isr.Contains(replica) && !Removing.Contains(replica))
            && (Adding.Length >= Removing.Length || target.All(isr.Contains));
    }
}
