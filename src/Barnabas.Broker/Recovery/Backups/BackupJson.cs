using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Backups;

/// <summary>The objects of a backup as JSON, with ids in Kafka's text form.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false,
    NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(KafkaUuidConverter)])]
[JsonSerializable(typeof(ClusterBackup))]
[JsonSerializable(typeof(Heartbeat))]
[JsonSerializable(typeof(PositionsBackup))]
[JsonSerializable(typeof(OffsetsBackup))]
[JsonSerializable(typeof(SchemasBackup))]
[JsonSerializable(typeof(PointList))]
[JsonSerializable(typeof(PackIndex))]
[JsonSerializable(typeof(RoundQuery))]
[JsonSerializable(typeof(RoundReply))]
internal sealed partial class BackupJson : JsonSerializerContext
{
    /// <exception cref="JsonException">The bytes are not such a document.</exception>
    /// <exception cref="NotSupportedException">The document has another version.</exception>
    public static T Parse<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
        where T : BackupDocument
    {
        json = TextFile.WithoutMark(BackupCompression.Expand(json));
        Check(json);
        return JsonSerializer.Deserialize(json, type)!;
    }

    /// <summary>Checks the version before all else. Also refuses null, which the serializer would accept in a list.</summary>
    private static void Check(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        int? version = null;
        long? firstNull = null;
        while (reader.Read())
        {
            if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 }
                && reader.ValueTextEquals("version"u8) && reader.Read())
            {
                version = reader.TokenType == JsonTokenType.Number && reader.TryGetInt32(out int number) ? number : null;
            }
            else if (reader.TokenType == JsonTokenType.Null)
            {
                firstNull ??= reader.TokenStartIndex;
            }
        }

        if (version is null)
        {
            throw new JsonException("It has no member \"version\" with a whole number.");
        }

        if (version is not (BackupDocument.FirstVersion or BackupDocument.VersionWithPoints))
        {
            throw new NotSupportedException(
                $"Its format has version {version}, and this release reads up to version {BackupDocument.VersionWithPoints}.");
        }

        if (firstNull is not null)
        {
            throw new JsonException($"It has null instead of a value at byte {firstNull}.");
        }
    }
}

internal sealed class KafkaUuidConverter : JsonConverter<Guid>
{
    public override Guid Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        KafkaUuid.TryParse(reader.GetString(), out Guid id)
            ? id
            : throw new JsonException($"The id at byte {reader.TokenStartIndex} is not {KafkaUuid.TextLength} characters of base64url.");

    public override void Write(Utf8JsonWriter writer, Guid value, JsonSerializerOptions options) =>
        writer.WriteStringValue(KafkaUuid.ToText(value));
}
