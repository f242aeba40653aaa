using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// The registration of this process, as opposed to whichever process the metadata has under its node id. A process that was cut off and replaced must not use
/// its successor's epoch, or its fetches would confirm records that the successor lacks (KIP-903). It calls <c>stop</c> if another process takes the id.
/// Subscribe it first; <see cref="Epoch"/> is thread-safe.
/// </summary>
internal sealed class OwnRegistration(int brokerId, Guid incarnation, Action<BrokerStartException> stop) : IMetadataPublisher
{
    public const long NoEpoch = -1;

    private long _epoch = NoEpoch;

    public Guid Incarnation => incarnation;

    /// <summary>The broker epoch of the latest registration of this process; <see cref="NoEpoch"/> until the metadata shows the first.</summary>
    public long Epoch => Volatile.Read(ref _epoch);

    /// <summary>Whether another process has registered with the same id since. This is final.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>
    /// The epoch for the clean-shutdown marker. Unless it is that of the broker's latest registration, the controller assumes a crash, and the broker is no
    /// longer an eligible leader replica (KIP-966). So a registration counts even if its response was lost and only the metadata shows it.
    /// </summary>
    /// <param name="confirmed">The epoch in the latest response to a registration, or <see cref="NoEpoch"/>.</param>
    /// <param name="previous">The epoch in the marker that this process found, which stays valid until it registers.</param>
    public long EpochAtStop(long confirmed, long previous) => Math.Max(confirmed, Epoch) is var latest and not NoEpoch ? latest : previous;

    public void OnMetadataChange(MetadataChange change)
    {
        // A registration in ZooKeeper has no incarnation id until a controller admits the broker. There, BrokerPresence guards the id.
        if (IsReplaced || change.Image.Cluster.Broker(brokerId) is not { } registered || registered.IncarnationId == Guid.Empty)
        {
            return;
        }

        if (registered.IncarnationId == incarnation)
        {
            Volatile.Write(ref _epoch, registered.Epoch);
        }
        else if (Epoch != NoEpoch)
        {
            IsReplaced = true;
            string addresses = string.Join(", ", registered.Endpoints.Select(static endpoint => $"{endpoint.Host}:{endpoint.Port}"));
            stop(new($"Another process has registered with node.id {brokerId} (broker epoch {registered.Epoch}, at {addresses}) and has replaced this one. "
                + "Start this one again only after the other has stopped, or with another node.id and empty log directories."));
        }
    }
}
