using System.Text.RegularExpressions;
using Barnabas.Network.Security;

namespace Barnabas.Network.Tls;

/// <summary>
/// <c>ssl.principal.mapping.rules</c>: turns the subject of a certificate into a user name. The first rule that matches the whole subject applies. Immutable.
/// </summary>
internal sealed partial class PrincipalRules
{
    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(1);

    private readonly List<Func<string, string?>> _rules = [];

    /// <param name="key">The key that holds the rules, for messages.</param>
    /// <param name="text"><c>RULE:pattern/replacement/</c> with an optional L or U, or <c>DEFAULT</c>; several are separated by commas.</param>
    /// <exception cref="SettingException">A rule is malformed.</exception>
    public PrincipalRules(string key, string text)
    {
        Key = key;
        for (string rest = text.Trim(); rest.Length > 0;)
        {
            Match rule = FirstRule().Match(rest);
            if (!rule.Success)
            {
                throw new SettingException($"{key} cannot be read from '{rest}' on: write RULE:pattern/replacement/ with an optional L or U, or DEFAULT, and commas between rules.");
            }

            _rules.Add(rule.Groups["pattern"].Success ? Rule(rule.Groups["pattern"].Value, rule.Groups["replacement"].Value, rule.Groups["case"].Value) : static subject => subject);
            rest = rest[rule.Length..];
        }
    }

    public string Key { get; }

    /// <summary>Returns the user name; null if no rule matches.</summary>
    public string? Apply(string subject) => _rules.Select(rule => rule(subject)).FirstOrDefault(static name => name is not null);

    private Func<string, string?> Rule(string pattern, string replacement, string letterCase)
    {
        try
        {
            var part = new Regex(pattern, RegexOptions.CultureInvariant, MatchLimit);
            var whole = new Regex($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, MatchLimit);
            return subject => whole.IsMatch(subject) ? InCase(part.Replace(subject, match => Expand(replacement, match))) : null;
        }
        catch (ArgumentException e)
        {
            throw new SettingException($"{Key} has a pattern that must be corrected: {e.Message}");
        }

        string InCase(string name) => letterCase switch { "L" => name.ToLowerInvariant(), "U" => name.ToUpperInvariant(), _ => name };
    }

    /// <summary>Reads a replacement as Java does: a backslash escapes, and a group's number has as many digits as still name a group.</summary>
    private static string Expand(string replacement, Match match) => Reference().Replace(replacement, reference =>
    {
        string text = reference.Value;
        for (int end = text.Length; text[0] == '$' && end > 1; end--)
        {
            if (match.Groups.ContainsKey(text[1..end].Trim('{', '}')))
            {
                return match.Groups[text[1..end].Trim('{', '}')].Value + text[end..];
            }
        }

        return text[0] == '\\' ? text[1..] : text;
    });

    [GeneratedRegex(@"\A(?:DEFAULT\s*|RULE:(?<pattern>(?:\\.|[^\\/])*)/(?<replacement>(?:\\.|[^\\/])*)/(?<case>[LU]?)[^,]*)(?:,[,\s]*|\z)")]
    private static partial Regex FirstRule();

    [GeneratedRegex(@"\\.|\$[0-9]{1,4}|\$\{\w+\}")]
    private static partial Regex Reference();
}
