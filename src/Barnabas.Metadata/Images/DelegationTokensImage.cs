using System.Collections.Immutable;
using System.ComponentModel;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Delegation tokens by id, kept as their records, which are never modified. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DelegationTokensImage(ImmutableDictionary<string, DelegationTokenRecord> Tokens)
{
    public static DelegationTokensImage Empty { get; } = new(ImmutableDictionary<string, DelegationTokenRecord>.Empty);
}
