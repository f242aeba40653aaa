using System.Collections.Immutable;
using System.ComponentModel;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>SCRAM credentials by user and mechanism, kept as their records, which are never modified. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ScramImage(ImmutableDictionary<(string User, sbyte Mechanism), UserScramCredentialRecord> Credentials)
{
    public static ScramImage Empty { get; } = new(ImmutableDictionary<(string User, sbyte Mechanism), UserScramCredentialRecord>.Empty);
}
