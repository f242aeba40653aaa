using System.Text.RegularExpressions;

namespace Barnabas.Architecture.Tests;

/// <summary>Our additions to Kafka's protocol are declared in one file, and listed on one page.</summary>
public sealed partial class ExtensionTagTests
{
    private const string Home = "src/Barnabas.Protocol/Wire/ExtensionTags.cs";

    [Fact]
    public void The_page_lists_every_tag() => Assert.Equal(TagsIn(Home, Declaration()), TagsIn("protocol/README.md", Row()));

    [Fact]
    public void No_other_file_declares_a_tag() =>
        Assert.Equal([Home], Sources.HandWrittenFiles("src").Where(static path => Declaration().IsMatch(Repository.Read(path))));

    private static string[] TagsIn(string path, Regex pattern) =>
    [
        .. pattern.Matches(Repository.Read(path))
            .Select(static match => $"{match.Groups["tag"]} {match.Groups["name"]}")
            .Order(StringComparer.Ordinal),
    ];

    [GeneratedRegex(@"const int (?<name>\w+) = (?<tag>0xBA[0-9A-F]{2});")]
    private static partial Regex Declaration();

    [GeneratedRegex(@"\| `(?<tag>0xBA[0-9A-F]{2})` \| `(?<name>\w+)` \|")]
    private static partial Regex Row();
}
