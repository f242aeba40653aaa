using Barnabas.Broker.Partitions;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests;

/// <summary>Runs a partition without followers, and without a broker around it.</summary>
internal static class SoleReplica
{
    /// <summary>The partition belongs to broker 0.</summary>
    public static Partition Of(PartitionLog log, Guid topicId) =>
        new(log.TopicPartition, topicId, log, log.LogEndOffset, StandaloneReplication.Of(0, TimeProvider.System, Threads.System));

    extension(Partition partition)
    {
        public void LeadAlone(int leaderEpoch, int broker = 0) => partition.Lead(new()
        {
            Replicas = [broker],
            Directories = [Guid.Empty],
            Isr = [broker],
            Leader = broker,
            LeaderEpoch = leaderEpoch,
            PartitionEpoch = leaderEpoch,
        });

        /// <summary>Appends a producer's batches, and waits for a flush that is due.</summary>
        public AppendResult Append(Memory<byte> batches) => partition.AppendAsync(batches).AsTask().GetAwaiter().GetResult();
    }
}
