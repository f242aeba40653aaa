using System.Collections.Immutable;
using System.ComponentModel;

namespace Barnabas.Metadata.Images;

/// <summary>Client quota values by entity. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientQuotasImage(ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>> Entities)
{
    public static ClientQuotasImage Empty { get; } = new(ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>>.Empty);
}
