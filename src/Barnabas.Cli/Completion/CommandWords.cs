using System.CommandLine;
using System.CommandLine.Completions;

namespace Barnabas.Cli.Completion;

/// <summary>The words that can follow a command. Immutable.</summary>
/// <param name="Path">The names of the command and its parents without the root's; empty for the root.</param>
/// <param name="Commands">The names of subcommands, and the known values of an argument, each with a description.</param>
/// <param name="Flags">The flags, in the order of the help.</param>
internal sealed record CommandWords(string[] Path, (string Name, string Description)[] Commands, FlagWords[] Flags)
{
    private const string FileValue = "file";

    /// <summary>The kinds of its arguments that <see cref="NameSource"/> knows.</summary>
    public string[] Names { get; init; } = [];

    /// <summary>The words of a command and of all its subcommands.</summary>
    public static IEnumerable<CommandWords> Of(Command command) => Of(command, [], []);

    private static IEnumerable<CommandWords> Of(Command command, string[] path, IReadOnlyList<Option> above)
    {
        Option[] options = [.. command.Options.Where(static option => !option.Hidden), .. above];
        yield return new(
            path,
            [
                .. command.Subcommands.Where(static one => !one.Hidden).Select(static one => (one.Name, FirstSentence(one.Description))),
                .. command.Arguments.Where(static argument => !argument.Hidden).SelectMany(static argument => argument.GetCompletions(CompletionContext.Empty)).Select(static word => (word.Label, word.Detail ?? "")),
            ],
            [.. options.DistinctBy(static option => option.Name).Select(FlagOf)])
        {
            Names = [.. command.Arguments.Select(static argument => argument.Name).Intersect(NameSource.Kinds)],
        };
        foreach (var below in command.Subcommands.Where(static one => !one.Hidden))
        {
            foreach (var words in Of(below, [.. path, below.Name], [.. options.Where(static option => option.Recursive)]))
            {
                yield return words;
            }
        }
    }

    private static FlagWords FlagOf(Option option) => new(
        option.Name, FirstSentence(option.Description),
        option.Arity.MaximumNumberOfValues == 0 ? FlagValue.None : option.HelpName == FileValue ? FlagValue.File : FlagValue.Text,
        option.Arity.MaximumNumberOfValues == 0 ? [] : [.. option.GetCompletions(CompletionContext.Empty).Select(static word => word.Label)]);

    private static string FirstSentence(string? text) => (text ?? "").Split('\n')[0];
}
