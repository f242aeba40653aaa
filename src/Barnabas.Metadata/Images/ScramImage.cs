using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>SCRAM credentials by user and mechanism, kept as their records, which are never modified. Immutable.</summary>
internal sealed record ScramImage(ImmutableDictionary<(string User, sbyte Mechanism), UserScramCredentialRecord> Credentials)
{
    public static ScramImage Empty { get; } = new(ImmutableDictionary<(string User, sbyte Mechanism), UserScramCredentialRecord>.Empty);
}
