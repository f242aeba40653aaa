using System.Text.Json;

namespace Barnabas.Protocol.Tests;

/// <summary>Apache Kafka's protocol as data, in tests/data/protocol.</summary>
internal static class ReferenceData
{
    /// <summary>The versions of Apache Kafka with definitions and vectors, oldest first.</summary>
    public static IReadOnlyList<string> KafkaVersions { get; } = ["3.9.2", "4.4.0"];

    public static IEnumerable<string> Areas => ["api", "metadata", "group", "transaction", "share", "raft", "storage"];

    public static string PathOf(params ReadOnlySpan<string> path) => Repository.Data(["protocol", .. path]);

    public static JsonElement ReadJson(string path) => JsonDocument.Parse(File.ReadAllBytes(path)).RootElement;

    /// <summary>The files <c>VERSION/AREA/*.EXTENSION</c> under <paramref name="root"/> of all areas.</summary>
    public static IEnumerable<string> Files(string root, string kafkaVersion, string extension) =>
        from area in Areas
        let directory = Path.Combine(root, kafkaVersion, area)
        where Directory.Exists(directory)
        from file in Directory.EnumerateFiles(directory, "*" + extension).Order(StringComparer.Ordinal)
        select file;
}
