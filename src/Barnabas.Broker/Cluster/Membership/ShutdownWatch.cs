using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Sends a heartbeat as soon as this broker knows the successors of one that is shutting down. That one may stop only when all others have reported this, and
/// some clients keep retrying there until it closes their connections. Runs on the metadata loop.
/// </summary>
internal sealed class ShutdownWatch(int brokerId, Action sendHeartbeat) : IMetadataPublisher
{
    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Topics is not null && change.Image.Cluster.Brokers.Values.Any(broker => broker.Id != brokerId && broker is { InControlledShutdown: true, Fenced: false }))
        {
            sendHeartbeat();
        }
    }
}
