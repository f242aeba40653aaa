using Barnabas.Metadata;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Reads the names in one entry of a file, such as an ACL, and refuses those that were evidently meant otherwise. Immutable.</summary>
/// <param name="entry">With <c>force: true</c>, its odd names are meant.</param>
internal sealed class WrittenNames(YamlValue entry)
{
    private readonly bool _isForced = entry.Has("force");

    /// <summary>The name of a topic, a team or an owner.</summary>
    public static string Identifier(YamlValue node) => TopicName.Fault(Whole(node)) is null
        ? node.Text
        : throw node.Error($"'{node.Text}' is no valid name: use up to 249 letters, digits, '.', '_' and '-'.");

    /// <summary>The name of a user or a resource.</summary>
    public string Read(YamlValue node) => Read(node, NameMistakes.Find);

    /// <summary>The name under a key of an ACL; null if there is none.</summary>
    public string? OfAcl(string key) => entry[key] is { } node ? Read(node) : null;

    /// <summary>The name with its type under a key of an ACL; null if there is none.</summary>
    public string? Principal(string key) => entry[key] is { } node ? Read(node, NameMistakes.FindInPrincipal) : null;

    /// <summary>The name under a key of a quota; null if there is none.</summary>
    public string? OfQuota(string key) => entry[key]?.Text == QuotaPlan.Default ? QuotaPlan.Default : OfAcl(key);

    /// <summary>The node's text, unless YAML may have joined two names or split one.</summary>
    private static string Whole(YamlValue node)
    {
        string name = node.Text;
        if (node.Form == TextForm.Joined)
        {
            throw node.Error($"The name continues on the next line, so it would be '{name}'. Check the indentation of that line.");
        }

        if (node.Form == TextForm.BetweenCommas && name.Contains('=', StringComparison.Ordinal))
        {
            throw node.Error($"In brackets, a comma ends a name, so one name would be '{name}'. Put a certificate's subject in quotes.");
        }

        return name;
    }

    private string Read(YamlValue node, Func<string, string?> findMistake)
    {
        string name = Whole(node);
        if (!_isForced && findMistake(name) is { } mistake)
        {
            throw node.Error($"{mistake} If the name is correct, add force: true to its entry.");
        }

        // A subject has spaces, and Helm prints it without quotes.
        if (node.Form != TextForm.Quoted && name.Contains(' ', StringComparison.Ordinal) && !name.Contains('=', StringComparison.Ordinal))
        {
            throw node.Error($"'{name}' would be one name with a space. Name each by itself, or put the name in quotes.");
        }

        return name;
    }
}
