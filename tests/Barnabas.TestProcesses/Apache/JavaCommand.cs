namespace Barnabas.Tests.Processes;

/// <summary>How Java starts a class of Apache Kafka, or one of the <see cref="JavaProgram"/>: in as little time as it can.</summary>
public static class JavaCommand
{
    private static readonly string Settings = Path.Combine(Repository.Root, "tests", "Barnabas.TestProcesses", "Apache");

    /// <summary>The arguments of <c>java</c>.</summary>
    /// <param name="version">Of Apache Kafka, "4.3" or "3.9".</param>
    /// <param name="heap">The most that it may take, as in -Xmx.</param>
    /// <param name="main">The class.</param>
    /// <param name="arguments">Of the class.</param>
    public static async Task<string[]> DescribeAsync(string version, string heap, string main, params IEnumerable<string> arguments)
    {
        string? archive = version == ClassArchive.Version ? await ClassArchive.PathAsync() : null;
        return Describe(version, [$"-Xmx{heap}", .. archive is null ? (string[])[] : [$"-XX:SharedArchiveFile={archive}"]], main, arguments);
    }

    /// <summary>The same with flags of the caller's, which override the usual ones, and without the archive.</summary>
    public static string[] Describe(string version, IEnumerable<string> flags, string main, IEnumerable<string> arguments)
    {
        string logging = version == "3.9" ? $"-Dlog4j.configuration=file:{Settings}/log4j.properties" : $"-Dlog4j2.configurationFile={Settings}/log4j2.properties";
        return [.. Jvm.Flags, logging, .. flags, "-cp", ClassPath(version), main, .. arguments];
    }

    /// <summary>Every file by name and in order, because the archive counts only for the class path that it was made with.</summary>
    private static string ClassPath(string version) =>
        string.Join(':', [.. Directory.GetFiles(ApacheKafka.Libraries(version), "*.jar").Order(StringComparer.Ordinal), JavaProgram.Jar]);
}
