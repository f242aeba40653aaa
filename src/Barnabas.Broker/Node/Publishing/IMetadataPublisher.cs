using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Publishing;

/// <summary>A component of the broker that follows the committed metadata.</summary>
internal interface IMetadataPublisher
{
    /// <summary>
    /// Called on the metadata loop for every change, in order. The first change leads from the empty image to the loaded one. Must not block for long; slow
    /// work belongs on another thread.
    /// </summary>
    void OnMetadataChange(MetadataChange change);
}
