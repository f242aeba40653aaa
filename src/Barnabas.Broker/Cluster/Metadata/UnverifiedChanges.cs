using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Metadata;

/// <summary>How an unverified leader's metadata differs from the copy in which this record is stored.</summary>
/// <param name="Differences">For the operator, who knows whether these changes were intended.</param>
/// <param name="HeldTopics">Empty on a node that is only a controller.</param>
internal sealed record UnverifiedChanges(string[] Differences, HeldTopic[] HeldTopics)
{
    /// <exception cref="JsonException">The text is damaged.</exception>
    public static UnverifiedChanges Parse(string json) =>
        JsonSerializer.Deserialize(json.TrimStart('\uFEFF'), UnverifiedChangesJson.Default.UnverifiedChanges) is { } changes
        && changes.Differences.All(static difference => difference is not null)
        && changes.HeldTopics.All(static topic => topic is not null && Enum.IsDefined(topic.Reason))
            ? changes
            : throw new JsonException("A value is null or unknown.");

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, UnverifiedChangesJson.Default.UnverifiedChanges);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    UseStringEnumConverter = true,
    WriteIndented = true)]
[JsonSerializable(typeof(UnverifiedChanges))]
internal sealed partial class UnverifiedChangesJson : JsonSerializerContext;
