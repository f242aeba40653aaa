using System.Collections.Immutable;
using Barnabas.Storage;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The replicas that this broker reports to the controller as if their disk had failed, so that they leave the ISR and others lead. <see cref="ReplicaHandover"/>
/// decides which; any thread may read them.
/// </summary>
internal sealed class WithdrawnReplicas
{
    private volatile ImmutableHashSet<TopicPartition> _all = [];

    public ImmutableHashSet<TopicPartition> All
    {
        get => _all;
        set => _all = value;
    }
}
