using System.Text.Json.Serialization;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Declaring;

internal sealed record DeclaredTopic(
    string Name,
    int? Partitions = null,
    short? Replicas = null,
    [property: JsonConverter(typeof(SettingTexts))] Dictionary<string, string>? Config = null)
{
    /// <summary>As brokers take them.</summary>
    public Dictionary<string, string> Settings() => (Config ?? []).ToDictionary(
        static pair => pair.Key,
        static pair => pair.Value == "forever" && pair.Key.StartsWith("retention.", StringComparison.Ordinal) ? "-1" : Units.Expand(pair.Key, pair.Value));
}
