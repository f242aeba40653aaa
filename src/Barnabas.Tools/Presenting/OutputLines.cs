namespace Barnabas.Tools.Presenting;

/// <summary>Writes a tool's own line breaks, because <see cref="PrintableWriter"/> escapes those within a text. Stateless.</summary>
internal static class OutputLines
{
    /// <summary>Writes an empty line if there are none, as Kafka's tools do.</summary>
    public static void WriteLines(this TextWriter writer, params IEnumerable<string> lines)
    {
        foreach (string line in lines.DefaultIfEmpty(""))
        {
            writer.WriteLine(line);
        }
    }

    public static void WriteOnNewLine(this TextWriter writer, string text)
    {
        writer.WriteLine();
        writer.Write(text);
    }

    /// <summary>Keeps the line breaks. Only for a text that has no names or quotes them, such as JSON, or is the whole result.</summary>
    public static void WriteDocument(this TextWriter writer, string text) =>
        (writer is PrintableWriter printable ? printable.WithLineBreaks() : writer).WriteLine(text);

    /// <inheritdoc cref="WriteDocument"/>
    public static string[] Of(string text) => text.Split(["\r\n", "\n"], StringSplitOptions.None);
}
