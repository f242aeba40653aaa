using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Barnabas.Architecture.Tests;

/// <summary>The first tier, which is Barnabas.slnx, needs nothing but the .NET SDK, and no test is left out of every tier.</summary>
public sealed partial class TestTierTests
{
    private static readonly string[] FirstTier = [.. Paths("Barnabas.slnx", "Project", "Path")];

    public static TheoryData<string> FirstTierTests => [.. FirstTier.Where(static project => project.StartsWith("tests/", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(FirstTierTests))]
    public void The_first_tier_starts_no_process(string project) =>
        Assert.DoesNotContain(Sources.HandWrittenFiles(FolderOf(project)), static path => ChildProcess().IsMatch(Repository.Read(path)));

    [Theory]
    [MemberData(nameof(FirstTierTests))]
    public void The_first_tier_takes_no_code_from_another(string project)
    {
        Assert.Empty(Paths(project, "ProjectReference", "Include").Except(FirstTier));
        Assert.DoesNotContain(Paths(project, "Compile", "Include"), static path => !FirstTier.Any(other => path.StartsWith($"{FolderOf(other)}/", StringComparison.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(FirstTierTests))]
    public void The_first_tier_has_no_browser_and_no_native_client(string project)
    {
        Dictionary<string, string?> packages = XDocument.Parse(Repository.Read(project)).Descendants("PackageReference")
            .ToDictionary(static package => package.Attribute("Include")!.Value, static package => package.Attribute("ExcludeAssets")?.Value);
        Assert.DoesNotContain("Microsoft.Playwright", packages.Keys);
        Assert.True(!packages.ContainsKey("Confluent.Kafka") || packages.GetValueOrDefault("librdkafka.redist") == "all", $"{project} loads librdkafka.");
    }

    [Fact]
    public void The_first_tier_does_not_download_Aspire() =>
        Assert.DoesNotContain(FirstTier, static project => Repository.Read(project).Contains("Aspire.", StringComparison.Ordinal));

    [Fact]
    public void The_solution_of_all_tiers_has_every_project() =>
        Assert.Equal(Sources.Files("Barnabas.*.csproj").Order(StringComparer.Ordinal), Paths("tests/All.slnx", "Project", "Path").Order(StringComparer.Ordinal));

    [Fact]
    public void One_class_finds_the_reference_directory() => Assert.Equal(
        ["tests/Barnabas.TestProcesses/Apache/ApacheKafka.cs"],
        Sources.HandWrittenFiles("tests").Where(static path => ReferenceVariable().IsMatch(Repository.Read(path))));

    /// <summary>xUnit ignores the property on a test, unless the project runs all its tests in parallel.</summary>
    [Fact]
    public void Only_a_collection_asks_to_run_alone() =>
        Assert.DoesNotContain(Sources.HandWrittenFiles("tests"), static path => IgnoredWishToRunAlone().IsMatch(Repository.Read(path)));

    [Fact]
    public void A_test_that_may_be_skipped_exists()
    {
        string[] sources = [.. Sources.HandWrittenFiles("tests").Select(Repository.Read)];
        Assert.All(Repository.Read("tests/allowed-skips.txt").Split('\n').Where(static line => line.Trim() is [not '#', ..]), line =>
        {
            string method = line[..line.IndexOf(": ", StringComparison.Ordinal)].Split('.')[^1];
            Assert.Contains(sources, source => source.Contains($" {method}(", StringComparison.Ordinal));
        });
    }

    private static string FolderOf(string path) => path[..path.LastIndexOf('/')];

    /// <summary>The paths that an attribute of a project or solution names, from the root of the repository.</summary>
    private static IEnumerable<string> Paths(string file, string element, string attribute) =>
        from item in XDocument.Parse(Repository.Read(file)).Descendants(element)
        from path in item.Attribute(attribute)?.Value.Split(';') ?? []
        select Sources.Relative(Path.Combine(Repository.Root, file, "..", path));

    [GeneratedRegex(@"\bProcess\.Start\b|\bProcess[S]tartInfo\b|\bnew (System\.Diagnostics\.)?Process\s*\(\)")]
    private static partial Regex ChildProcess();

    [GeneratedRegex(@"GetEnvironmentVariable\(""BARNABAS_REFERENCE")]
    private static partial Regex ReferenceVariable();

    [GeneratedRegex(@"(?<!\[CollectionDefinition\(.*)\bDisableParallelization\s*=")]
    private static partial Regex IgnoredWishToRunAlone();
}
