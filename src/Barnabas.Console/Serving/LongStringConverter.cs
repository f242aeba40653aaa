using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Schemas.Registry;

namespace Barnabas.WebConsole.Serving;

/// <inheritdoc cref="LongJsonStrings"/>
internal sealed class LongStringConverter : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        if (value.Length <= LongJsonStrings.PieceLength)
        {
            writer.WriteStringValue(value);
        }
        else
        {
            WriteLong(writer, value);
        }
    }

    public override string ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString()!;

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value);

    /// <summary>A method of its own, so that short strings do not load the registry's assembly.</summary>
    private static void WriteLong(Utf8JsonWriter writer, string value) => LongJsonStrings.WriteValue(writer, value);
}
