using System.Text.RegularExpressions;
using Barnabas.Protocol.Java;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Configs;

/// <summary>The values that an alteration sets and deletes, as given by its flags. Immutable.</summary>
internal sealed partial record ConfigChange(IReadOnlyDictionary<string, string> Added, IReadOnlyList<string> Deleted)
{
    /// <exception cref="UsageException">There is nothing to change, or a value is not <c>key=value</c>.</exception>
    public static ConfigChange Of(Invocation run, ConfigsTool flags)
    {
        if (run.Has(flags.Add) && run.Has(flags.AddFile))
        {
            throw new UsageException("Only one of --add-config and --add-config-file can be used.");
        }

        if (!run.Has(flags.Add) && !run.Has(flags.AddFile) && !run.Has(flags.Delete))
        {
            throw new UsageException("At least one of --add-config, --add-config-file and --delete-config is needed with --alter.");
        }

        Dictionary<string, string> added = run.Get(flags.AddFile) is { } file ? PropertiesText.Load(flags.AddFile.Name, file, static _ => true) : [];
        foreach (string text in run.All(flags.Add))
        {
            foreach (var (key, value) in Parse(text))
            {
                added[key] = value;
            }
        }

        if (added.Keys.FirstOrDefault(static key => !Key().IsMatch(key)) is { } wrong)
        {
            throw new UsageException($"'{wrong}' is not the name of a configuration: it may contain only letters, digits, '.', '_', '-' and '$'.");
        }

        return new ConfigChange(added, [.. run.All(flags.Delete).SelectMany(static keys => keys.Split(',')).Select(static key => key.Trim()).Where(static key => key.Length > 0)]);
    }

    /// <summary>Refuses to delete keys that are not set.</summary>
    /// <exception cref="ToolException">A key is not set.</exception>
    public void RequireDeletable(IEnumerable<string> present)
    {
        string[] unknown = [.. Deleted.Except(present)];
        if (unknown.Length > 0)
        {
            throw new ToolException($"Invalid config(s): {string.Join(',', unknown)}");
        }
    }

    /// <summary>Parses <c>k1=v1,k2=[v1,v2]</c>. Everything inside the outer brackets belongs to the value, also further brackets.</summary>
    internal static IEnumerable<(string Key, string Value)> Parse(string text)
    {
        var pairs = Pair().Matches(text);
        if (pairs.Count == 0 || pairs.Sum(static pair => pair.Length) < text.Length)
        {
            // The text is not repeated, because it may hold a password.
            throw new UsageException($"Part {pairs.Count + 1} of --add-config is not key=value; put a value with a comma or an equals sign in brackets: k1=v1,k2=[v1,v2].");
        }

        return pairs.Select(static pair => (pair.Groups["key"].Value.Trim(), JavaText.Trim(pair.Groups["value"].Value)));
    }

    /// <summary>A value ends at its matching bracket. If its brackets do not match, as in a password, it ends at the one before the next key.</summary>
    [GeneratedRegex(
        """
        \G (?<key>[^=,]*) =
        (?: \s* \[ (?: (?<value> (?>[^\[\]] | (?<open>\[) | (?<-open>\]))* ) (?(open)(?!)) | (?<value>.*?) ) \] \s* (?= ,\s*[\w.$-]+\s*= | ,?\z )
          | (?!\s*\[) (?<value>[^=,]*) )
        (?: , | \z )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Pair();

    [GeneratedRegex("^[$a-zA-Z0-9._-]*$")]
    private static partial Regex Key();
}
