using System.CommandLine;
using System.CommandLine.Parsing;

namespace Barnabas.Tools.CommandLine;

/// <summary>Explains in one sentence what is wrong with a command line and what was probably meant. Stateless.</summary>
internal static class ParseFailure
{
    /// <summary>Flags that Kafka's tools no longer have but old scripts still use, with their replacements.</summary>
    private static readonly Dictionary<string, string> Former = new(StringComparer.Ordinal)
    {
        ["--zookeeper"] = "--bootstrap-server",
        ["--broker-list"] = "--bootstrap-server",
        ["--whitelist"] = "--include",
    };

    public static string Sentence(ParseResult parsed)
    {
        if (parsed.UnmatchedTokens is [var unknown, ..])
        {
            string[] known = [.. NamesAt(parsed.CommandResult)];
            string given = unknown.Split('=')[0];
            if (Former.TryGetValue(given, out string? replacement) && known.Contains(replacement))
            {
                return $"There is no flag '{given}' any more: use {replacement}.";
            }

            string? meant = known.OrderBy(name => Distance(given, name)).FirstOrDefault(name => Distance(given, name) <= Math.Max(2, name.Length / 4));
            string what = unknown.StartsWith('-') ? "flag" : parsed.CommandResult.Command.Subcommands.Count > 0 ? "command" : "argument";
            return $"There is no {what} '{given}'{(meant is null ? "." : $": did you mean {meant}?")}";
        }

        return parsed.CommandResult.Command is RootCommand && parsed.Tokens.Count == 0
            ? "Specify a command, such as topics, console-consumer or top."
            : parsed.Errors[0].Message;
    }

    private static IEnumerable<string> NamesAt(CommandResult result)
    {
        for (SymbolResult? at = result; at is CommandResult { Command: var command }; at = at.Parent)
        {
            foreach (var option in command.Options.Where(option => option.Recursive || at == result))
            {
                yield return option.Name;
            }

            foreach (var subcommand in command.Subcommands.Where(_ => at == result))
            {
                yield return subcommand.Name;
            }
        }
    }

    /// <summary>The number of insertions, deletions and replacements between two strings.</summary>
    private static int Distance(string one, string other)
    {
        int[] row = [.. Enumerable.Range(0, other.Length + 1)];
        for (int i = 1; i <= one.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= other.Length; j++)
            {
                int above = row[j];
                row[j] = Math.Min(Math.Min(row[j], row[j - 1]) + 1, diagonal + (one[i - 1] == other[j - 1] ? 0 : 1));
                diagonal = above;
            }
        }

        return row[^1];
    }
}
