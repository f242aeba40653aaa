using System.Globalization;

namespace Barnabas.Tools.Groups.Shares;

/// <summary>Lays out rows as Kafka's group tools do: each column is as wide as its longest cell, and at least as wide as its minimum. Stateless.</summary>
internal static class PaddedColumns
{
    /// <summary>The minimum width of a column of names.</summary>
    public const int Names = 15;

    /// <summary>Writes an empty line, the heading and the rows.</summary>
    public static void Write(TextWriter writer, (string? Title, int Width)[] columns, IEnumerable<object?[]> rows)
    {
        writer.WriteLine();
        foreach (string line in Lines(columns, rows))
        {
            writer.WriteLine(line);
        }
    }

    /// <summary>The heading and the rows. A column without a title is left out, and a null cell is a dash.</summary>
    public static IEnumerable<string> Lines((string? Title, int Width)[] columns, IEnumerable<object?[]> rows)
    {
        int[] shown = [.. Enumerable.Range(0, columns.Length).Where(at => columns[at].Title is not null)];
        string[][] cells = [Array.ConvertAll(shown, at => columns[at].Title!), .. rows.Select(row => Array.ConvertAll(shown, at => Text(row[at])))];
        int[] widths = [.. shown.Select((at, i) => i == shown.Length - 1 ? 0 : Math.Max(columns[at].Width, cells.Max(row => row[i].Length)))];
        return cells.Select(row => string.Join(' ', row.Select((cell, i) => cell.PadRight(widths[i]))));
    }

    private static string Text(object? cell) => cell is null ? "-" : string.Create(CultureInfo.InvariantCulture, $"{cell}");
}
