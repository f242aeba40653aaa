using System.Text.Json;
using Barnabas.Network.Sasl.OAuth;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>
/// Finds what makes a token ambiguous. A member that is repeated, or has an unexpected type, may mean something else to the broker than it did to the provider.
/// Stateless.
/// </summary>
internal static class TokenForm
{
    private const int MaxQuote = 64;

    /// <summary>Returns the reason to refuse the token, or null.</summary>
    public static string? ErrorOf(JsonClaims header, JsonClaims claims, string subjectClaim) =>
        (header.Repeated ?? claims.Repeated) is { } repeated ? $"the token has {Quote(repeated)} twice"
        : header.KindOf("crit") is not JsonValueKind.Undefined ? "the token's header has crit, and the broker knows no critical extension"
        : header["cty"]?.ToLowerInvariant() is "jwt" or "application/jwt" ? "the token's header announces a nested token (cty)"
        : OtherThan(JsonValueKind.String, header, "alg", "kid") is { } field ? $"{field} in the token's header is not a string"
        : OtherThan(JsonValueKind.String, claims, subjectClaim, "sub", "iss", "jti") is { } text ? $"the token's {text} claim is not a string"
        : OtherThan(JsonValueKind.Number, claims, "exp", "nbf", "iat") is { } time ? $"the token's {time} claim is not a number"
        : !claims.HasOnlyStrings("aud") ? "the token's aud claim is neither a string nor a list of strings"
        : null;

    /// <summary>Quotes part of a token in a message. The text is untrusted, so it must not be able to forge log lines or flood the log.</summary>
    public static string Quote(string? text) =>
        $"'{string.Concat((text ?? "").Take(MaxQuote).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'))}'";

    private static string? OtherThan(JsonValueKind expected, JsonClaims part, params string[] names) =>
        Array.Find(names, name => part.KindOf(name) is not (JsonValueKind.Undefined or JsonValueKind.Null) and var kind && kind != expected);
}
