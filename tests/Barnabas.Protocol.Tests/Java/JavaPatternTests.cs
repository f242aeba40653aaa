using Barnabas.Protocol.Java;

namespace Barnabas.Protocol.Tests.Java;

/// <summary><c>NameComparisonTests</c> in Barnabas.Apache.Tests checks <see cref="PatternCases"/> against Java itself.</summary>
public sealed class JavaPatternTests
{
    [Theory]
    [MemberData(nameof(PatternCases.All), MemberType = typeof(PatternCases))]
    public void Pattern_means_what_it_means_in_Java(string pattern, string replacement, string text, bool matches, string replaced)
    {
        JavaPattern compiled = new(pattern);

        Assert.Equal((matches, replaced), (compiled.Matches(text), compiled.Replace(text, new(replacement, compiled), all: true)));
    }

    [Theory]
    [InlineData("(?x)a b", "", "the flag x")]
    [InlineData("(?U)a", "", "the flag U")]
    [InlineData("(?iu)a", "", "the flags i and u")]
    [InlineData(@"\p{IsLatin}", "", @"\p{IsLatin}")]
    [InlineData(@"a\R", "", @"\R")]
    [InlineData("(a*)+", "", "can be empty")]
    [InlineData("(?<=a*)b", "", "lookbehind")]
    [InlineData(@"(?i)(a)\1", "", "back reference")]
    [InlineData("(?:(a)b)*", "$1", "group 1")]
    [InlineData("[a&&]", "", "&&")]
    [InlineData("(?#comment)a", "", "unknown kind of group")]
    [InlineData("(?'n'a)", "", "unknown kind of group")]
    [InlineData("a{,2}", "", "'{'")]
    [InlineData("a)|(b", "", "')'")]
    [InlineData("(a)", "$2", "$2")]
    [InlineData("(a)", "${n}", "${n}")]
    [InlineData("(a)", "$&", "names no group")]
    public void Construct_without_an_exact_equivalent_is_named(string pattern, string replacement, string named) =>
        Assert.Contains(named, Assert.Throws<FormatException>(() => new JavaReplacement(replacement, new(pattern))).Message);

    [Theory]
    [InlineData("(")]
    [InlineData("[")]
    [InlineData("[a&&b")]
    [InlineData(@"\p{L}")]
    public void Huge_pattern_is_refused(string piece) => Assert.Throws<FormatException>(() => new JavaPattern(string.Concat(Enumerable.Repeat(piece, 30_000))));

    [Fact]
    public void Matching_is_bounded_in_time() =>
        Assert.Contains("took more than", Assert.Throws<JavaMatchException>(() => new JavaPattern("(a+a+)+(?=b)").Matches(new('a', 200))).Message);
}
