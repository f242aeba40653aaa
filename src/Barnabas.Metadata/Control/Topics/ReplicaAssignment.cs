using System.Collections.Immutable;
using Barnabas.Metadata.Control.Placement;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Chooses the brokers of new partitions, by the placer or as the request specifies. Owned by the controller's loop because of the placer's random
/// source.
/// </summary>
/// <param name="maxReplicationFactor">The maximum number of replicas per partition.</param>
/// <param name="random">For the placer.</param>
internal sealed class ReplicaAssignment(int maxReplicationFactor, Random random)
{
    private readonly StripedReplicaPlacer _placer = new(random);

    /// <summary>Places <paramref name="count"/> new partitions, or returns the error for the request.</summary>
    public ApiError Place(
        MetadataImage image, int count, short replicationFactor, string errorPrefix, out List<PartitionRegistration> partitions, bool expectsFenced = false)
    {
        partitions = [];
        if (replicationFactor > maxReplicationFactor)
        {
            return new ApiError(ErrorCode.InvalidReplicationFactor, errorPrefix + TooManyReplicas(replicationFactor));
        }

        // A broker stays marked as shutting down until it registers again, but once it is fenced it counts like any other that is down.
        UsableBroker[] usable =
        [
            .. image.Cluster.Brokers.Values
                .Where(static broker => (broker.Fenced || !broker.InControlledShutdown) && broker.TakesNewReplicas)
                .Select(static broker => new UsableBroker(broker.Id, broker.Rack, broker.Fenced)),
        ];
        IEnumerable<UsableBroker> brokers = usable.Concat(Reserve(image).Take(replicationFactor - usable.Length));
        (IReadOnlyList<IReadOnlyList<int>> assignments, string? reason) = _placer.Place(brokers, count, replicationFactor);
        if (reason is not null)
        {
            return new ApiError(ErrorCode.InvalidReplicationFactor, errorPrefix + reason);
        }

        foreach (IReadOnlyList<int> replicas in expectsFenced ? WithEvenLeaders(assignments) : assignments)
        {
            if (TryCreate(image, replicas) is not { } partition)
            {
                return new ApiError(
                    ErrorCode.InvalidReplicationFactor,
                    $"Unable to replicate the partition {replicationFactor} time(s): All brokers are currently fenced or in controlled shutdown.");
            }

            partitions.Add(partition);
        }

        return ApiError.None;
    }

    /// <summary>
    /// Checks a manual assignment and returns the partition it describes, or the error for the request. The replication factor must match that of the
    /// partitions before it; it is null for the first.
    /// </summary>
    public ApiError Assign(
        MetadataImage image,
        int partitionId,
        IReadOnlyList<int> replicas,
        int? replicationFactor,
        out PartitionRegistration? partition)
    {
        partition = null;
        ApiError error = Check(image, replicas, replicationFactor, present: []);
        if (error.IsFailure)
        {
            return error;
        }

        partition = TryCreate(image, replicas);
        return partition is null
            ? Invalid($"All brokers specified in the manual partition assignment for partition {partitionId} are fenced or in controlled shutdown.")
            : ApiError.None;
    }

    /// <summary>
    /// Checks the brokers of a manual assignment. They need not be alive, and those that have a replica at <paramref name="present"/> may be cordoned.
    /// </summary>
    public ApiError Check(MetadataImage image, IReadOnlyList<int> replicas, int? replicationFactor, ImmutableArray<int> present)
    {
        if (replicas.Count == 0)
        {
            return Invalid("The manual partition assignment includes an empty replica list.");
        }

        ApiError error = CheckCount(replicas.Count);
        if (error.IsFailure)
        {
            return error;
        }

        int? previous = null;
        foreach (int id in replicas.Order())
        {
            if (image.Cluster.Broker(id) is not { } broker)
            {
                return Invalid($"The manual partition assignment includes broker {id}, but no such broker is registered.");
            }

            if (!broker.TakesNewReplicas && !present.Contains(id))
            {
                return Invalid($"The manual partition assignment includes broker {id}, but all its log directories are cordoned.");
            }

            if (id == previous)
            {
                return Invalid($"The manual partition assignment includes the broker {id} more than once.");
            }

            previous = id;
        }

        if (replicationFactor is { } expected && replicas.Count != expected)
        {
            return Invalid(
                $"The manual partition assignment includes a partition with {replicas.Count} replica(s), but this is not consistent with previous "
                + $"partitions, which have {expected} replica(s).");
        }

        return ApiError.None;
    }

    public ApiError CheckCount(int replicas) => replicas > maxReplicationFactor ? Invalid(TooManyReplicas(replicas)) : ApiError.None;

    private string TooManyReplicas(int count) =>
        $"A partition can have {maxReplicationFactor} replica(s) at most, not {count}, because this cluster does not replicate partitions yet.";

    /// <summary>
    /// The brokers that get replicas only if there are too few others, so that a rolling restart never prevents creating a topic: those that are shutting down
    /// and, because ZooKeeper forgets a broker that stops, those that only the assignments of other partitions still name.
    /// </summary>
    private static IEnumerable<UsableBroker> Reserve(MetadataImage image)
    {
        IEnumerable<UsableBroker> leaving = image.Cluster.Brokers.Values
            .Where(static broker => broker is { InControlledShutdown: true, Fenced: false, TakesNewReplicas: true })
            .Select(static broker => new UsableBroker(broker.Id, broker.Rack, true));
        return leaving.Concat(DefaultReplicas.ForgottenBrokers(image).Order().Select(static id => new UsableBroker(id, null, true)));
    }

    private static ApiError Invalid(string message) => new(ErrorCode.InvalidReplicaAssignment, message);

    private static PartitionRegistration? TryCreate(MetadataImage image, IReadOnlyList<int> replicas)
    {
        ImmutableArray<int> isr = [.. replicas.Where(image.Cluster.IsActive)];
        return isr.IsEmpty ? null : new PartitionRegistration
        {
            Replicas = [.. replicas],
            Directories = [.. replicas.Select(id => image.Cluster.Broker(id)?.DefaultDirectory ?? KafkaUuid.MigratingDirectory)],
            Isr = isr,
            Leader = isr[0],
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        };
    }

    /// <summary>Lets fenced brokers be preferred leaders too. Until they are back, the first active replica leads.</summary>
    private static IEnumerable<IReadOnlyList<int>> WithEvenLeaders(IEnumerable<IReadOnlyList<int>> assignments)
    {
        Dictionary<int, int> leads = [];
        foreach (IReadOnlyList<int> replicas in assignments)
        {
            int preferred = replicas.MinBy(id => leads.GetValueOrDefault(id));
            leads[preferred] = leads.GetValueOrDefault(preferred) + 1;
            yield return [preferred, .. replicas.Where(id => id != preferred)];
        }
    }
}
