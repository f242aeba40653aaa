using System.Text.Json;
using System.Text.Json.Serialization;

namespace Barnabas.Tools.Declaring;

/// <summary>Helm's values have numbers and truth values, but settings are text. Stateless.</summary>
internal sealed class SettingTexts : JsonConverter<Dictionary<string, string>>
{
    public static Dictionary<string, string> Of(IEnumerable<KeyValuePair<string, JsonElement>> settings) => settings
        .Where(static pair => pair.Value.ValueKind != JsonValueKind.Null)
        .ToDictionary(
            static pair => pair.Key,
            static pair => pair.Value.ValueKind == JsonValueKind.String ? pair.Value.GetString()! : pair.Value.GetRawText());

    public override Dictionary<string, string> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Of(JsonElement.ParseValue(ref reader).EnumerateObject().Select(static one => KeyValuePair.Create(one.Name, one.Value)));

    public override void Write(Utf8JsonWriter writer, Dictionary<string, string> value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var (key, text) in value)
        {
            writer.WriteString(key, text);
        }

        writer.WriteEndObject();
    }
}
