using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Presenting;

/// <summary>Writes tables like some of Kafka's tools: columns of equal width, each followed by a tab. Stateless.</summary>
internal static class TabbedTable
{
    public static void Write(TextWriter writer, string[] header, IReadOnlyList<string[]> rows)
    {
        int[] widths = [.. header.Select((name, i) => rows.Select(row => row[i].Length).Append(name.Length).Max())];
        foreach (string[] row in (IEnumerable<string[]>)[header, .. rows])
        {
            writer.WriteLine(string.Concat(row.Select((cell, i) => PrintableText.Line(cell).PadRight(widths[i]) + "\t")));
        }
    }
}
