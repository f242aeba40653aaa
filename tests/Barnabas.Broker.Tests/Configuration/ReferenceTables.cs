using System.Text.Json;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>Kafka's own tables of keys.</summary>
internal static class ReferenceTables
{
    public sealed record Key(string Name, string Type, string? Default, string Valid, string Importance, string? Update, string? Broker, bool Required, bool Internal);

    /// <summary>The keys of one version's table; none where that version has no such table.</summary>
    public static IReadOnlyDictionary<string, Key> Read(string version, string table)
    {
        string path = Repository.Data("protocol", version, "tables", $"config-{table}.json");
        if (!File.Exists(path))
        {
            return new Dictionary<string, Key>();
        }

        using JsonDocument document = JsonDocument.Parse(File.ReadAllText(path));
        return document.RootElement.EnumerateArray().Select(Parse).ToDictionary(key => key.Name);
    }

    private static Key Parse(JsonElement element) => new(
        Text(element, "name")!,
        Text(element, "type")!,
        Text(element, "default"),
        Text(element, "valid") ?? "",
        Text(element, "importance")!,
        Text(element, "update"),
        Text(element, "broker"),
        element.TryGetProperty("required", out _),
        element.TryGetProperty("internal", out _));

    private static string? Text(JsonElement element, string property) => element.TryGetProperty(property, out JsonElement value) ? value.GetString() : null;
}
