using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>Reads Kubernetes' objects, which leave out empty lists and zeros.</summary>
internal static class Manifest
{
    public static JsonNode[] Items(this JsonNode? list) => [.. list?.AsArray().OfType<JsonNode>() ?? []];

    public static string[] Words(this JsonNode? list) => [.. list.Items().Select(static word => $"{word}")];

    public static TimeSpan Seconds(this JsonNode? number) => TimeSpan.FromSeconds((int?)number ?? 0);

    public static string Name(this JsonNode resource) => $"{resource["metadata"]!["name"]}";

    public static string Uid(this JsonNode resource) => $"{resource["metadata"]!["uid"]}";
}
