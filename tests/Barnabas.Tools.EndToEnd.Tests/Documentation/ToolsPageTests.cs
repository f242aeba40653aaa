using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Documentation;

/// <summary>
/// Every command in the console blocks of a page is run in a shell, in the page's order, and the page must have what it says; with <c>BARNABAS_UPDATE=1</c> the page is
/// written anew. Identifiers, times and what is measured may differ.
/// </summary>
public sealed partial class ToolsPageTests
{
    private const string Prompt = "$ ";

    private static readonly string[] Measured = ["perf-test", "e2e-latency", "verifiable", "barnabas top", "log-dirs", "metadata-quorum", "kafka-features", "dump-log"];

    private static readonly string[] PageNames = ["reference/tools.md", "operate/running.md", "operate/troubleshooting.md"];

    public static TheoryData<string> Pages => [.. PageNames];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task The_page_has_what_its_commands_say(string name)
    {
        string path = Path.Combine(Repository.Root, "docs", name);
        string page = await File.ReadAllTextAsync(path);
        await using var cluster = ToolsCluster.ForManual();
        await cluster.InitializeAsync();
        using var checkout = new Checkout();
        Directory.CreateSymbolicLink(Path.Combine(checkout.Root, "data"), cluster.LogDirectory);
        string fresh = page;
        Assert.NotEmpty(Block().Matches(page));
        foreach (Match block in Block().Matches(page))
        {
            string written = block.Groups["text"].Value;
            string actual = await RunAsync(checkout, cluster, written);
            if (Environment.GetEnvironmentVariable("BARNABAS_UPDATE") == "1")
            {
                fresh = fresh.Replace(written, actual, StringComparison.Ordinal);
                continue;
            }

            Assert.Equal(Comparable(written), Comparable(actual));
        }

        if (fresh != page)
        {
            await File.WriteAllTextAsync(path, fresh);
        }
    }

    [Fact]
    public async Task The_commands_of_the_last_release_say_what_its_pages_have()
    {
        int blocks = 0;
        foreach (string path in await Promise.PagesAsync())
        {
            MatchCollection found = Block().Matches(await Promise.ReadAsync(path));
            blocks += found.Count;
            if (found.Count == 0 || RunsToday(found))
            {
                continue;
            }

            await using var cluster = ToolsCluster.ForManual();
            await cluster.InitializeAsync();
            using var checkout = new Checkout();
            Directory.CreateSymbolicLink(Path.Combine(checkout.Root, "data"), cluster.LogDirectory);
            foreach (string written in found.Select(static block => block.Groups["text"].Value))
            {
                // A later release may print more, such as further APIs and keys, but no line may go.
                string actual = HighestLevel().Replace(Comparable(await RunAsync(checkout, cluster, written)), "");
                string[] gone = [.. HighestLevel().Replace(Comparable(written), "").Split('\n').Except(actual.Split('\n'))];
                Assert.True(gone.Length == 0, $"{path} of the last release has:\n{string.Join('\n', gone)}\nToday's commands say:\n{actual}");
            }
        }

        Assert.True(blocks >= 20, $"Only {blocks} blocks were found.");
    }

    /// <summary>Whether one of today's pages has the same blocks, so that they need not run twice.</summary>
    private static bool RunsToday(MatchCollection blocks) => PageNames.Any(name =>
        Block().Matches(Repository.Read($"docs/{name}")).Select(static block => block.Value).SequenceEqual(blocks.Select(static block => block.Value)));

    private static async Task<string> RunAsync(Checkout checkout, ToolsCluster cluster, string block)
    {
        StringBuilder text = new();
        foreach (string command in block.Split('\n').Where(static line => line.StartsWith(Prompt, StringComparison.Ordinal)).Select(static line => line[Prompt.Length..]))
        {
            // The reader has a terminal. Without one, the example of a missing broker would wait for a minute.
            string flags = command.EndsWith(" 127.0.0.1:1 --list", StringComparison.Ordinal) ? " --command-config impatient.properties" : "";
            await File.WriteAllTextAsync(Path.Combine(checkout.Root, "impatient.properties"), "default.api.timeout.ms=1000\nrequest.timeout.ms=1000\n");
            await using var shell = checkout.Start($"{command.Replace("localhost:9092", cluster.BootstrapServers, StringComparison.Ordinal)}{flags} 2>&1");
            var result = await shell.EndAsync();
            text.Append(Prompt).Append(command).Append('\n').Append(Named(result.Out, checkout, cluster));
        }

        return text.ToString();
    }

    private static string Named(string output, Checkout checkout, ToolsCluster cluster)
    {
        string port = cluster.BootstrapServers.Split(':')[1];
        output = output.Replace(cluster.BootstrapServers, "localhost:9092", StringComparison.Ordinal).Replace(cluster.LogDirectory, "/srv/barnabas/data", StringComparison.Ordinal)
            .Replace(checkout.Root, "/srv/barnabas", StringComparison.Ordinal).Replace(port, "9092", StringComparison.Ordinal).Replace("127.0.0.1 ", "localhost ", StringComparison.Ordinal);
        output = Trailing().Replace(output, "\n");
        return output.Length == 0 || output.EndsWith('\n') ? output : output + "\n";
    }

    /// <summary>Without what differs from run to run.</summary>
    private static string Comparable(string block)
    {
        StringBuilder text = new();
        bool isMeasured = false;
        foreach (string line in block.Split('\n'))
        {
            if (line.StartsWith(Prompt, StringComparison.Ordinal))
            {
                isMeasured = Measured.Any(line.Contains);
                text.Append(line).Append('\n');
                continue;
            }

            string named = Identifier().Replace(line, "{id}");
            text.Append(isMeasured ? Blanks().Replace(Decimals().Replace(Shape.OfNumbers(named), "#"), " ") : Blanks().Replace(Time().Replace(named, "{time}"), " ")).Append('\n');
        }

        return text.ToString();
    }

    [GeneratedRegex("^```console\n(?<text>(.*\n)*?)```$", RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"(?<![\w-])[\w-]{22}(?![\w-])")]
    private static partial Regex Identifier();

    [GeneratedRegex(@"\d{13}|\d{4}-\d\d-\d\d[ T][\d:.,]+")]
    private static partial Regex Time();

    [GeneratedRegex("(?<=[^ ]) +|-{2,}")]
    private static partial Regex Blanks();

    [GeneratedRegex(@"SupportedMaxVersion: \S+")]
    private static partial Regex HighestLevel();

    [GeneratedRegex(@"#\.#+")]
    private static partial Regex Decimals();

    [GeneratedRegex(@"[ \t]+\n")]
    private static partial Regex Trailing();
}
