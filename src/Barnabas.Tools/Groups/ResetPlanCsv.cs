using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.CommandLine;
using Microsoft.VisualBasic.FileIO;

namespace Barnabas.Tools.Groups;

/// <summary>Reads and writes offsets in the CSV format of Kafka's tool. Stateless.</summary>
internal static partial class ResetPlanCsv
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
    public static Dictionary<string, Dictionary<TopicPartition, long>> Load(string path, string[] groups)
    {
        string text;
        try
        {
            text = TextFile.Decode(File.ReadAllBytes(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--from-file: {path} cannot be read: {e.Message}");
        }

        Dictionary<string, Dictionary<TopicPartition, long>> plans = new(StringComparer.Ordinal);
        string form = groups.Length == 1 ? "topic,partition,offset" : "group,topic,partition,offset";
        var rows = InUsualOrder(ReadRows(text, path, form), path)
            .Where(static row => !IsHeading(row.Fields)).SkipWhile(static row => IsTitle(row.Fields)).ToList();
        if (rows.Count == 0)
        {
            throw new UsageException($"--from-file: {path} has no line of the form {form}.");
        }

        HashSet<int> columns = [.. rows.SelectMany(static row => row.Fields.Index()).Where(static cell => cell.Item != "").Select(static cell => cell.Index)];
        foreach (var (line, cells) in rows)
        {
            string[] fields = [.. cells.Where((_, column) => columns.Contains(column))];
            string? group = fields.Length == 4 ? fields[0] : fields.Length == 3 && groups.Length == 1 ? groups[0] : null;
            if (group is null || fields[^3].Length == 0
                || !int.TryParse(Whole(fields[^2]), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(Whole(fields[^1]), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
            {
                throw new UsageException($"--from-file: line {line} of {path} is '{string.Join(',', fields)}', which is not {form}.");
            }

            if (!plans.TryGetValue(group, out var plan))
            {
                plans[group] = plan = [];
            }

            plan[new TopicPartition(fields[^3], partition)] = offset;
        }

        return plans;
    }

    /// <summary>Below a header, the columns may come in any order, and with others after the topic.</summary>
    private static IEnumerable<(long Line, string[] Fields)> InUsualOrder(List<(long Line, string[] Fields)> rows, string path)
    {
        int[]? order = null;
        int width = 0;
        foreach (var (line, fields) in rows)
        {
            if (OrderOf(fields) is { } named)
            {
                order = named.SequenceEqual(Enumerable.Range(0, fields.Length)) ? null : named;
                width = fields.Length;
            }
            else if (order is null)
            {
                yield return (line, fields);
            }
            else if (fields.Length > width || fields.Length <= order.Max())
            {
                throw new UsageException($"--from-file: line {line} of {path} has {fields.Length} columns, but its header has {width}.");
            }
            else
            {
                yield return (line, Array.ConvertAll(order, column => fields[column]));
            }
        }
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

    /// <summary>Returns the rows that are not empty.</summary>
    private static List<(long Line, string[] Fields)> ReadRows(string text, string path, string form)
    {
        using var parser = new TextFieldParser(new StringReader(text)) { Delimiters = [DelimiterOf(text)], HasFieldsEnclosedInQuotes = true };
        List<(long Line, string[] Fields)> rows = [];
        try
        {
            while (!parser.EndOfData)
            {
                // A trailing comma, as spreadsheets write it, does not start another field.
                rows.Add((parser.LineNumber, [.. parser.ReadFields()!.Reverse().SkipWhile(static field => field.Length == 0).Reverse()]));
            }
        }
        catch (MalformedLineException)
        {
            throw new UsageException($"--from-file: line {parser.ErrorLineNumber} of {path} is '{parser.ErrorLine}', which is not {form}.");
        }

        return rows.FindAll(static row => row.Fields.Length > 0);
    }

    /// <summary>Spreadsheets write tabs, or semicolons in locales with a decimal comma.</summary>
    private static string DelimiterOf(string text) => OtherDelimiter().Match(text) is { Success: true } found ? found.Groups[1].Value : ",";

    /// <summary>Whether the row is a single text, and not one with offsets and a wrong delimiter.</summary>
    private static bool IsTitle(string[] fields) =>
        fields.Count(static field => field.Length > 0) == 1 && !TwoNumbersAtEnd().IsMatch(fields[^1]);

    private static string Whole(string number) => ZeroDecimals().Replace(number, "");

    /// <summary>Three zeros may be thousands.</summary>
    [GeneratedRegex("[.,]00?$")]
    private static partial Regex ZeroDecimals();

    [GeneratedRegex(@"[\s,;]\d+[\s,;]+-?\d+$")]
    private static partial Regex TwoNumbersAtEnd();

    /// <summary>A partition and an offset at the end of a line, each after a semicolon or a tab.</summary>
    [GeneratedRegex("""([;\t])[ "]*\d+([.,]0+)?[ "]*\1+[ "]*[-+]?\d+([.,]\d+)?[;"\s]*$""", RegexOptions.Multiline)]
    private static partial Regex OtherDelimiter();

    /// <summary>Whether the row is the column header, or the line that tells a spreadsheet the delimiter.</summary>
    private static bool IsHeading(string[] fields) => fields[^1].EndsWith("offset", StringComparison.OrdinalIgnoreCase) || fields is ["sep="];

    private static string Quote(string field) => field.AsSpan().IndexOfAny(",\" \r\n") < 0 ? field : $"\"{field.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
