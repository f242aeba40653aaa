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
        var words = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(static word => word.Tokens);
        var flags = words.Select(static word => word.Value).Where(static word => word is ['-', '-', ..]);
        if (flags.Concat(parsed.UnmatchedTokens).FirstOrDefault() is { } unknown)
        {
            string[] known = [.. NamesAt(parsed.CommandResult)];
            string given = unknown.Split('=')[0];
            if (Former.TryGetValue(given, out string? replacement) && known.Contains(replacement))
            {
                return $"There is no flag '{given}' any more: use {replacement}.";
            }

            string? meant = Suggestion.Nearest(given, known).FirstOrDefault();
            string what = unknown.StartsWith('-') ? "flag" : parsed.CommandResult.Command.Subcommands.Count > 0 ? "command" : "argument";
            return $"There is no {what} '{given}'{(meant is null ? "." : $": did you mean {meant}?")}";
        }

        if (parsed.Errors[0].SymbolResult is ArgumentResult { Tokens: [], Parent: CommandResult } missing)
        {
            return $"Name the {missing.Argument.Name} after {parsed.CommandResult.Command.Name}.";
        }

        return parsed.CommandResult.Command is RootCommand && parsed.Tokens.Count == 0
            ? "Specify a command, such as topics, produce or consume."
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
}
