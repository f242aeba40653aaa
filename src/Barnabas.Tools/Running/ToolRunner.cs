using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Running;

/// <summary>Parses a command line, runs the tool, and turns errors into a sentence and an exit code. Stateless.</summary>
internal static class ToolRunner
{
    public const int Failure = 1;

    private static readonly ParserConfiguration Parsing = new() { EnablePosixBundling = false, ResponseFileTokenReplacer = null };

    /// <summary>Runs one tool.</summary>
    /// <param name="tool">The tool.</param>
    /// <param name="arguments">The arguments after its name.</param>
    /// <param name="context">The environment. Its output is flushed at the end.</param>
    /// <param name="cancellation">Asks the run to stop cleanly.</param>
    /// <returns>The exit code: 0, or 1 if something went wrong.</returns>
    public static Task<int> RunAsync(Tool tool, IReadOnlyList<string> arguments, ToolContext context, CancellationToken cancellation) =>
        RunAsync(new RootCommand { tool.ToCommand(context) }, [tool.Name, .. arguments], context, cancellation);

    public static async Task<int> RunAsync(RootCommand root, IReadOnlyList<string> arguments, ToolContext context, CancellationToken cancellation)
    {
        var parsed = root.Parse(EmptyValues.Separate(root, SingleDashes.Double(root, arguments)), Parsing);
        string called = string.Join(' ', NamesOf(parsed.CommandResult));
        if (parsed.Errors.Count > 0 && !parsed.GetValue<bool>("--help") && parsed.Tokens.FirstOrDefault()?.Type != TokenType.Directive)
        {
            PrintError(context, called, ParseFailure.Sentence(parsed));
            return Failure;
        }

        int code = await InvokeAsync(parsed, called, context, cancellation).ConfigureAwait(false);
        return await FlushAsync(context).ConfigureAwait(false) ? code : Failure;
    }

    private static async Task<int> InvokeAsync(ParseResult parsed, string called, ToolContext context, CancellationToken cancellation)
    {
        try
        {
            var help = new PrintableWriter(context.Screen) { KeepsLineBreaks = true };
            if (parsed is { Action: HelpAction, CommandResult.Command: { Subcommands.Count: > 0 } and not RootCommand })
            {
                help.Write(HelpWithVerbsFirst(parsed));
                return 0;
            }

            if (parsed is { Action: HelpAction, CommandResult.Command: Tool.Subcommand subcommand })
            {
                subcommand.HideRefusedOptions();
            }

            return await parsed.InvokeAsync(
                new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null, Output = help, Error = context.Error },
                cancellation).ConfigureAwait(false);
        }
        catch (UsageException e)
        {
            PrintError(context, called, e.Message);
            return Failure;
        }
        catch (Exception e) when (e is BrokenOutputException || (e is OperationCanceledException && cancellation.IsCancellationRequested))
        {
            return Failure;
        }
        catch (Exception e) when (e is OperationException or KafkaException or OutputException)
        {
            context.Error.WriteLines((e as OperationException)?.Lines ?? [e.Message]);
            return Failure;
        }
    }

    /// <summary>The library lists commands last, where Kafka's many flags would hide them.</summary>
    private static string HelpWithVerbsFirst(ParseResult parsed)
    {
        using var text = new StringWriter { NewLine = "\n" };
        parsed.Invoke(new InvocationConfiguration { Output = text });
        return text.ToString().Split(["\nOptions:\n", "\nCommands:\n"], StringSplitOptions.None) is [var head, var flags, var verbs]
            ? $"{head}\nCommands:\n{verbs.TrimEnd()}\n\nOptions:\n{flags}"
            : text.ToString();
    }

    private static void PrintError(ToolContext context, string called, string sentence)
    {
        context.Error.WriteLine(sentence);
        context.Error.WriteLine($"Try 'barnabas {called} --help'.".Replace("barnabas  ", "barnabas ", StringComparison.Ordinal));
    }

    /// <summary>Flushes the output. Returns false if part of it was lost.</summary>
    private static async Task<bool> FlushAsync(ToolContext context)
    {
        bool isWhole = true;
        try
        {
            await context.Out.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            await context.Output.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (BrokenOutputException)
        {
            // The reader is gone, for example because the output goes to 'head', so there is nothing left to report.
        }
        catch (OutputException e)
        {
            context.Error.WriteLine(e.Message);
            isWhole = false;
        }

        await context.Error.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        return isWhole;
    }

    private static IEnumerable<string> NamesOf(CommandResult result)
    {
        List<string> names = [];
        for (SymbolResult? at = result; at is CommandResult { Command: not RootCommand } command; at = at.Parent)
        {
            names.Insert(0, command.Command.Name);
        }

        return names;
    }
}
