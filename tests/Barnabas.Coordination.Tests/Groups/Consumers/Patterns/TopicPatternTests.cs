using Barnabas.Coordination.Groups.Consumers.Patterns;

namespace Barnabas.Coordination.Tests.Groups.Consumers.Patterns;

public sealed class TopicPatternTests
{
    internal static readonly string[] Topics =
        ["a", "b", "k", "K", "foo", "FOO", "foo-1", "foo.bar", "orders_eu", "orders_us", "0", "12", "a.b-c_d", "A1", "zzz", "aa", "aaa", "ab", "abab", "-", "__x"];

    [Theory]
    [InlineData("foo.*", "foo", "foo-1", "foo.bar")]
    [InlineData("(?i)FOO", "foo", "FOO")]
    [InlineData("orders_(eu|us)", "orders_eu", "orders_us")]
    [InlineData(@"\d+", "0", "12")]
    [InlineData("a{2,3}", "aa", "aaa")]
    [InlineData("[[:upper:]]+", "K", "FOO")]
    [InlineData(@"\p{Greek}*a", "a")]
    [InlineData("oo")]
    public void A_pattern_matches_whole_names(string text, params string[] expected)
    {
        Assert.True(TopicPattern.TryParse(text, out TopicPattern? pattern, out _));

        Assert.Equal(expected.Order(), Topics.Where(pattern.Matches).Order());
    }

    [Theory]
    [InlineData("(a", "missing closing ) at 2")]
    [InlineData("a)", "missing opening ( at 2")]
    [InlineData("[a", "missing closing ] at 2")]
    [InlineData("*a", "missing argument to repetition operator at 1")]
    [InlineData("a**", "invalid nested repetition operator at 3")]
    [InlineData(@"(a)\1", "invalid escape sequence at 5")]
    [InlineData("(?=a)", "invalid or unsupported group syntax at 3")]
    [InlineData("a{1001}", "invalid repeat count at 7")]
    public void What_RE2_does_not_know_is_a_fault(string text, string fault)
    {
        Assert.False(TopicPattern.TryParse(text, out _, out string found));

        Assert.Equal(fault, found);
    }

    [Fact]
    public void Groups_that_nest_without_end_are_a_fault() =>
        Assert.False(TopicPattern.TryParse(new string('(', 100_000) + new string(')', 100_000), out _, out _));
}
