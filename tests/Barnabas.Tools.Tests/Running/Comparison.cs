using System.Text.RegularExpressions;
using Barnabas.Tools.Tests.Embedding;

namespace Barnabas.Tools.Tests.Running;

/// <summary>
/// Holds what a tool of ours says against what Apache Kafka's tool said of the same cluster: standard output, exit code, and standard
/// error without log lines. What Apache's tools say stands in the files of the Expected folder; a <see cref="Recording"/> makes them
/// again, by running Apache's tool on the test's cluster just before ours. Ports, identifiers and times have names in the files.
/// </summary>
internal static partial class Comparison
{
    /// <summary>The files that come from the tools of 4.4.0 instead, because they show what 4.3.0 does not know.</summary>
    private static readonly string[] OfKafka44 = ["broker-api-versions", "cluster-api-versions", "features-describe", "features-mapping-4.4"];

    private static string SourceFolder => Path.Combine(Repository.Root, "tests", "Barnabas.Tools.Tests", "Expected");

    /// <param name="cluster">Both are asked about it.</param>
    /// <param name="name">Of the file.</param>
    /// <param name="tool">By the name of its kafka-*.sh.</param>
    /// <param name="arguments">Between blanks; {by} is a word that differs between ours and Apache's, for names of what a command makes.</param>
    /// <param name="input">Standard input.</param>
    /// <param name="exitCode">Ours, where it differs on purpose: some of Apache's tools end with 0 after an error.</param>
    /// <param name="shape">What must be the same of both outputs, where that is not all of them: numbers of a measurement have names then.</param>
    public static async Task<ToolResult> SameAsync(ToolsCluster cluster, string name, string tool, string arguments, string input = "", int? exitCode = null, Func<string, string>? shape = null)
    {
        return await SameAsync(name, tool, Words(cluster, tool, arguments, "them"), Words(cluster, tool, arguments, "ours"), input, exitCode, text => shape?.Invoke(text) ?? text, Named);

        string Named(string text, string by) => text.Replace(cluster.BootstrapServers, "{bootstrap}", StringComparison.Ordinal)
            .Replace(cluster.BootstrapServers.Split(':')[1], "{port}", StringComparison.Ordinal)
            .ReplaceDirectory(cluster.LogDirectory, "{log.dirs}")
            .Replace("by-" + by, "by-{by}", StringComparison.Ordinal);
    }

    /// <summary>For a tool that asks no broker.</summary>
    /// <param name="directory">What {directory} in the arguments stands for.</param>
    /// <param name="name">Of the file.</param>
    /// <param name="tool">By the name of its kafka-*.sh.</param>
    /// <param name="arguments">Between blanks.</param>
    /// <param name="exitCode">Ours, where it differs on purpose.</param>
    /// <param name="input">Standard input.</param>
    public static Task<ToolResult> SameAsync(string directory, string name, string tool, string arguments, int? exitCode = null, string input = "")
    {
        string[] words = OurTool.Words(arguments.Replace("{directory}", directory, StringComparison.Ordinal));
        return SameAsync(
            name, tool, words, words, input, exitCode, static text => text, (text, _) => text.ReplaceDirectory(directory, "{directory}"));
    }

    /// <summary>For arguments that say themselves how to connect.</summary>
    public static Task<ToolResult> SameAsync(string name, string tool, string arguments, Func<string, string> shape)
    {
        return SameAsync(name, tool, By("them"), By("ours"), "", null, shape, static (text, by) => text.Replace("by-" + by, "by-{by}", StringComparison.Ordinal));

        string[] By(string by) => OurTool.Words(arguments.Replace("{by}", by, StringComparison.Ordinal));
    }

    /// <summary>Gives a directory a name, and the paths below it slashes. Windows has backslashes, which JSON doubles.</summary>
    public static string ReplaceDirectory(this string text, string directory, string name) => Regex.Replace(
        text,
        string.Join(@"(?:/|\\+)", directory.Split('/', '\\').Select(Regex.Escape)) + @"([\w\\/.-]*)",
        path => name + path.Groups[1].Value.Replace(@"\\", "/").Replace('\\', '/'));

    private static async Task<ToolResult> SameAsync(string name, string tool, string[] theirs, string[] ours, string input, int? exitCode, Func<string, string> shape, Func<string, string, string> named)
    {
        if (Recording.IsOn)
        {
            string version = OfKafka44.Contains(name) || tool.Contains("share-") || tool is "metadata-shell" or "streams-groups" or "streams-application-reset" ? "4.4" : "4.3";
            var apache = await Recording.RunApacheToolAsync(version, tool, theirs, input);
            await File.WriteAllTextAsync(Path.Combine(SourceFolder, name + ".txt"), shape(Describe(apache, text => named(text, "them"))));
        }

        string file = Path.Combine(Recording.IsOn ? SourceFolder : Path.Combine(AppContext.BaseDirectory, "Expected"), name + ".txt");
        var result = await OurTool.RunAsync(OurNameOf(tool), ours, input);
        string expected = await File.ReadAllTextAsync(file);
        if (exitCode is { } own)
        {
            Assert.NotEqual($"exit code {own}", expected.Split('\n')[0]);
            Assert.Equal(own, result.ExitCode);
            expected = $"exit code {own}\n{expected[(expected.IndexOf('\n') + 1)..]}";
        }

        Assert.Equal(expected, shape(Describe(result, text => named(text, "ours"))));
        return result;
    }

    private static string OurNameOf(string tool) => tool switch
    {
        "producer-perf" => "producer-perf-test",
        "consumer-perf" => "consumer-perf-test",
        _ => tool,
    };

    private static string[] Words(ToolsCluster cluster, string tool, string arguments, string by)
    {
        string[] words = OurTool.Words(arguments.Replace("{by}", by, StringComparison.Ordinal));
        string[] servers = ["--bootstrap-server", cluster.BootstrapServers];
        // Kafka's tool takes it behind its subcommand only.
        return tool == "cluster" ? [.. words, .. servers] : [.. servers, .. words];
    }

    private static string Describe(ToolResult result, Func<string, string> named)
    {
        string error = string.Concat(result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => !LogLine().IsMatch(line)).Select(static line => line + "\n"));
        return $"exit code {result.ExitCode}\n---- standard output\n{Plain(result.Out)}---- standard error\n{Plain(error)}";

        string Plain(string text)
        {
            text = Changing().Replace(named(Deprecation().Replace(text, "")), "{number}");
            return Trailing().Replace(Identifier().Replace(JavaException().Replace(text, ""), "{id}"), "\n");
        }
    }

    [GeneratedRegex(@"^(\[\d{4}-|\tat |Caused by|\s*\((org|kafka)\.|\s*\.\.\. \d+ more|WARN |ERROR |org\.apache\.|java\.|Option --|WARN: )")]
    private static partial Regex LogLine();

    [GeneratedRegex(@"(?<=(TopicId|ClusterId|DirectoryId|Cluster ID): |""directoryId"": ""|directory\.id=)[\w-]{22}")]
    private static partial Regex Identifier();

    /// <summary>Apache's tools have it on standard output, between the records; ours on standard error.</summary>
    [GeneratedRegex(@"^Option --\S+ (is|has been) deprecated.*\n", RegexOptions.Multiline)]
    private static partial Regex Deprecation();

    /// <summary>Apache's tools name the exception's class before its message.</summary>
    [GeneratedRegex(@"(java\.util\.concurrent\.ExecutionException: )?org\.apache\.kafka\.common\.errors\.\w+: ")]
    private static partial Regex JavaException();

    /// <summary>Offsets of the metadata log, and times: they grow from one run to the next, and columns with them.</summary>
    [GeneratedRegex(@"(?<=HighWatermark: +)\d+|(?<=Epoch: )\d+|\d+ ms ago *|(?<=^\d+ +\t[\w-]{22}\t)\d+ *|(?<=\t)1[789]\d{11} *(?=\t)", RegexOptions.Multiline)]
    private static partial Regex Changing();

    [GeneratedRegex(@"[ \t]+\n")]
    private static partial Regex Trailing();
}
