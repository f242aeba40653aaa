using System.Text;
using Barnabas.Coordination.Tests.Groups.Consumers.Patterns;
using Barnabas.Protocol.Patterns;

namespace Barnabas.Apache.Tests.Groups;

/// <summary>Random regular expressions, matched by the RE2/J of Apache Kafka and by us.</summary>
public sealed class TopicPatternComparisonTests
{
    private static readonly string[] Topics = TopicPatternTests.Topics;

    private static readonly string[] Pieces =
    [
        "a", "b", "foo", "k", "1", ".", ".*", ".+", "a*", "a+?", "b{2}", "a{0,2}", "{", "a{,2}", "(", ")", "(?:", "(?i)", "(?i:", "(?-i)", "(?P<n>", "(?<m>", "|", "^", "$",
        "\\b", "\\B", "\\A", "\\z", "\\d", "\\D", "\\w+", "\\W", "\\s", "\\.", "\\-", "_", "[a-f]", "[^a-f]", "[[:alpha:]]+", "[[:^digit:]]", "[\\d_]", "[]a]", "[a-]", "[^]",
        "\\pL", "\\p{Lu}", "\\P{Lu}", "\\p{^N}", "\\p{Greek}", "\\p{Latin}*", "\\x41", "\\x{61}", "\\141", "\\07", "\\Qa.b\\E", "?", "*", "+", "-", "é", "\u212a", "(?)", "a**", "\\1", "\\C",
        "(?=a)", "[z-a]", "\\p{Foo}", "(?iU)", "(?i)*", "(?s){2}", "[\\pL.]", "[\\x{212a}]", "{2}", "{2,}", "?)", "\\E", "[[:x:]]", "a\\", "😀",
    ];

    [Fact]
    public async Task Expressions_of_any_pieces_mean_what_they_mean_to_Apache()
    {
        await using ApacheProgram apache = await ApacheProgram.StartAsync("ApachePatterns.java");
        Random random = new(848);
        int valid = 0;
        for (int i = 0; i < 4000; i++)
        {
            string text = string.Concat(Enumerable.Range(0, random.Next(1, 6)).Select(_ => Pieces[random.Next(Pieces.Length)]));
            string theirs = await apache.AskAsync($"{Convert.ToBase64String(Encoding.UTF8.GetBytes(text))} {string.Join(',', Topics)}");

            string ours = TopicPattern.TryParse(text, out TopicPattern? pattern, out _)
                ? string.Concat(Topics.Select(topic => pattern.Matches(topic) ? '1' : '0'))
                : "error";

            Assert.True(theirs == ours, $"{text}: {theirs} to Apache, {ours} to us");
            valid += ours == "error" ? 0 : 1;
        }

        Assert.InRange(valid, 1000, 4000);
    }
}
