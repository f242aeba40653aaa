using System.Text.RegularExpressions;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata;
using Barnabas.Protocol.Java;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Topics;

/// <summary>Finds the topics for a flag that contains names and regular expressions, separated by commas as in Kafka's tools. Stateless.</summary>
internal static class TopicSelection
{
    /// <summary>The limit counts elapsed time. A mirror matches names for months, and must survive a pause of its machine.</summary>
    private const int MatchTimeoutSeconds = 60;

    private static readonly string[] Internal = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

    /// <summary>Returns the names in order.</summary>
    public static async Task<string[]> FindAsync(IAdminClient admin, string? expression, bool excludeInternal, CancellationToken cancellation)
    {
        var all = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = !excludeInternal }, cancellation).ConfigureAwait(false);
        var wanted = expression is null ? null : Expression("--topic", expression);
        return
        [
            .. all.Select(static topic => topic.Name)
                .Where(name => (wanted is null || wanted.IsMatch(name)) && !(excludeInternal && Internal.Contains(name)))
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>The regular expression, in Java's syntax, that must match the whole name. Commas separate alternatives.</summary>
    /// <exception cref="UsageException">The text is not a valid regular expression.</exception>
    public static Regex Expression(string flag, string text)
    {
        string pattern = Bare(text).Replace(',', '|');
        try
        {
            return new JavaPattern(pattern, MatchTimeoutSeconds).Whole;
        }
        catch (FormatException e)
        {
            throw new UsageException($"{flag} is '{text}', which is not a regular expression that can be used: {e.Message}.");
        }
    }

    /// <summary>
    /// For commands that change topics. Escapes the dots of each legal name in the list, so that orders.eu does not also
    /// mean orders-eu. Any other item stays a pattern.
    /// </summary>
    public static string WithLiteralNames(string text) =>
        string.Join(',', ItemsOf(text).Select(static item => item.IsName ? Regex.Escape(item.Text) : item.Text));

    /// <summary>The items of the list that are names, and not patterns.</summary>
    public static IEnumerable<string> NamesIn(string text) => ItemsOf(text).Where(static item => item.IsName).Select(static item => item.Text);

    private static IEnumerable<(string Text, bool IsName)> ItemsOf(string text)
    {
        int depth = 0;
        foreach (string item in Bare(text).Split(',', '|'))
        {
            // An alternative in brackets is a part of a pattern.
            yield return (item, depth == 0 && TopicName.Fault(item) is null);
            depth += item.AsSpan().CountAny('(', '[') - item.AsSpan().CountAny(')', ']');
        }
    }

    private static string Bare(string text) => text.Trim().Replace(" ", "", StringComparison.Ordinal).Trim('"', '\'');
}
