using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Groups;

public sealed class RegexCheckTests
{
    /// <summary>The verdicts are those of Apache Kafka 4.3. .NET has the opposite ones.</summary>
    [Theory]
    [InlineData("(?P<n>orders).*", "valid")]
    [InlineData(@"\Qa.b\E.*", "valid")]
    [InlineData(@"\pL+", "valid")]
    [InlineData("a{1001}", "invalid")]
    [InlineData("a(?#c)", "invalid")]
    [InlineData("(?'n'a)", "invalid")]
    public async Task A_pattern_is_read_as_RE2(string pattern, string verdict) =>
        Assert.Contains($"` is {verdict}", (await OurTool.RunAsync("consumer-groups", $"--validate-regex {pattern}")).Out);
}
