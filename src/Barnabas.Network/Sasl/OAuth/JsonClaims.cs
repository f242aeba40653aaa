using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>The members of a JSON object: a part of a JSON Web Token, or an identity provider's response. Verifies nothing. Immutable.</summary>
internal sealed class JsonClaims
{
    private readonly Dictionary<string, (JsonValueKind Kind, string[] Items, bool HasOnlyStrings)> _members = new(StringComparer.Ordinal);

    private JsonClaims()
    {
    }

    /// <summary>The name of a member that occurs more than once; null if there is none.</summary>
    public string? Repeated { get; private set; }

    /// <summary>The value of a member that is a string or a number; otherwise null.</summary>
    public string? this[string name] => KindOf(name) is JsonValueKind.String or JsonValueKind.Number ? ListOf(name)[0] : null;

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
                claims.Repeated ??= claims._members.ContainsKey(member.Name) ? member.Name : null;
                claims._members[member.Name] = (
                    member.Value.ValueKind,
                    [.. items.Where(static item => item.ValueKind is JsonValueKind.String or JsonValueKind.Number).Select(static item => item.ToString())],
                    Array.TrueForAll(items, static item => item.ValueKind is JsonValueKind.String or JsonValueKind.Null));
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

    public string[] ListOf(string name) => _members.GetValueOrDefault(name).Items ?? [];

    /// <summary>Returns <see cref="JsonValueKind.Undefined"/> for a missing member.</summary>
    public JsonValueKind KindOf(string name) => _members.GetValueOrDefault(name).Kind;

    /// <summary>Whether a member is missing, a string, or a list of strings.</summary>
    public bool HasOnlyStrings(string name) => !_members.TryGetValue(name, out var member) || member.HasOnlyStrings;

    public double? Number(string name) => double.TryParse(this[name], NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && double.IsFinite(number) ? number : null;

    /// <summary>Reads a time that is given in seconds since 1970.</summary>
    public DateTimeOffset? Time(string name) =>
        Number(name) is { } seconds ? DateTimeOffset.UnixEpoch.AddSeconds(Math.Clamp(seconds, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds())) : null;
}
