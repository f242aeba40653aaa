using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Differential.Tests.Comparing;

/// <summary>
/// Writes and reads the answers of one case as text. An answer that several variants got is written once:
/// <code>
/// requests 5f0c1d2e3a4b                      the hash of the requests
/// @ v0-3 v5: super, allowed                  the variants that got the answers below
/// 1. Metadata v{v}                           the number of the answer; {v} is the variant's version
///   .Topics[t].Name = "t" | IsInternal = False    after a bar comes another field of the same parent
/// </code>
/// </summary>
internal static partial class AnswersText
{
    private const string Requests = "requests ";
    private const string AnyVersion = "v{v}";
    private const string Bar = " | ";
    private const int Width = 180;

    /// <summary>Leaves out the values that change from run to run.</summary>
    public static string Write(Answers answers)
    {
        var all = from variant in answers.Variants
                  from answer in AllowedDifferences.Normalize(variant.Value).GroupBy(static line => Head().Match(line.Key).Value).Index()
                  let written = Regex.Replace(Write(answer.Item), $@"v{variant.Key.Version}(?!\d)", AnyVersion)
                  orderby answer.Index
                  group variant.Key by written;
        var text = new StringBuilder($"{Requests}{answers.Requests}\n");
        string previous = "";
        foreach (var same in all)
        {
            string variants = Write(same.ToList());
            text.Append(variants == previous ? "" : variants).Append(same.Key);
            previous = variants;
        }

        return text.ToString();
    }

    public static Answers Read(string text)
    {
        string[] lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var answers = new Answers { Requests = lines[0][Requests.Length..] };
        for (int at = 1; at < lines.Length;)
        {
            string[] variants = [.. lines.Skip(at).TakeWhile(static line => line[0] == '@')];
            string[] body = [.. lines.Skip(at + variants.Length).TakeWhile(static line => line[0] != '@')];
            at += variants.Length + body.Length;
            foreach (var ofVersion in variants.SelectMany(ReadVariants).GroupBy(static variant => variant.Version))
            {
                KeyValuePair<string, string>[] fields = [.. ReadFields(body.Select(line => line.Replace(AnyVersion, $"v{ofVersion.Key}", StringComparison.Ordinal)))];
                foreach (Variant variant in ofVersion)
                {
                    answers.Variants[variant] = answers[variant].Count == 0 ? fields : [.. answers[variant], .. fields];
                }
            }
        }

        return answers;
    }

    private static string Write(IGrouping<string, KeyValuePair<string, string>> answer)
    {
        List<string> lines = [answer.Key];
        string? parent = null;
        foreach (var (path, value) in answer)
        {
            string field = path[answer.Key.Length..];
            string? own = ParentOf(field);
            if (field.Length == 0)
            {
                lines[0] += $" = {value}";
            }
            else if (own is not null && own == parent && lines[^1].Length + value.Length < Width)
            {
                lines[^1] += $"{Bar}{field[own.Length..]} = {value}";
            }
            else
            {
                lines.Add($"  {field} = {value}");
            }

            parent = own;
        }

        return string.Concat(lines.Select(static line => $"{line.TrimEnd()}\n"));
    }

    private static string Write(List<Variant> variants) => string.Concat(
        from labelled in variants.GroupBy(static variant => variant.Label, static variant => variant.Version)
        group labelled.Key by Ranges([.. labelled]) into labels
        select $"@ {labels.Key}{(labels.First().Length == 0 ? "" : ": ")}{string.Join(", ", labels)}\n");

    private static string Ranges(SortedSet<int> versions) => string.Join(' ',
        versions.Index().GroupBy(static version => version.Item - version.Index, static version => version.Item)
            .Select(static row => row.Count() == 1 ? $"v{row.First()}" : $"v{row.First()}-{row.Last()}"));

    private static IEnumerable<Variant> ReadVariants(string line)
    {
        string[] parts = line["@ ".Length..].Split(": ");
        return from range in parts[0].Split(' ')
               let ends = Array.ConvertAll(range[1..].Split('-'), int.Parse)
               from version in Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)
               from label in parts.Length == 1 ? [""] : parts[1].Split(", ")
               select new Variant(version, label);
    }

    private static IEnumerable<KeyValuePair<string, string>> ReadFields(IEnumerable<string> lines)
    {
        string head = "";
        foreach (string line in lines)
        {
            string parent = line[0] == ' ' ? head : "";
            foreach (string field in line.TrimStart().Split(Bar))
            {
                string[] parts = field.Split(" =", 2);
                string path = parent + parts[0];
                head = line[0] == ' ' ? head : path;
                parent = ParentOf(path) ?? "";
                if (parts.Length == 2)
                {
                    yield return new(path, parts[1].TrimStart());
                }
            }
        }
    }

    /// <summary>Up to the last dot; null if the path ends with an element of a list, whose name may have dots too.</summary>
    private static string? ParentOf(string path) => path.Length == 0 || path[^1] == ']' ? null : path[..(path.LastIndexOf('.') + 1)];

    [GeneratedRegex(@"^\d+\. [^.\[]*")]
    private static partial Regex Head();
}
