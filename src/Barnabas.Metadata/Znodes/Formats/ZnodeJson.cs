using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary>The JSON of znodes. Numbers may be given as strings and the reverse, because people and tools write znodes too. Stateless.</summary>
internal static class ZnodeJson
{
    private static readonly JsonSerializerOptions AsKafka = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonObject Parse(byte[] data) =>
        JsonNode.Parse(Encoding.UTF8.GetString(TextFile.WithoutMark(data))) as JsonObject ?? throw new FormatException("It is not a JSON object.");

    public static byte[] ToBytes(JsonObject json) => Encoding.UTF8.GetBytes(json.ToJsonString(AsKafka));

    /// <summary>Whether an exception means that the content of a znode is not what it should be.</summary>
    public static bool IsMalformed(Exception failure) => failure is JsonException or FormatException or InvalidOperationException or OverflowException or ArgumentException;

    public static JsonNode Need(this JsonNode? json, string key) => json?[key] ?? throw new FormatException($"\"{key}\" is missing.");

    public static string Text(this JsonNode? json, string key) => json.Need(key).ToString();

    public static long Long(this JsonNode? json, string key) => long.Parse(json.Text(key), CultureInfo.InvariantCulture);

    public static int Int(this JsonNode? json, string key) => checked((int)json.Long(key));

    public static ImmutableArray<int> Ids(JsonNode? list) => list is null ? [] : [.. list.AsArray().Select(static id => int.Parse($"{id}", CultureInfo.InvariantCulture))];

    public static JsonArray ListOf<T>(IEnumerable<T> items, Func<T, JsonNode> toJson) => new([.. items.Select(toJson)]);

    public static JsonObject MapOf<T>(IEnumerable<T> items, Func<T, string> key, Func<T, JsonNode?> value) => new(items.Select(item => KeyValuePair.Create(key(item), value(item))));

    /// <summary>Escapes the name of a user, client or address for use in a path, by percent-encoding as Kafka does.</summary>
    public static string Escape(string name) => name is "." or ".." ? name.Replace(".", "%2E") : Uri.EscapeDataString(name).Replace("~", "%7E");

    public static string Unescape(string name) => WebUtility.UrlDecode(name);
}
