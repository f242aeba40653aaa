using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;

namespace Barnabas.Metadata.Control;

/// <summary>Previews the image that records will produce before they are appended, for multi-step decisions. Stateless.</summary>
internal static class ImagePreview
{
    public static MetadataImage After(this MetadataImage image, IReadOnlyList<VersionedRecord> records) => image.ChangeBy(records).Image;

    public static MetadataChange ChangeBy(this MetadataImage image, IReadOnlyList<VersionedRecord> records)
    {
        var delta = new MetadataDelta(image);
        foreach (VersionedRecord record in records)
        {
            delta.Replay(record.Message);
        }

        return new MetadataChange(delta, delta.Apply(image.Provenance));
    }
}
