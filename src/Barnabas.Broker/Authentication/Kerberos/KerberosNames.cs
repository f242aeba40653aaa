using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Authentication.Kerberos;

/// <summary>
/// Maps a Kerberos principal, <c>name[/host]@REALM</c>, to a user by the first rule that applies. A rule is <c>DEFAULT</c> or
/// <c>RULE:[parts:format](filter)s/pattern/replacement/g/L</c>, where everything after the brackets is optional. Immutable.
/// </summary>
/// <param name="rules">The items of <see cref="RulesKey"/>.</param>
/// <param name="ownRealm">The only realm to which <c>DEFAULT</c> applies.</param>
internal sealed partial class KerberosNames(IEnumerable<string> rules, string ownRealm)
{
    public const string RulesKey = "sasl.kerberos.principal.to.local.rules";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Each takes the realm followed by the parts of the name, and returns null if it does not apply.</summary>
    private readonly Func<string[], string?>[] _rules = [.. rules.Select(rule => rule == "DEFAULT" ? parts => parts[0] == ownRealm ? parts[1] : null : Parse(rule))];

    /// <summary>Returns null if no rule applies, or if the result is not a simple name.</summary>
    public string? UserOf(string principal)
    {
        if (principal.Split('@') is not [var name, var realm] || name.Split('/') is not { Length: <= 2 } parts)
        {
            return null;
        }

        string? user = _rules.Select(rule => rule([realm, .. parts])).FirstOrDefault(static result => result is not null);
        return user is { Length: > 0 } && !user.AsSpan().ContainsAny('/', '@') ? user : null;
    }

    private static Func<string[], string?> Parse(string text)
    {
        GroupCollection rule = Rule().Match(text) is { Success: true } match ? match.Groups : throw Malformed(text);
        int count = Number(rule["count"]);
        string format = rule["format"].Value;
        if (Part().Matches(format).Any(part => Number(part.Groups[1]) > count))
        {
            throw Malformed(text);
        }

        Regex? filter = rule["filter"].Success ? Compile($@"\A(?:{rule["filter"].Value})\z", text) : null;
        Regex? pattern = rule["pattern"].Success ? Compile(rule["pattern"].Value, text) : null;
        var (replacement, times, casing) = (rule["replacement"].Value, rule["all"].Success ? -1 : 1, rule["case"].Value);
        return parts =>
        {
            string? name = parts.Length == count + 1 ? Part().Replace(format, part => parts[Number(part.Groups[1])]) : null;
            if (name is null || filter?.IsMatch(name) == false)
            {
                return null;
            }

            name = pattern?.Replace(name, replacement, times) ?? name;
            return casing == "L" ? name.ToLowerInvariant() : casing == "U" ? name.ToUpperInvariant() : name;
        };
    }

    private static Regex Compile(string pattern, string rule)
    {
        try
        {
            return new(pattern, RegexOptions.None, Patience);
        }
        catch (ArgumentException)
        {
            throw Malformed(rule);
        }
    }

    private static int Number(Group digit) => int.Parse(digit.ValueSpan, CultureInfo.InvariantCulture);

    private static SettingException Malformed(string rule) =>
        new($"{RulesKey} has the malformed rule '{rule}': write DEFAULT, or a rule such as RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*//L.");

    [GeneratedRegex(@"^RULE:\[(?<count>[0-9]):(?<format>[^\]]*)\](?:\((?<filter>[^)]*)\))?(?:s/(?<pattern>[^/]*)/(?<replacement>[^/]*)/(?<all>g)?)?/?(?<case>[LU])?$")]
    private static partial Regex Rule();

    [GeneratedRegex(@"\$([0-9])")]
    private static partial Regex Part();
}
