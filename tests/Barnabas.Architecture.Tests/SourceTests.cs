using System.Text.RegularExpressions;

namespace Barnabas.Architecture.Tests;

/// <summary>Rules of the source files that neither compiler nor analyzers know.</summary>
public sealed partial class SourceTests
{
    private const int LongestFile = 800;
    private static readonly string[] FoldersByKind = ["Helpers", "Helper", "Utils", "Util", "Utilities", "Interfaces", "Common", "Misc", "Extensions", "Managers"];

    [Fact]
    public void A_hand_written_file_has_at_most_800_lines() => Assert.DoesNotContain(
        Sources.HandWrittenFiles("src", "tests", "tools", "benchmarks", "samples")
            .Select(path => (Path: path, Lines: Repository.Read(path).Count(character => character == '\n'))),
        file => file.Lines > LongestFile);

    [Fact]
    public void A_folder_is_named_after_the_domain() => Assert.DoesNotContain(
        Sources.HandWrittenFiles("src"), path => path.Split('/').Any(FoldersByKind.Contains));

    [Fact]
    public void There_are_no_regions() => Assert.Empty(Containing(Region(), "src", "tests", "tools", "benchmarks", "samples"));

    /// <summary>It would stop the whole process, which may be a program that embeds the broker. Decision 3 has the exception.</summary>
    [Fact]
    public void Only_the_server_command_forces_a_garbage_collection() => Assert.Equal(
        ["src/Barnabas.Cli/Server/ServerStartCommand.cs"],
        Sources.HandWrittenFiles("src").Where(path => Repository.Read(path).Contains("GC.Collect(", StringComparison.Ordinal)));

    /// <summary><c>BrokerParts</c> leaves out the parts that a mode lacks, so no part has to ask.</summary>
    [Fact]
    public void Only_the_setup_of_a_node_asks_for_ZooKeeper_mode()
    {
        string[] setup = ["/Node/Configuration/", "/Lifecycle/"];
        Assert.DoesNotContain(
            Sources.HandWrittenFiles("src/Barnabas.Broker").Where(path => !setup.Any(path.Contains)),
            path => Repository.Read(path).Contains("IsMode", StringComparison.Ordinal));
    }

    [Fact]
    public void No_catch_is_empty() => Assert.Empty(Containing(EmptyCatch(), "src", "tools"));

    /// <summary>A comment excuses an empty catch only if it names the exceptions that it expects, by type or by filter.</summary>
    [Fact]
    public void No_catch_of_every_exception_has_only_a_comment() => Assert.Empty(Containing(CatchAllWithComment(), "src", "tools"));

    [Fact]
    public void Usings_are_in_order_those_of_System_first() => Assert.DoesNotContain(
        Sources.HandWrittenFiles("src", "tests", "tools", "benchmarks", "samples"), path => !IsInOrder(Repository.Read(path)));

    [Fact]
    public void Every_assembly_has_a_readme() => Assert.DoesNotContain(
        Directory.GetDirectories(Path.Combine(Repository.Root, "src")), directory => !File.Exists(Path.Combine(directory, "README.md")));

    private static bool IsInOrder(string source)
    {
        string[] usings = [.. Using().Matches(source).Select(match => match.Groups[1].Value)];
        return usings.SequenceEqual(usings.OrderBy(name => name.Split('.')[0] != "System").ThenBy(name => name, StringComparer.OrdinalIgnoreCase));
    }

    private static IEnumerable<string> Containing(Regex forbidden, params string[] folders) =>
        Sources.HandWrittenFiles(folders).Where(path => path != "tests/Barnabas.Architecture.Tests/SourceTests.cs" && forbidden.IsMatch(Repository.Read(path)));

    [GeneratedRegex(@"^\s*#region", RegexOptions.Multiline)]
    private static partial Regex Region();

    [GeneratedRegex(@"^using ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();

    [GeneratedRegex(@"\bcatch\b[^\n]*\s*\{\s*\}\s*\n")]
    private static partial Regex EmptyCatch();

    [GeneratedRegex(@"\bcatch\s*(\(\s*(System\.)?Exception\b[^)]*\)\s*)?\{(\s*//[^\n]*\n)+\s*\}")]
    private static partial Regex CatchAllWithComment();
}
