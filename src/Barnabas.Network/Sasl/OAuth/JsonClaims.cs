using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>The members of a JSON object: a part of a JSON Web Token, or an identity provider's response. Verifies nothing. Immutable.</summary>
internal sealed class JsonClaims
{
    private readonly Dictionary<string, string[]> _values = new(StringComparer.Ordinal);

    private JsonClaims()
    {
    }

    /// <summary>The value of a member that is one string or number; otherwise null.</summary>
    public string? this[string name] => ListOf(name) is [var only] ? only : null;

    /// <summary>Returns null unless the bytes are a JSON object.</summary>
    public static JsonClaims? Parse(byte[] json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            JsonClaims claims = new();
            foreach (JsonProperty member in document.RootElement.EnumerateObject())
            {
                JsonElement[] items = member.Value.ValueKind == JsonValueKind.Array ? [.. member.Value.EnumerateArray()] : [member.Value];
                claims._values[member.Name] = [.. items.Where(static item => item.ValueKind is JsonValueKind.String or JsonValueKind.Number).Select(static item => item.ToString())];
            }

            return claims;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Reads the header or payload of a token; null if it is malformed.</summary>
    public static JsonClaims? Decode(string part) => Base64Url.IsValid(part) ? Parse(Base64Url.DecodeFromChars(part)) : null;

    /// <summary>Reads the payload of a token; null if it is not a JSON Web Token.</summary>
    public static JsonClaims? OfToken(string token) => token.Split('.', 4) is [_, var payload, _] ? Decode(payload) : null;

    public string[] ListOf(string name) => _values.GetValueOrDefault(name, []);

    public double? Number(string name) => double.TryParse(this[name], NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && double.IsFinite(number) ? number : null;

    /// <summary>Reads a time that is given in seconds since 1970.</summary>
    public DateTimeOffset? Time(string name) =>
        Number(name) is { } seconds ? DateTimeOffset.UnixEpoch.AddSeconds(Math.Clamp(seconds, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds())) : null;
}
