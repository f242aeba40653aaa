namespace Barnabas.Tests.Processes;

/// <summary>
/// Finds Apache Kafka in the reference directory: <c>BARNABAS_REFERENCE</c>, or <c>shared</c> beside the repository. A release is recognized by the names of its
/// jars, at most two levels down, so the directory may simply hold the unpacked downloads.
/// </summary>
public static class ApacheKafka
{
    public static string Reference { get; } =
        Path.GetFullPath(Environment.GetEnvironmentVariable("BARNABAS_REFERENCE") is { Length: > 0 } given ? given : Path.Combine("..", "shared"), Repository.Root);

    private static readonly string[] Jars = Directory.Exists(Reference)
        ? [.. Directory.EnumerateFiles(Reference, "*.jar", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 }).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Why a version, such as "4.3", cannot run here; null if it can.</summary>
    public static string? MissingBecause(string version) =>
        Find("kafka_2.13", version) is null ? NotFound("kafka_2.13", version) : Tool.OnPath("java") ? null : "There is no Java (Debian: openjdk-17-jdk-headless).";

    /// <summary>Skips the test if the version cannot run here.</summary>
    public static void Require(string version = "4.3")
    {
        if (MissingBecause(version) is { } reason)
        {
            Assert.Skip(reason);
        }
    }

    /// <summary>The directory with the jars of the broker and the tools, or with another jar such as <c>kafka-streams</c>. Skips the test if there is none.</summary>
    public static string Libraries(string version, string jar = "kafka_2.13")
    {
        string? found = Find(jar, version);
        Assert.SkipWhen(found is null, NotFound(jar, version));
        return Path.GetDirectoryName(found)!;
    }

    private static string? Find(string jar, string version) => Array.Find(Jars, path => Path.GetFileName(path).StartsWith($"{jar}-{version}.", StringComparison.Ordinal));

    private static string NotFound(string jar, string version) =>
        $"There is no {jar}-{version}.*.jar in {Reference}: unpack Apache Kafka {version} there, or set BARNABAS_REFERENCE (see CONTRIBUTING.md).";
}
