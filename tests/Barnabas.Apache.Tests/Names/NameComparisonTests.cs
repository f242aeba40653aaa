using System.Text;
using Barnabas.Apache.Tests.Groups;
using Barnabas.Broker.Authentication.Kerberos;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Java;
using Barnabas.Protocol.Tests.Java;

namespace Barnabas.Apache.Tests.Names;

/// <summary>
/// Patterns, mapping rules and subjects, evaluated by Java with Apache Kafka's classes and by us. We may refuse, but must never give another result.
/// </summary>
public sealed class NameComparisonTests
{
    private const string NoName = "!";

    private static readonly string[] Replacements = ["$0", "$1", "$1", "$2", "$12", "$01", "${n}", "x", "ß", "Σ", "@", @"\$", @"\\", @"\/", "$", ","];

    [Fact]
    public async Task Names_are_those_that_Java_gives()
    {
        await using ApacheProgram java = await ApacheProgram.StartAsync("ApacheNames.java", "Names");
        await CheckTableAsync(java);
        await ComparePatternsAsync(java, Tier.Choose(2000, 2000, 50_000));
        await CompareRulesAsync(java, Tier.Choose(1000, 1000, 20_000));
        await CompareCasesAsync(java);
        await CompareSubjectsAsync(java);
    }

    private static async Task CheckTableAsync(ApacheProgram java)
    {
        foreach (var (pattern, replacement, text, matches, replaced) in
            ((IEnumerable<TheoryDataRow<string, string, string, bool, string>>)PatternCases.All).Select(row => row.Data))
        {
            string theirs = Assert.Single(await AskAsync(java, "pattern", pattern, replacement, [text]));
            Assert.True(theirs.StartsWith(matches ? "true " : "false ", StringComparison.Ordinal) && theirs.EndsWith($" {replaced}", StringComparison.Ordinal), $"{pattern}: {theirs}");
        }
    }

    private static Task ComparePatternsAsync(ApacheProgram java, int rounds)
    {
        Random random = new(17);
        RandomPatterns patterns = new(random);
        return CompareAsync(java, "pattern", rounds, () => (patterns.Pattern(), $"<${random.Next(patterns.GroupCount + 1)}>"), patterns.Text, (source, replacement) =>
        {
            JavaPattern pattern = new(source);
            JavaReplacement parsed = new(replacement, pattern);
            return text => $"{(pattern.Matches(text) ? "true" : "false")} {pattern.Replace(text, parsed, all: false)} {pattern.Replace(text, parsed, all: true)}";
        });
    }

    private static async Task CompareRulesAsync(ApacheProgram java, int rounds)
    {
        RandomPatterns random = new(new(18));
        await CompareAsync(java, "tls", rounds, () => (random.Several(1, 2, TlsRule), ""), random.Text, (text, _) =>
        {
            PrincipalRules rules = new("key", text);
            return subject => rules.Apply(subject, out string? failure) ?? (failure is null ? NoName : throw new JavaMatchException(failure));
        });
        await CompareAsync(java, "kerberos", rounds, () => (KerberosRule() + random.Pick("", ",DEFAULT"), "HOME"), Principal, (text, realm) =>
        {
            KerberosNames names = new(text.Split(','), realm);
            return principal => names.UserOf(principal) ?? NoName;
        });

        string Pattern() => random.Pick(random.Pattern(), "(.*)", "(?<n>a+)(.*)", "a", "[ab]");
        string Replacement() => random.Several(0, 2, () => random.Pick(Replacements));
        string Case() => random.Pick("", "", "", "L", "U", "L", "U", "l");
        string TlsRule() =>
            random.Pick("DEFAULT", "", $"RULE:{Pattern()}/{Replacement()}/{Case()}", $"RULE:{Pattern()}/{Replacement()}/") + random.Pick(",", " , ", ",\n", "");
        string Principal() => $"c{random.Text()}{random.Pick("", "", "/host")}@{random.Pick("HOME", "OTHER")}";

        // The prefix keeps the name from becoming empty, which only Apache Kafka accepts.
        string KerberosRule() => $"RULE:[{random.Pick("1", "1", "2", "01")}:{random.Pick("$1", "$1", "$1@$0", "$2-$1", "$01", "$")}]{random.Pick("", "(c.*)", @"(\w+)", "(.*@HOME)")}"
            + random.Pick("", $"s/{Pattern()}/z{Replacement()}/{random.Pick("", "g")}") + random.Pick("", "/") + Case();
    }

    /// <summary>These blocks have not changed since the Unicode version of Java 17.</summary>
    private static async Task CompareCasesAsync(ApacheProgram java)
    {
        int[] codes = [.. Enumerable.Range(0, 0x180), .. Enumerable.Range(0x370, 0x220), .. Enumerable.Range(0x1E00, 0x390), .. Enumerable.Range(0xFB00, 0x18), 0x10400, 0x10428];
        string[] words = [.. codes.Select(char.ConvertFromUtf32), "ΟΔΟΣ", "ΟΔΟΣ Α", "ΟΔΟΣ.Α", "ΟΔΟΣ-1", "ΟΔΟΣ1Α", "CN=Σ", "CN=ΑΣ,O=Α", "Α1Σ", "Α_Σ"];
        Assert.Equal(await AskAsync(java, "tls", "RULE:(?s)(.+)/$1/U", "", words), words.Select(JavaCase.ToUpper));
        Assert.Equal(await AskAsync(java, "tls", "RULE:(?s)(.+)/$1/L", "", words), words.Select(JavaCase.ToLower));
    }

    /// <summary>A common name of four bytes, in each of ASN.1's string types.</summary>
    private static async Task CompareSubjectsAsync(ApacheProgram java)
    {
        static string Subject(string tag, string value) => $"300f310d300b0603550403{tag}04{value}";

        // Java 17.0.15 decodes five of the types as UTF-8, which 17.0.18 has corrected. Only the corrected Java can judge those.
        bool decodesByType = await AskAsync(java, "subject", "", "", [Subject("1e", "00610062")]) is ["CN=ab"];
        string tags = decodesByType ? "0c 12 13 14 16 1a 1b 1c 1e" : "0c 12 1a 1c";
        string[] subjects = [.. from tag in tags.Split(' ') from value in "006100e4 61c3bc20 232c003d".Split(' ') select Subject(tag, value)];
        Assert.Equal(
            await AskAsync(java, "subject", "", "", subjects), subjects.Select(subject => DistinguishedName.Format(new(Convert.FromHexString(subject)))));
    }

    private static async Task CompareAsync(
        ApacheProgram java, string kind, int rounds, Func<(string, string)> nextSettings, Func<string> nextName,
            Func<string, string, Func<string, string>> compile)
    {
        int compared = 0;
        for (int round = 0; round < rounds; round++)
        {
            var (first, second) = nextSettings();
            string[] names = [.. Enumerable.Range(0, 10).Select(_ => nextName())];
            if (UnlessRefused(() => compile(first, second)) is not { } ours)
            {
                continue;
            }

            string[] theirs = await AskAsync(java, kind, first, second, names);
            Assert.True(theirs.Length > 0, $"Java refuses {first}");
            foreach (var (name, expected) in names.Zip(theirs))
            {
                if (UnlessRefused(() => ours(name)) is { } result)
                {
                    Assert.True(result == expected, $"{first} {second} on '{name}': '{expected}' in Java, '{result}' here");
                    compared++;
                }
            }
        }

        Assert.True(compared > rounds * 3, $"Only {compared} results of {kind} were compared.");
    }

    private static T? UnlessRefused<T>(Func<T> evaluate)
        where T : class
    {
        try
        {
            return evaluate();
        }
        catch (Exception e) when (e is FormatException or SettingException or JavaMatchException)
        {
            return null;
        }
    }

    private static async Task<string[]> AskAsync(ApacheProgram java, string kind, string first, string second, string[] names)
    {
        string answer = await java.AskAsync(
            string.Concat(new[] { kind, first, second }.Concat(names).Select(field => $"{Convert.ToBase64String(Encoding.UTF8.GetBytes(field))},")));
        return [.. answer.Split(',').SkipLast(1).Select(field => Encoding.UTF8.GetString(Convert.FromBase64String(field)))];
    }
}
