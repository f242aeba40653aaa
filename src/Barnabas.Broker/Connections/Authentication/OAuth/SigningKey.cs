using System.Numerics;
using Microsoft.IdentityModel.Tokens;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>One key of a provider's key set. A key that must not be used is kept too, so that a refusal can say what is wrong with it. Immutable.</summary>
internal sealed class SigningKey
{
    /// <summary>Required by RFC 7518, and by Apache Kafka.</summary>
    private const int FewestRsaBits = 2048;

    private readonly JsonWebKey _description;

    public SigningKey(JsonWebKey description)
    {
        _description = description;
        Forms = [.. new JsonWebKeySet { Keys = { description } }.GetSigningKeys()];
        Error = description.Use is not (null or "" or "sig") ? "is not for signatures (use)"
            : description.KeyOps.Count > 0 && !description.KeyOps.Contains("verify") ? "is not for verifying (key_ops)"
            : Forms.Length == 0 ? "is malformed, or neither an RSA nor an EC key"
            : description.Kty != "RSA" ? null
            : Forms.Min(BitsOf) is var bits and < FewestRsaBits ? $"has {bits} bits, but RSA keys need {FewestRsaBits}"
            : null;
    }

    public string? Id => _description.Kid;

    /// <summary>The key as built from its parameters and from its certificate, whichever of the two it has.</summary>
    public SecurityKey[] Forms { get; }

    private string? Error { get; }

    /// <summary>Returns why this key cannot verify a signature of the algorithm, as a clause that follows "the key"; null if it can.</summary>
    public string? ErrorFor(string algorithm) => Error ?? (algorithm, _description.Kty, _description.Crv) switch
    {
        (['R' or 'P', ..], "RSA", _) or ("ES256", "EC", "P-256") or ("ES384", "EC", "P-384") or ("ES512", "EC", "P-521") => null,
        _ => $"does not fit the algorithm {algorithm}",
    };

    /// <summary>The library counts the leading zeros of a modulus.</summary>
    private static long BitsOf(SecurityKey key) =>
        key is RsaSecurityKey { Parameters.Modulus: { } modulus } ? new BigInteger(modulus, isUnsigned: true, isBigEndian: true).GetBitLength() : key.KeySize;
}
