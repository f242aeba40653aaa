namespace Barnabas.Tools.MetadataShell;

/// <summary>Prints names down as many columns as fit on the screen, like <c>ls</c>. Stateless.</summary>
internal static class NameColumns
{
    private const int Gap = 2;
    private const int NarrowestColumn = 4;

    public static void Write(TextWriter output, string[] names, int width)
    {
        if (names.Length == 0)
        {
            return;
        }

        string[][] columns = Arrange(names, width);
        int[] widths = [.. columns.Select(WidthOf)];
        for (int line = 0; line < columns[0].Length; line++)
        {
            string[] cells = [.. columns.Where(column => line < column.Length).Select(column => column[line])];
            output.WriteLine(string.Concat(cells.Select((cell, index) => index == cells.Length - 1 ? cell : cell.PadRight(widths[index]))));
        }
    }

    private static string[][] Arrange(string[] names, int width)
    {
        for (int count = Math.Min(width / NarrowestColumn, names.Length); count > 1; count--)
        {
            string[][] columns = [.. names.Chunk((names.Length + count - 1) / count)];
            if (columns.Length == count && columns.Sum(WidthOf) <= width)
            {
                return columns;
            }
        }

        return [names];
    }

    private static int WidthOf(string[] column) => column.Max(static name => name.Length) + Gap;
}
