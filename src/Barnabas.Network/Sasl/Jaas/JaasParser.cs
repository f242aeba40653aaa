using System.Text.RegularExpressions;
using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.Jaas;

/// <summary>Reads JAAS text. An entry is <c>module flag name=value … ;</c> and a file has sections of the form <c>Name { entries };</c>. Stateless.</summary>
internal static partial class JaasParser
{
    private const string NoSemicolon = "the entry does not end with a semicolon: add one after the last option";

    /// <summary>Reads the value of <c>sasl.jaas.config</c>, which holds exactly one entry.</summary>
    /// <exception cref="SettingException">The text is malformed.</exception>
    public static JaasEntry ParseProperty(string text, string key)
    {
        JaasScanner scanner = new(text, key);
        JaasEntry entry = ReadEntry(scanner, key, static value => value);
        return scanner.IsAtEnd ? entry : throw scanner.Error("text follows the semicolon: keep one login module, with one semicolon after its last option");
    }

    /// <summary>Reads the sections of a file, and expands <c>${system.property}</c> in values.</summary>
    /// <exception cref="SettingException">The text is malformed.</exception>
    public static Dictionary<string, List<JaasEntry>> ParseFile(string text, string path, SystemProperties properties)
    {
        JaasScanner scanner = new(text, $"the JAAS file {path}", isFile: true);
        Dictionary<string, List<JaasEntry>> sections = new(StringComparer.Ordinal);
        while (!scanner.IsAtEnd)
        {
            if (scanner.TakeText() is not { } name || !scanner.Take('{'))
            {
                throw scanner.Error("a section should begin: write it as KafkaServer { ... }; or KafkaClient { ... }; and comments after //");
            }

            if (!sections.TryAdd(name, []))
            {
                throw scanner.Error($"there is a second section {name}: merge the two");
            }

            while (!scanner.Take('}'))
            {
                sections[name].Add(scanner.IsAtEnd ? throw scanner.Error($"section {name} does not end: add }};") : ReadEntry(scanner, $"section {name} of {path}", Expand));
            }

            scanner.Take(';');
        }

        return sections;

        string Expand(string value) => Reference().Replace(
            value, match => properties[match.Groups[1].Value] ?? throw scanner.Error("a value refers to a system property that is not set: add it to KAFKA_OPTS as -Dname=value"));
    }

    private static JaasEntry ReadEntry(JaasScanner scanner, string source, Func<string, string> expand)
    {
        if (scanner.TakeText() is not { } module || scanner.TakeText()?.ToLowerInvariant() is not ("required" or "requisite" or "sufficient" or "optional"))
        {
            throw scanner.Error("an entry should begin with a login module and the word required: write it as MODULE required name=\"value\" ...; with one semicolon, at the end");
        }

        Dictionary<string, string> options = new(StringComparer.Ordinal);
        while (!scanner.Take(';'))
        {
            if (scanner.Peek() is null or '}')
            {
                throw scanner.Error(NoSemicolon);
            }

            string? name = scanner.TakeOptionText();
            if (name is null || !scanner.Take('=') || scanner.TakeOptionText() is not { } value)
            {
                throw scanner.Error(name?.EndsWith("LoginModule", StringComparison.Ordinal) == true
                    ? NoSemicolon
                    : "an option is malformed: write it as name=\"value\", with the double quotes, and separate options by spaces");
            }

            options[name] = expand(value);
        }

        return new(module, options, source);
    }

    [GeneratedRegex(@"\$\{([^{}]+)\}")]
    private static partial Regex Reference();
}
