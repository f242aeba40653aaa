using System.CommandLine;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads <c>--flag=</c> as a flag with an empty value, as Kafka's tools do. The parser would take the next argument instead. Stateless.</summary>
internal static class EmptyValues
{
    public static IReadOnlyList<string> Separate(Command root, IReadOnlyList<string> arguments) => arguments.Any(static argument => argument is ['-', .., '='])
        ? [.. arguments.SelectMany(argument => argument is ['-', .., '='] && NeedsValue(root, argument[..^1]) ? [argument[..^1], ""] : new[] { argument })]
        : arguments;

    private static bool NeedsValue(Command command, string flag) =>
        command.Options.Any(option => option.Name == flag && option.Arity.MinimumNumberOfValues > 0)
        || command.Subcommands.Any(inner => NeedsValue(inner, flag));
}
