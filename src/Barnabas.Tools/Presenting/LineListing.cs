using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Presenting;

/// <summary>Writes a listing with one line for each row, so that rows can be compared and filtered. Stateless.</summary>
internal static class LineListing
{
    private const string Gap = "  ";
    private const int MinTextWidth = 12;

    /// <summary>To fit the width, it shows repeated text once, then leaves out minor columns, and then shortens text.</summary>
    public static void Write(TextWriter writer, Listing listing, int width)
    {
        List<Column> columns = [.. listing.Columns.Select((name, at) => new Column(name, [.. listing.Rows.Select(row => row[at])]))];
        Column? summed = columns.Find(column => column.Name == listing.Summed);
        Listing[] nested = [.. listing.Rows.SelectMany(static row => row.OfType<Listing>())];
        columns.RemoveAll(static column => column.Cells.Any(static cell => cell is Listing));
        Fit(writer, columns, listing.Minor ?? [], width);
        for (int line = 0; line <= listing.Rows.Count; line++)
        {
            writer.WriteLine(string.Join(Gap, columns.Select(column => column.Text(line))).TrimEnd());
        }

        if (summed is not null)
        {
            string bound = summed.Cells.Contains(null) ? "at least " : "";
            writer.WriteLine($"Total {summed.Name.ToLowerInvariant()}: {bound}{summed.Cells.OfType<long>().Sum()}");
        }

        foreach (Listing inner in nested.Where(static inner => inner.Rows.Count > 0))
        {
            writer.WriteLine();
            Write(writer, inner, width);
        }
    }

    private static void Fit(TextWriter writer, List<Column> columns, string[] minor, int width)
    {
        bool IsTooWide() => columns.Sum(static column => column.Width + Gap.Length) - Gap.Length > width;
        if (!IsTooWide())
        {
            return;
        }

        columns.RemoveAll(column => minor.Contains(column.Name) && column.Cells.All(static cell => cell is null));
        foreach (Column same in columns.FindAll(static column => column.IsRepeated).TakeWhile(_ => IsTooWide()))
        {
            writer.WriteLine(Shorten($"{same.Name}: {TableListing.TextOf(same.Cells[0])}", width));
            columns.Remove(same);
        }

        foreach (string name in minor.TakeWhile(_ => IsTooWide()))
        {
            columns.RemoveAll(column => column.Name == name);
        }

        while (IsTooWide() && columns.Where(static column => !column.IsNumeric).MaxBy(static column => column.Width) is { Width: > MinTextWidth } widest)
        {
            widest.Width--;
        }
    }

    /// <summary>Cuts out the middle, because names often differ only at their end.</summary>
    private static string Shorten(string text, int width)
    {
        if (text.Length <= width)
        {
            return text;
        }

        int tail = text.Length - ((width - 1) / 2);
        return $"{PrintableText.Truncate(text, width / 2)}…{text[(char.IsLowSurrogate(text[tail]) ? tail + 1 : tail)..]}";
    }

    private sealed class Column
    {
        private readonly string[] _lines;

        public Column(string name, object?[] cells)
        {
            Name = name;
            Cells = cells;
            IsNumeric = cells.Any(static cell => cell is int or long or ByteCount);
            _lines = [name.ToUpperInvariant().Replace(' ', '-'), .. cells.Select(TableListing.TextOf)];
            Width = _lines.Max(static line => line.Length);
        }

        public string Name { get; }

        public object?[] Cells { get; }

        public bool IsNumeric { get; }

        public int Width { get; set; }

        public bool IsRepeated => Cells is [string first, _, ..] && Cells.All(first.Equals);

        public string Text(int line) => IsNumeric ? _lines[line].PadLeft(Width) : Shorten(_lines[line], Width).PadRight(Width);
    }
}
