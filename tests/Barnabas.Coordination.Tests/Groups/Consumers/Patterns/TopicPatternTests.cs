using Barnabas.Protocol.Patterns;

namespace Barnabas.Coordination.Tests.Groups.Consumers.Patterns;

public sealed class TopicPatternTests
{
    internal static readonly string[] Topics =
        ["a", "b", "k", "K", "foo", "FOO", "foo-1", "foo.bar", "orders_eu", "orders_us", "0", "12", "a.b-c_d", "A1", "zzz", "aa", "aaa", "ab", "abab", "-", "__x"];

    [Fact]
    public void The_longest_list_of_names_stays_within_the_limit_of_work()
    {
        string[] names = [.. Enumerable.Range(0, 50_000).Select(static number => $"team-{number * 7919 % 100_003}.orders")];
        Assert.True(TopicPattern.TryParse(string.Join('|', names[..1500].Select(static name => name + ".*")), out TopicPattern? pattern, out _));

        Assert.Equal(names[..1500], pattern.Filter(names, static name => name));
    }

    [Theory]
    [InlineData("foo.*", "foo", "foo-1", "foo.bar")]
    [InlineData("(?i)FOO", "foo", "FOO")]
    [InlineData("orders_(eu|us)", "orders_eu", "orders_us")]
    [InlineData(@"\d+", "0", "12")]
    [InlineData("a{2,3}", "aa", "aaa")]
    [InlineData("[[:upper:]]+", "K", "FOO")]
    [InlineData(@"\p{Greek}*a", "a")]
    [InlineData("oo")]
    [InlineData("(ab)+|(|a)*b|k{0}0", "ab", "abab", "b", "0")]
    [InlineData(@"^foo\b.*$|a\Ba{2,}", "foo", "foo-1", "foo.bar", "aaa")]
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
    public void A_list_of_as_many_names_as_fit_in_a_request_matches_exactly_those()
    {
        string[] names = [.. Enumerable.Range(0, 2400).Select(static i => $"{i * 7919 % 10007}-orders.billing-events")];

        Assert.True(TopicPattern.TryParse(string.Join('|', names[..1200]), out TopicPattern? pattern, out _));

        Assert.Equal(names[..1200], names.Where(pattern.Matches));
    }

    [Theory]
    [InlineData("(a{1000}){1000}")]
    [InlineData("((((((){1000}){1000}){1000}){1000}){1000}){1000}")]
    [InlineData("(a{1000}){60}(b{1000}){60}")]
    public void A_pattern_that_is_too_large_to_match_is_refused_when_it_is_parsed(string text)
    {
        Assert.False(TopicPattern.TryParse(text, out _, out string fault));

        Assert.StartsWith("expression too large (more than 100000 steps", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pattern_with_more_states_than_the_cache_holds_still_matches()
    {
        Random random = new(5);
        Assert.True(TopicPattern.TryParse(".*a.{20}", out TopicPattern? pattern, out _));

        for (int i = 0; i < 200; i++)
        {
            string name = random.GetString("ab", 200);
            Assert.Equal(name[^21] == 'a', pattern.Matches(name));
        }
    }

    [Fact]
    public void Groups_that_nest_without_end_are_a_fault() =>
        Assert.False(TopicPattern.TryParse(new string('(', 100_000) + new string(')', 100_000), out _, out _));
}
