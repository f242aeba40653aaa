namespace Barnabas.Metadata.Images;

/// <summary>A step from one image to the next, as published to subscribers. Immutable.</summary>
internal sealed record MetadataChange(MetadataDelta Delta, MetadataImage Image);
