using Barnabas.Tools.Presenting;
using Spectre.Console;

namespace Barnabas.Tools.Tests.Presenting;

/// <summary>Tables at a terminal of 80 columns.</summary>
public sealed class TableListingTests
{
    private const int Width = 80;

    [Fact]
    public void A_table_that_is_too_wide_leaves_out_empty_columns_before_it_breaks_anything()
    {
        string[] lines = Draw(null, null);
        Assert.Contains(lines, static line => line.Contains("│ billing │ orders │         0 │     500 │ 300000 │ 299500 │"));
        Assert.Contains(lines, static line => line.Contains("│ Group   │ Topic  │ Partition │ Current │"));
        Assert.DoesNotContain(lines, static line => line.Contains("Client"));
    }

    [Fact]
    public void Rows_that_do_not_fit_stand_on_their_sides()
    {
        string[] lines = Draw("console-consumer-9f3c6f1e-6ad9-4f4e-9d0e-0c8b9f1f2a33", "console-consumer");
        Assert.Contains(lines, static line => line.StartsWith("│ Log End Offset │ 300000 ", StringComparison.Ordinal));
        Assert.Contains(lines, static line => line.StartsWith("│ Consumer Id    │ console-consumer-9f3c6f1e-6ad9-4f4e-9d0e-0c8b9f1f2a33 │", StringComparison.Ordinal));
    }

    private static string[] Draw(string? member, string? client)
    {
        var listing = new Listing("Offsets", "Group", "Topic", "Partition", "Current Offset", "Log End Offset", "Lag", "Consumer Id", "Client Id");
        listing.Add("billing", "orders", 0, 500L, 300_000L, 299_500L, member, client);
        using var text = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text), Ansi = AnsiSupport.No, Interactive = InteractionSupport.No });
        console.Profile.Capabilities.Ansi = false;
        console.Profile.Width = Width;
        TableListing.Draw(console, listing);
        string[] lines = text.ToString().Split('\n');
        Assert.All(lines, static line => Assert.True(line.Length <= Width, line));
        return lines;
    }
}
