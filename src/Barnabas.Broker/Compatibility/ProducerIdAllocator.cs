using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Images;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Producing;

public sealed partial class ProducerIdAllocator
{
    /// <summary>Creates an allocator that reads the broker's epoch from the metadata.</summary>
    public ProducerIdAllocator(IActiveController controller, BrokerIdentity identity, Func<MetadataImage> image)
        : this(controller, identity.NodeId, () => image().Cluster.Broker(identity.NodeId)?.Epoch ?? -1, Threads.System, NullLogger.Instance)
    {
    }
}
