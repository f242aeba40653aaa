using Barnabas.Network.Security;

namespace Barnabas.Broker.Authentication.Scram;

/// <summary>What a SCRAM login is checked against. Immutable.</summary>
/// <param name="Principal">Who the client is if its proof is right; null for a decoy, which accepts nobody.</param>
/// <param name="Salt">Sent to the client.</param>
/// <param name="Iterations">Sent to the client.</param>
/// <param name="Keys">The keys of each password that is accepted.</param>
internal sealed record ScramAccount(KafkaPrincipal? Principal, ReadOnlyMemory<byte> Salt, int Iterations, params (ReadOnlyMemory<byte> Stored, ReadOnlyMemory<byte> Server)[] Keys)
{
    /// <summary>When a delegation token expires.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <inheritdoc cref="LoginStep.Accepted.IsRevoked"/>
    public Func<bool>? IsRevoked { get; init; }
}
