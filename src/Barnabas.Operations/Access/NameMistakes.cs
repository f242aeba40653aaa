using System.Text.RegularExpressions;
using Barnabas.Network.Security;

namespace Barnabas.Operations.Access;

/// <summary>Recognizes names of users and resources that brokers accept, but that were evidently meant otherwise. Stateless.</summary>
internal static partial class NameMistakes
{
    /// <summary>What is wrong with a name that is given without its type, or null.</summary>
    public static string? Find(string name) => TypeInFront().Match(name) is { Success: true } type
        ? $"The name '{name}' has a type in front, which would become a part of the name. Leave out {type.Value.TrimEnd(':')} and the colon."
        : FindInText(name);

    /// <summary>What is wrong with the name in a text such as <c>User:alice</c>, or null.</summary>
    public static string? FindInPrincipal(string principal) => principal.StartsWith("User:User:", StringComparison.OrdinalIgnoreCase)
        ? $"{principal} has its type twice. Leave out one User and its colon."
        : FindInText(principal.Split(':', 2)[^1]);

    private static string? FindInText(string name)
    {
        if (name == "")
        {
            return "The name is empty.";
        }

        string shown = TypedSettings.Visible(name);
        if (shown != name || name is [' ', ..] or [.., ' '])
        {
            return $"The name '{shown}' has an invisible character, or a space at one end. Type it again.";
        }

        if (Lookalike().Match(name) is { Success: true } letter)
        {
            return $"The name '{name}' has U+{(int)letter.Value[0]:X4}, so it only looks like the name that a keyboard gives. Type it again.";
        }

        if (Placeholder().IsMatch(name))
        {
            return $"The name '{name}' looks like a placeholder that nothing has replaced.";
        }

        if (name.AsSpan()[..1].ContainsAny("\"'“„‘`"))
        {
            return $"The name {name} has quotes, which would become a part of the name.";
        }

        if (Separator().IsMatch(name) && !SubjectStart().IsMatch(name))
        {
            return $"'{name}' would be one name, but looks like a list. Name each by itself.";
        }

        return null;
    }

    /// <summary>How other tools spell a principal or a resource.</summary>
    [GeneratedRegex("^(User|USER|user|Group|Topic|TransactionalId):")]
    private static partial Regex TypeInFront();

    /// <summary>An accent that is apart from its letter, as in macOS's file names, or a full-width letter, digit or comma.</summary>
    [GeneratedRegex(@"[\u0300-\u036F\uFF0C\uFF10-\uFF19\uFF21-\uFF3A\uFF41-\uFF5A]")]
    private static partial Regex Lookalike();

    /// <summary>What shells, pipelines and the templates of Go and Jinja leave behind.</summary>
    [GeneratedRegex(@"<[^<>]*>|\{\{|\$[{(]|%![a-z]\(|^\$[A-Za-z_][A-Za-z0-9_]*$|^%[A-Za-z0-9_]+%$|^(map)?\[.*\]$")]
    private static partial Regex Placeholder();

    [GeneratedRegex("[,;]| - ")]
    private static partial Regex Separator();

    /// <summary>A certificate's subject has commas.</summary>
    [GeneratedRegex("^/?[A-Za-z0-9.]+ ?=")]
    private static partial Regex SubjectStart();
}
