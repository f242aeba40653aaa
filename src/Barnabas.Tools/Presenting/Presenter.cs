using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Spectre.Console;

namespace Barnabas.Tools.Presenting;

/// <summary>Shows results in the form that the user wants: Kafka's text in a pipe, tables on a terminal, JSON on request. Owned by one run.</summary>
internal sealed class Presenter(ToolContext context, OutputForm form)
{
    private const int MinWidth = 20, UsualWidth = 80;

    public OutputForm Form { get; } = form;

    /// <summary>Some terminals report no size.</summary>
    private int Width => context.IsTerminal && context.Size().Width is >= MinWidth and var width ? width : UsualWidth;

    public static Option<bool> WideFlag() => Flags.Switch("--wide", "Shows every column in full, even if the terminal is narrower.");

    /// <summary>A console that draws on the run's output.</summary>
    public static IAnsiConsole ConsoleOf(ToolContext context) => AnsiConsole.Create(new AnsiConsoleSettings
    {
        Out = new AnsiConsoleOutput(context.Screen),
        Ansi = context.IsTerminal ? AnsiSupport.Detect : AnsiSupport.No,
        Interactive = InteractionSupport.No,

        // They would write colours into a pipe on GitHub's runners.
        Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
    });

    /// <summary>Shows a result.</summary>
    /// <param name="listing">The result for tables and JSON.</param>
    /// <param name="plain">Writes the result like Kafka's tool.</param>
    public void Show(Listing listing, Action<TextWriter> plain)
    {
        switch (Form)
        {
            case OutputForm.Json:
                WriteJson(listing);
                break;
            case OutputForm.Table when listing.Minor is not null:
                LineListing.Write(context.Out, listing, Width);
                break;
            case OutputForm.Table:
                DrawTable(listing);
                break;
            default:
                plain(context.Out);
                break;
        }
    }

    /// <summary>Shows a result that has no form in Kafka's tools. A pipe gets every column.</summary>
    public void Show(Listing listing, bool isWide)
    {
        if (Form == OutputForm.Json)
        {
            WriteJson(listing);
        }
        else
        {
            LineListing.Write(context.Out, listing, isWide || Form == OutputForm.Plain ? int.MaxValue : Width);
        }
    }

    /// <summary>Reports that something was done. In JSON, the exit code says so instead.</summary>
    public void Tell(params IEnumerable<string> lines)
    {
        if (Form != OutputForm.Json && lines.ToList() is [_, ..] some)
        {
            context.Out.WriteLines(some);
        }
    }

    /// <summary>Puts what has been shown before the lines on standard error that follow, and out of the reach of kill -9.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        try
        {
            await context.Out.FlushAsync(cancellation).ConfigureAwait(false);
            await context.Output.FlushAsync(cancellation).ConfigureAwait(false);
        }
        catch (BrokenOutputException)
        {
            // A reader that has left, such as 'head', is no reason to give up a change.
        }
    }

    // Separate methods, so that plain text loads neither library.
    private void WriteJson(Listing listing) => context.Out.WriteDocument(JsonListing.Text(listing));

    private void DrawTable(Listing listing) => TableListing.Draw(ConsoleOf(context), listing);
}
