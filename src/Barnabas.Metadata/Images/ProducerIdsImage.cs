using System.ComponentModel;

namespace Barnabas.Metadata.Images;

/// <summary>The first producer id that has not been allocated; -1 if none ever was. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProducerIdsImage(long NextProducerId)
{
    public static ProducerIdsImage Empty { get; } = new(-1);
}
