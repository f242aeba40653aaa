using Barnabas.Metadata.Rules;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Policies;

/// <summary>Turns terms as people write them, such as <c>retention.ms=1d..30d</c>, into a rule's stored text. Stateless.</summary>
internal static class RuleText
{
    /// <summary>The changes replace the terms with the same keys. The value <c>default</c> removes a term.</summary>
    public static string Merge(string stored, string changes)
    {
        var changed = TopicRule.TermsOf(changes).ToList();
        var kept = TopicRule.TermsOf(stored).ExceptBy(changed.Select(static term => term.Key), static term => term.Key);
        var added = changed.Where(static term => term.Value != "default").Select(static term => (term.Key, Value: Expand(term.Key, term.Value)));
        return string.Join(' ', kept.Concat(added).Select(static term => $"{term.Key}={term.Value}"));
    }

    private static string Expand(string key, string value)
    {
        return string.Join('|', value.Split('|').Select(range => string.Join("..", range.Split("..").Select(ExpandOne))));

        string ExpandOne(string end) => end == "forever" && key.Contains("retention.", StringComparison.Ordinal) ? "-1" : Units.Expand(key, end);
    }
}
