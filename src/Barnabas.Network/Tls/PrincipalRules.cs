using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Network.Tls;

/// <summary>
/// <c>ssl.principal.mapping.rules</c>: turns the subject of a certificate into a user name. The first rule that matches the whole subject applies. Patterns,
/// replacements and case are Java's. Immutable.
/// </summary>
internal sealed partial class PrincipalRules
{
    private readonly List<Func<string, string?>> _rules = [];

    /// <param name="key">The key that holds the rules, for messages.</param>
    /// <param name="text"><c>RULE:pattern/replacement/</c> with an optional L or U, or <c>DEFAULT</c>; several are separated by commas.</param>
    /// <exception cref="SettingException">A rule is malformed, or cannot be evaluated exactly as in Java.</exception>
    public PrincipalRules(string key, string text)
    {
        Key = key;
        text = JavaText.Trim(text);
        for (int start = 0; start < text.Length;)
        {
            Match rule = NextRule().Match(text, start);
            if (!rule.Success)
            {
                throw new SettingException(
                    $"{key} cannot be read from '{text[start..]}' on: write RULE:pattern/replacement/ with an optional L or U, or DEFAULT, and commas between rules.");
            }

            if (rule.Groups["rule"].Success)
            {
                _rules.Add(rule.Groups["pattern"].Success ? Compile(rule.Groups) : static subject => subject);
            }

            start += rule.Length;
        }
    }

    public string Key { get; }

    /// <summary>Returns the user name; null if the subject gets none.</summary>
    public string? Apply(string subject) => Apply(subject, out _);

    /// <summary>Returns the user name; null if the subject gets none.</summary>
    /// <param name="subject">As <see cref="DistinguishedName"/> formats it.</param>
    /// <param name="failure">
    /// Why a rule could not be evaluated. Later rules are not tried then, because they might map to a different user than Apache Kafka does.
    /// </param>
    public string? Apply(string subject, out string? failure)
    {
        try
        {
            failure = null;
            return _rules.Select(rule => rule(subject)).FirstOrDefault(static name => name is not null);
        }
        catch (JavaMatchException e)
        {
            failure = e.Message;
            return null;
        }
    }

    private Func<string, string?> Compile(GroupCollection rule)
    {
        try
        {
            JavaPattern pattern = new(rule["pattern"].Value);
            JavaReplacement replacement = new(EscapeMissingGroups(rule["replacement"].Value, pattern.Groups.Count), pattern);
            Func<string, string> inCase = rule["case"].Value switch { "L" => JavaCase.ToLower, "U" => JavaCase.ToUpper, _ => static name => name };
            return subject => pattern.Matches(subject) ? inCase(pattern.Replace(subject, replacement, all: true)) : null;
        }
        catch (FormatException e)
        {
            throw new SettingException($"{Key} has the rule '{rule["rule"].Value}', which must be rewritten: {e.Message}.");
        }
    }

    /// <summary>
    /// In a pattern with groups, Kafka takes <c>$4</c> literally if there is no such group. It inserts each backslash at the offset in the original text, so a
    /// second one lands too early. The names must be the same, so this does too.
    /// </summary>
    private static string EscapeMissingGroups(string replacement, int groups)
    {
        StringBuilder escaped = new(replacement);
        for (int i = 0; groups > 0 && i < replacement.Length - 1; i++)
        {
            if (replacement[i] == '$' && char.IsAsciiDigit(replacement[i + 1]) && replacement[i + 1] - '0' > groups)
            {
                escaped.Insert(i, '\\');
            }
        }

        return escaped.ToString();
    }

    [GeneratedRegex(
        """
        \G[\x20\t-\r]*
        (?<rule> DEFAULT | RULE: (?<pattern>(?>\\[^\n\r\u0085\u2028\u2029]|[^\\/])*) / (?<replacement>(?>\\[^\n\r\u0085\u2028\u2029]|[^\\/])*) / (?<case>[LU]?) )?
        (?(rule)[\x20\t-\r]*) (?:,|\z)
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex NextRule();
}
