using System.Globalization;
using System.Text;
using Barnabas.Client;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.CommandLine;
using nietras.SeparatedValues;

namespace Barnabas.Tools.Groups;

/// <summary>Reads and writes offsets in the CSV format of Kafka's tool. Stateless.</summary>
internal static class ResetPlanCsv
{
    /// <summary>
    /// Writes one line for each partition, <c>topic,partition,offset</c> or with the group in front, including a line break at the end.
    /// </summary>
    public static string Text(IEnumerable<(string Group, TopicPartition Partition, long Offset)> rows, bool withGroup)
    {
        StringBuilder text = new();
        foreach (var (group, partition, offset) in rows)
        {
            text.Append(withGroup ? Quote(group) + "," : "").Append(Quote(partition.Topic)).Append(CultureInfo.InvariantCulture, $",{partition.Partition},{offset}\n");
        }

        return text.ToString();
    }

    /// <summary>Reads offsets by group. Lines without a group belong to the only group that was named.</summary>
    /// <exception cref="UsageException">The file cannot be read, or a line has neither form.</exception>
    public static Dictionary<string, Dictionary<TopicPartition, long>> Load(string path, string[] groups, TextWriter notes)
    {
        string form = groups.Length == 1 ? "topic,partition,offset" : "group,topic,partition,offset";
        List<Row> rows = InUsualOrder(ReadRows(path), path);
        HashSet<int> columns = [.. rows.SelectMany(static row => row.Cells.Index()).Where(static cell => cell.Item != "").Select(static cell => cell.Index)];
        Dictionary<string, Dictionary<TopicPartition, long>> plans = new(StringComparer.Ordinal);
        foreach (Row row in rows)
        {
            string[] fields = [.. row.Cells.Where((_, column) => columns.Contains(column))];
            if (row.Cells.Length != rows[0].Cells.Length)
            {
                throw row.Refusal(path, $"has another number of columns than line {rows[0].Line}. Each line is {form}");
            }

            string? group = fields.Length == 4 ? fields[0] : fields.Length == 3 && groups.Length == 1 ? groups[0] : null;
            if (group is null || fields[^3] is "" || Whole(fields[^2]) is not (>= 0 and <= int.MaxValue and long partition)
                || Whole(fields[^1]) is not { } offset)
            {
                throw row.Refusal(path, $"is not {form}, with whole numbers in plain digits");
            }

            plans.TryAdd(group, []);
            var id = new TopicPartition(fields[^3], (int)partition);
            if (!plans[group].TryAdd(id, offset) && plans[group][id] != offset)
            {
                throw row.Refusal(path, $"gives {id} a second offset");
            }
        }

        string[] others = [.. plans.Keys.Except(groups)];
        string unused = others is [] ? "" : $" The lines of these groups are not used: {string.Join(", ", others)}.";
        if (others.Length == plans.Count)
        {
            throw new UsageException($"--from-file: {path} has no line of the form {form} for {string.Join(" or ", groups)}.{unused}");
        }

        if (others is not [])
        {
            notes.WriteLine($"--from-file:{unused}");
        }

        return plans;
    }

    /// <summary>Returns the rows that are not empty, split by the separator that gives the most of them a partition and an offset.</summary>
    private static List<Row> ReadRows(string path)
    {
        try
        {
            string text = TextFile.Read(path);
            return ",;\t|".Select(separator => Split(text, separator)).MaxBy(static rows => rows.Count(static row => row.HasNumberss))!;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new UsageException($"--from-file: {path} cannot be read: {e.Message}");
        }
    }

    private static List<Row> Split(string text, char separator)
    {
        var options = new SepReaderOptions(new Sep(separator)) { HasHeader = false, DisableColCountCheck = true, Unescape = true, Trim = SepTrim.Outer };
        using var reader = options.FromText(text);
        List<Row> rows = [];
        int line = 1;
        foreach (var row in reader)
        {
            // A trailing comma, as spreadsheets write it, does not start another cell.
            string[] cells = Array.ConvertAll(row[..].ToStringsArray(), static cell => cell.Trim());
            rows.Add(new Row(line, cells[..(Array.FindLastIndex(cells, static cell => cell != "") + 1)]));

            // Sep's own line numbers are too high in a file without a header.
            line += 1 + cells.Sum(static cell => cell.AsSpan().Count('\n'));
        }

        return rows.FindAll(static row => row.Cells is not []);
    }

    /// <summary>Leaves out headers and titles. Below a header, the columns may come in any order, and with others after the topic.</summary>
    private static List<Row> InUsualOrder(List<Row> rows, string path)
    {
        List<Row> ordered = [];
        int[]? order = null;
        int width = 0;
        foreach (Row row in rows)
        {
            if (!row.HasNumberss && OrderOf(row.Cells) is { } named)
            {
                order = named;
                width = row.Cells.Length;
            }
            else if (order is null)
            {
                ordered.AddRange(ordered is [] && row.IsHeading ? [] : [row]);
            }
            else if (row.Cells.Length > width || row.Cells.Length <= order.Max() || row.Cells.Any(static cell => cell.ContainsAny('\r', '\n')))
            {
                // A stray quote joins lines.
                throw row.Refusal(path, $"is not one line with the header's {width} columns");
            }
            else
            {
                ordered.Add(row with { Cells = Array.ConvertAll(order, column => row.Cells[column]) });
            }
        }

        return ordered;
    }

    /// <summary>Returns the columns of the group, topic, partition and offset, or null if the row does not name them.</summary>
    private static int[]? OrderOf(string[] header)
    {
        if (Named("topic") is not [int topic] || Named("partition") is not [int partition] || Named("offset") is not [int offset])
        {
            return null;
        }

        int[] usual = [topic, partition, offset];
        int[] group = Named("group") is [int found] ? [found] : [.. Enumerable.Range(0, topic).Except(usual)];
        return usual.Distinct().Count() == usual.Length ? [.. group, .. usual] : null;

        int[] Named(string word) =>
            [.. Enumerable.Range(0, header.Length).Where(column => header[column].Contains(word, StringComparison.OrdinalIgnoreCase))];
    }

    /// <summary>Spreadsheets add one or two decimals. Three zeros may be thousands.</summary>
    private static long? Whole(string cell) =>
        cell.Split('.', ',') is ([_] or [_, "0" or "00"]) and [var digits, ..]
        && long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static string Quote(string field) => field.AsSpan().IndexOfAny(",\" \r\n") < 0 ? field : $"\"{field.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private sealed record Row(int Line, string[] Cells)
    {
        public bool HasNumberss => Cells.Count(static cell => Whole(cell) is not null) > 1;

        /// <summary>A title, or a header in the usual order. Without a digit, the row cannot hold an offset.</summary>
        public bool IsHeading => !string.Concat(Cells).Any(char.IsDigit)
            && (Cells.Count(static cell => cell != "") == 1 || Cells[^1].EndsWith("offset", StringComparison.OrdinalIgnoreCase));

        public UsageException Refusal(string path, string problem) =>
            new($"--from-file: line {Line} of {path} is '{string.Join(',', Cells)}', which {problem}. Correct or remove the line.");
    }
}
