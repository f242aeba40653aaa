using System.ComponentModel;

namespace Barnabas.Metadata.Images;

/// <summary>A step from one image to the next, as published to subscribers. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MetadataChange(MetadataDelta Delta, MetadataImage Image);
