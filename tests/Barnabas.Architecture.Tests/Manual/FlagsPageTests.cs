using System.CommandLine;
using Barnabas.Cli;
using Barnabas.Tools.Running;

namespace Barnabas.Architecture.Tests.Manual;

/// <summary>The reference of commands says what <c>--help</c> says. With BARNABAS_UPDATE=1 it is rewritten instead.</summary>
public sealed class FlagsPageTests
{
    /// <summary>The page explains these once, at its top.</summary>
    private static readonly string[] Common = ["--help", "--version", "--output", "--profile"];

    [Fact]
    public void The_page_has_every_command_and_flag()
    {
        RootCommand root = CommandCatalog.Root(new ToolContext(Stream.Null, Stream.Null, TextWriter.Null));
        Command[] commands = [.. root.Subcommands.OrderBy(static command => command.Name, StringComparer.Ordinal)];
        var page = new GeneratedPage("docs/reference/flags.md");
        page.Replace("index", [string.Join(" · ", commands.Select(static command => $"[{command.Name}](#barnabas-{command.Name})"))]);
        page.Replace("commands", commands.SelectMany(static command => Describe(command, "barnabas", "##")));
        page.Check(nameof(FlagsPageTests));
    }

    private static IEnumerable<string> Describe(Command command, string parent, string heading)
    {
        string name = $"{parent} {command.Name}";
        string[] summaryAndExamples = (command.Description ?? "").Split("\n\nExample:");
        List<string> lines = [$"{heading} {name}", "", Escape(summaryAndExamples[0]), ""];
        if (summaryAndExamples is [_, { Length: > 0 } examples])
        {
            lines.AddRange(examples.Trim('\n').Split('\n').Select(static example => $"    {example.Trim()}"));
            lines.Add("");
        }

        string[] rows =
        [
            .. command.Arguments.Where(static argument => !argument.Hidden).Select(static argument => Row([argument.Name], argument)),
            .. from option in command.Options
               where !option.Hidden && !Common.Contains(option.Name)
               select Row(option.Aliases.Order(StringComparer.Ordinal).Prepend(option.Name), option),
        ];
        if (rows.Length > 0)
        {
            lines.AddRange(["| flag or argument | meaning |", "|---|---|", .. rows, ""]);
        }

        return lines.Concat(command.Subcommands.Where(static part => !part.Hidden).SelectMany(part => Describe(part, name, "###")));
    }

    private static string Row(IEnumerable<string> names, Symbol symbol) =>
        $"| {string.Join(", ", names.Select(static name => $"`{name}`"))} | {Escape(symbol.Description ?? "")} |";

    private static string Escape(string text) =>
        text.Replace("|", "\\|").Replace("*", "\\*").Replace("<", "&lt;").Replace("](", "]\\(").ReplaceLineEndings(" ");
}
