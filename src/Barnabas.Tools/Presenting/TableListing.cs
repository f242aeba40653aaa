using System.Collections;
using System.Globalization;
using Barnabas.Protocol.Diagnostics;
using Spectre.Console;

namespace Barnabas.Tools.Presenting;

/// <summary>Draws listings on a terminal as rounded tables with right-aligned numbers and nested listings below. Stateless.</summary>
internal static class TableListing
{
    /// <summary>Texts up to this length are not wrapped.</summary>
    private const int MinWrapWidth = 20;

    public static void Draw(IAnsiConsole console, Listing listing)
    {
        if (listing.Rows.Count == 0)
        {
            console.MarkupLineInterpolated($"[grey]{TextOf(listing.Title)}: none[/]");
            return;
        }

        int[] shown = [.. Enumerable.Range(0, listing.Columns.Count).Where(i => !listing.Rows.Any(row => row[i] is Listing))];
        int[] nested = [.. Enumerable.Range(0, listing.Columns.Count).Except(shown)];
        if (nested.Length == 0)
        {
            DrawTable(console, listing, listing.Title, shown, listing.Rows);
            return;
        }

        foreach (object?[] row in listing.Rows)
        {
            DrawTable(console, listing, listing.Title, shown, [row]);
            foreach (int i in nested)
            {
                if (row[i] is Listing inner)
                {
                    Draw(console, inner);
                }
            }
        }
    }

    private static void DrawTable(IAnsiConsole console, Listing listing, string title, int[] shown, IReadOnlyList<object?[]> rows)
    {
        bool isTight = WidthOf(shown.Select(i => Math.Max(listing.Columns[i].Length, WidthOf(rows, i)))) > console.Profile.Width;
        if (isTight)
        {
            shown = [.. shown.Where(i => rows.Any(row => row[i] is not null))];
            if (WidthOf(shown.Select(i => Math.Max(listing.Columns[i].Split(' ').Max(static word => word.Length), LeastWidthOf(rows, i)))) > console.Profile.Width)
            {
                DrawVertically(console, listing, title, shown, rows);
                return;
            }
        }

        var table = NewTable(title);
        foreach (int i in shown)
        {
            var column = new TableColumn(HeaderOf(listing.Columns[i], isTight ? '\n' : ' '));
            column.NoWrap = WidthOf(rows, i) == LeastWidthOf(rows, i);
            table.AddColumn(rows.All(row => row[i] is int or long or double or null) ? column.RightAligned() : column);
        }

        foreach (object?[] row in rows)
        {
            table.AddRow(shown.Select(i => CellOf(row[i])));
        }

        console.Write(table);
    }

    /// <summary>Draws a listing that is too wide for the terminal: one line for each value, and an empty line between rows.</summary>
    private static void DrawVertically(IAnsiConsole console, Listing listing, string title, int[] shown, IReadOnlyList<object?[]> rows)
    {
        var table = NewTable(title).HideHeaders().AddColumn(new TableColumn("").NoWrap()).AddColumn("");
        foreach (object?[] row in rows)
        {
            if (table.Rows.Count > 0)
            {
                table.AddEmptyRow();
            }

            foreach (int i in shown)
            {
                table.AddRow(HeaderOf(listing.Columns[i]), CellOf(row[i]));
            }
        }

        console.Write(table);
    }

    private static Table NewTable(string title) =>
        new Table().Border(TableBorder.Rounded).BorderColor(Color.Grey).Title(new TableTitle(Markup.Escape(TextOf(title)), new Style(decoration: Decoration.Bold)));

    private static Markup HeaderOf(string name, char space = ' ') =>
        new(Markup.Escape(TextOf(name).Replace(' ', space)), new Style(Color.Aqua));

    private static Markup CellOf(object? cell) => new(Markup.Escape(TextOf(cell)), cell is null ? new Style(Color.Grey) : Style.Plain);

    /// <summary>The width of a table with these columns. Each adds a border and two spaces.</summary>
    private static int WidthOf(IEnumerable<int> columns) => columns.Sum(static width => width + 3) + 1;

    private static int WidthOf(IReadOnlyList<object?[]> rows, int column) => rows.Max(row => TextOf(row[column]).Split('\n').Max(static line => line.Length));

    /// <summary>The smallest width of a column in which numbers and short strings are not wrapped, because half a number looks like another number.</summary>
    private static int LeastWidthOf(IReadOnlyList<object?[]> rows, int column) =>
        rows.Any(row => row[column] is string or IEnumerable) ? Math.Min(MinWrapWidth, WidthOf(rows, column)) : WidthOf(rows, column);

    public static string TextOf(object? cell) => cell switch
    {
        null => "-",
        string text => PrintableText.Line(text),
        bool truth => truth ? "yes" : "no",
        IReadOnlyDictionary<string, string?> map => string.Join('\n', map.Select(static pair => TextOf($"{pair.Key}={pair.Value}"))),
        IEnumerable list => string.Join(",", list.Cast<object?>().Select(TextOf)),
        _ => TextOf(Convert.ToString(cell, CultureInfo.InvariantCulture) ?? ""),
    };
}
