using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Delegation tokens by id, kept as their records, which are never modified. Immutable.</summary>
internal sealed record DelegationTokensImage(ImmutableDictionary<string, DelegationTokenRecord> Tokens)
{
    public static DelegationTokensImage Empty { get; } = new(ImmutableDictionary<string, DelegationTokenRecord>.Empty);
}
