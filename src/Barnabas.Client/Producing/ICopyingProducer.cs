using Barnabas.Client.Clusters;
using Barnabas.Client.Records;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producing;

/// <summary>Writes records that another topic has already accepted, whatever the producer's types and codec are.</summary>
internal interface ICopyingProducer
{
    ClusterClient Cluster { get; }

    /// <summary>
    /// Sends a record past the serializers, the interceptors and <c>max.request.size</c>. The codec applies to all unsent and
    /// later records of its topic.
    /// </summary>
    Task CopyAsync(ProducerRecord<byte[]?, byte[]?> record, CompressionCodec codec, CancellationToken cancellation);
}
