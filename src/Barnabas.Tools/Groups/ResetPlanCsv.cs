using System.Globalization;
using System.Text;
using Barnabas.Client;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.CommandLine;
using Microsoft.VisualBasic.FileIO;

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

        using var rows = new TextFieldParser(new StringReader(text)) { Delimiters = [DelimiterOf(text)], HasFieldsEnclosedInQuotes = true };
        Dictionary<string, Dictionary<TopicPartition, long>> plans = new(StringComparer.Ordinal);
        string form = groups.Length == 1 ? "topic,partition,offset" : "group,topic,partition,offset";
        while (!rows.EndOfData)
        {
            long line = rows.LineNumber;
            string[] fields;
            try
            {
                // A trailing comma, as spreadsheets write it, does not start another field.
                fields = [.. rows.ReadFields()!.Reverse().SkipWhile(static field => field.Length == 0).Reverse()];
            }
            catch (MalformedLineException)
            {
                throw new UsageException($"--from-file: line {rows.ErrorLineNumber} of {path} is '{rows.ErrorLine}', which is not {form}.");
            }

            if (fields.Length == 0 || IsHeading(fields))
            {
                continue;
            }

            string? group = fields.Length == 4 ? fields[0] : fields.Length == 3 && groups.Length == 1 ? groups[0] : null;
            if (group is null || fields[^3].Length == 0
                || !int.TryParse(fields[^2], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(fields[^1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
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

    /// <summary>Spreadsheets write tabs, or semicolons in locales with a decimal comma.</summary>
    private static string DelimiterOf(string text) => text.Contains(',') ? "," : text.Contains(';') ? ";" : "\t";

    /// <summary>Whether the row is the column header, or the line that tells a spreadsheet the delimiter.</summary>
    private static bool IsHeading(string[] fields) => fields[^1].EndsWith("offset", StringComparison.OrdinalIgnoreCase) || fields is ["sep="];

    private static string Quote(string field) => field.AsSpan().IndexOfAny(",\" ") < 0 ? field : $"\"{field.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
