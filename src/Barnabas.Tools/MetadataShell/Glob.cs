using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Tools.MetadataShell;

/// <summary>Resolves paths whose components may contain <c>*</c>, <c>?</c> and <c>{one,other}</c>. Stateless.</summary>
internal static class Glob
{
    /// <summary>The nodes that an absolute path matches, in the order of their names, each with the names that lead to it.</summary>
    public static IEnumerable<(string[] Path, ShellNode Node)> Find(ShellNode root, string path)
    {
        IEnumerable<(string[] Path, ShellNode Node)> found = [([], root)];
        foreach (string component in ComponentsOf(path))
        {
            Regex? pattern = PatternOf(component);
            found =
            [
                .. from parent in found
                   from child in Match(parent.Node, component, pattern)
                   select ((string[])[.. parent.Path, child.Key], child.Value),
            ];
        }

        return found;
    }

    private static IEnumerable<KeyValuePair<string, ShellNode>> Match(ShellNode directory, string component, Regex? pattern) =>
        pattern is not null ? directory.Children.Where(child => pattern.IsMatch(child.Key))
        : directory.Child(component) is { } node ? [new(component, node)]
        : [];

    private static List<string> ComponentsOf(string path)
    {
        List<string> components = [];
        foreach (string component in path.Split('/').Where(static component => component is not ("" or ".")))
        {
            if (component != "..")
            {
                components.Add(component);
            }
            else if (components.Count > 0)
            {
                components.RemoveAt(components.Count - 1);
            }
        }

        return components;
    }

    /// <summary>Null if the component is a plain name. As in Apache Kafka, so is one with nested or unclosed braces.</summary>
    private static Regex? PatternOf(string component)
    {
        StringBuilder pattern = new();
        bool hasWildcard = false;
        bool inBraces = false;
        for (int i = 0; i < component.Length; i++)
        {
            string? special = component[i] switch
            {
                '*' => ".*",
                '?' => ".",
                '{' => "(?:",
                ',' when inBraces => "|",
                '}' when inBraces => ")",
                _ => null,
            };
            if (special is null)
            {
                i += component[i] == '\\' && i + 1 < component.Length ? 1 : 0;
            }
            else if (component[i] == '{' && inBraces)
            {
                return null;
            }
            else
            {
                hasWildcard = true;
                inBraces ^= component[i] is '{' or '}';
            }

            pattern.Append(special ?? Regex.Escape(component[i].ToString()));
        }

        return hasWildcard && !inBraces ? Compile($@"\A{pattern}\z") : null;
    }

    /// <summary>Backtracking would take exponential time for patterns such as <c>*a*a*a*a*b</c>.</summary>
    private static Regex? Compile(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.NonBacktracking);
        }
        catch (NotSupportedException)
        {
            // Thousands of characters are too many for this engine, so the component is a plain name.
            return null;
        }
    }
}
