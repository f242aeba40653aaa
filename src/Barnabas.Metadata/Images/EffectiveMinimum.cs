namespace Barnabas.Metadata.Images;

/// <summary>
/// The number of in-sync replicas that a partition needs for a commit: <c>min.insync.replicas</c>, limited to the
/// replication factor. Leaders and the controller must agree on it, or an eligible replica could lack committed records.
/// Stateless.
/// </summary>
internal static class EffectiveMinimum
{
    /// <summary>
    /// The replication factor that counts. Replicas that a reassignment is adding do not, or the writes would stop until
    /// they have caught up. Those that it is removing do, because the reassignment may be cancelled.
    /// </summary>
    public static int FactorOf(int replicas, int adding) => Math.Max(1, replicas - adding);

    /// <inheritdoc cref="FactorOf(int, int)"/>
    public static int FactorOf(PartitionRegistration partition) =>
        FactorOf(partition.Replicas.Length, partition.AddingReplicas.Length);

    /// <param name="configured"><c>min.insync.replicas</c>, or null if nobody has set it.</param>
    /// <param name="factor">See <see cref="FactorOf(int, int)"/>.</param>
    public static int Of(int? configured, int factor) => Math.Min(configured ?? DefaultReplicas.MinInSyncOf(factor), factor);

    /// <summary>
    /// The minimum that a leader enforces while a replica outside the ISR may be eligible. Apache Kafka's controller limits a
    /// configured value only to all <paramref name="replicas"/>, and relies on nothing being committed below that minimum.
    /// </summary>
    public static int BesideEligible(int? configured, int factor, int replicas) =>
        Of(configured, configured is null ? factor : replicas);
}
