using System.Text.RegularExpressions;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Authentication.Kerberos;

/// <summary>
/// Maps a Kerberos principal, <c>name[/host]@REALM</c>, to a user by the first rule that applies. A rule is <c>DEFAULT</c> or
/// <c>RULE:[parts:format](filter)s/pattern/replacement/g/L</c>, where everything after the brackets is optional. Patterns, replacements and case are Java's.
/// Immutable.
/// </summary>
/// <param name="rules">The items of <see cref="SaslConfigs.SaslKerberosPrincipalToLocalRules"/>.</param>
/// <param name="defaultRealm">The only realm to which <c>DEFAULT</c> applies.</param>
internal sealed partial class KerberosNames(IEnumerable<string> rules, string defaultRealm)
{
    /// <summary>Each takes the realm followed by the parts of the name, and returns null if it does not apply.</summary>
    private readonly Func<string[], string?>[] _rules =
        [.. rules.Select(rule => rule == "DEFAULT" ? parts => parts[0] == defaultRealm ? parts[1] : null : Parse(rule))];

    /// <summary>Returns null if no rule applies, or if the result is not a simple name.</summary>
    /// <exception cref="JavaMatchException">A rule could not be evaluated.</exception>
    public string? UserOf(string principal)
    {
        if (principal.Split('@') is not [var name, var realm] || realm.Contains('/') || name.Split('/') is not { Length: <= 2 } parts)
        {
            return null;
        }

        string? user = _rules.Select(rule => rule([realm, .. parts])).FirstOrDefault(static result => result is not null);
        return user is { Length: > 0 } && !user.AsSpan().ContainsAny('/', '@') ? user : null;
    }

    private static Func<string[], string?> Parse(string text)
    {
        try
        {
            return Rule().Match(text) is { Success: true } rule
                ? Compile(rule.Groups)
                : throw new FormatException("write DEFAULT, or a rule such as RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*//L");
        }
        catch (FormatException e)
        {
            throw new SettingException(
                $"{SaslConfigs.SaslKerberosPrincipalToLocalRules} has the rule '{text}', which must be rewritten: {e.Message}.");
        }
    }

    private static Func<string[], string?> Compile(GroupCollection rule)
    {
        int count = Number(rule["count"]);
        string format = rule["format"].Value;
        if (Part().Matches(format).FirstOrDefault(part => Number(part.Groups[1]) > count) is { } missing)
        {
            throw new FormatException($"it has {missing.Value}, but applies to names of {count} parts");
        }

        JavaPattern? filter = rule["filter"].Success ? new(rule["filter"].Value) : null;
        JavaPattern? pattern = rule["pattern"].Success ? new(rule["pattern"].Value) : null;
        JavaReplacement? replacement = pattern is null ? null : new(rule["replacement"].Value, pattern);
        var (all, casing) = (rule["all"].Success, rule["case"].Value);
        return parts =>
        {
            string? name = parts.Length - 1 == count ? Part().Replace(format, part => parts[Number(part.Groups[1])]) : null;
            if (name is null || filter?.Matches(name) == false)
            {
                return null;
            }

            name = pattern?.Replace(name, replacement!, all) ?? name;
            return casing == "L" ? JavaCase.ToLower(name) : casing == "U" ? JavaCase.ToUpper(name) : name;
        };
    }

    private static int Number(Group digits) =>
        JavaText.TryParse(digits.Value, out int number) ? number : throw new FormatException("it has a '[' or '$' without a valid number");

    [GeneratedRegex(
        @"\ARULE:\[(?<count>[0-9]*):(?<format>[^\]]*)\](?:\((?<filter>[^)]*)\))?(?:s/(?<pattern>[^/]*)/(?<replacement>[^/]*)/(?<all>g)?)?/?(?<case>[LU])?\z")]
    private static partial Regex Rule();

    [GeneratedRegex(@"\$([0-9]*)")]
    private static partial Regex Part();
}
