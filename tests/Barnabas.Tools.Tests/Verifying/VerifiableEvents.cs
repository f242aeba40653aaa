using System.Text.Json;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Verifying;

/// <summary>Reads the output of the verifiable tools, which is one JSON object on each line.</summary>
internal static class VerifiableEvents
{
    public static List<JsonElement> Events(ToolResult result) => [.. result.Lines.Select(static line => JsonDocument.Parse(line).RootElement)];

    public static string NameOf(JsonElement e) => e.GetProperty("name").GetString()!;
}
