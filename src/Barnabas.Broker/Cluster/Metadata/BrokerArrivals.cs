using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Metadata;

/// <summary>Tells for how long this node has seen no further broker register. Thread-safe.</summary>
internal sealed class BrokerArrivals(TimeProvider time) : IMetadataPublisher
{
    private volatile Arrival? _last;

    public void OnMetadataChange(MetadataChange change)
    {
        int brokers = change.Image.Cluster.Brokers.Count;
        if (_last?.Brokers != brokers)
        {
            _last = new Arrival(brokers, time.GetTimestamp());
        }
    }

    /// <summary>Zero for an image that is newer than the last change seen here.</summary>
    public TimeSpan QuietTimeOf(ClusterImage cluster) =>
        _last is { } last && last.Brokers == cluster.Brokers.Count ? time.GetElapsedTime(last.Timestamp) : TimeSpan.Zero;

    private sealed record Arrival(int Brokers, long Timestamp);
}
