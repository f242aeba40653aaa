using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Conditions that must all hold, such as <c>timeout key:eu- header.source=web .total>100</c>. There are no scripts or patterns, so the cost of a record depends
/// only on its size. Immutable.
/// </summary>
internal sealed partial class RecordFilter
{
    private const int LongestText = 1000, MostConditions = 16;

    private readonly Condition[] _conditions;

    public RecordFilter(string text)
    {
        if (text.Length > LongestText || Term().Count(text) > MostConditions)
        {
            throw new Refusal($"A filter may have at most {MostConditions} conditions and {LongestText} characters.");
        }

        _conditions = [.. Term().Matches(text).Select(Parse)];
    }

    private delegate bool Condition(in Record record);

    public bool Matches(in Record record)
    {
        foreach (var condition in _conditions)
        {
            if (!condition(record))
            {
                return false;
            }
        }

        return true;
    }

    private static Condition Parse(Match term)
    {
        string subject = term.Groups["subject"].Value;
        var test = new Comparison(subject.Length == 0 ? ":" : term.Groups["operator"].Value, term.Groups["operand"].Value);
        byte[] header = Encoding.UTF8.GetBytes(term.Groups["header"].Value);
        var field = subject.StartsWith('.') ? new JsonField(subject) : null;
        return subject switch
        {
            "" => (in record) => test.Holds(record.ValueSpan) || test.Holds(record.KeySpan) || HasHeader(record, null, test),
            "key" => (in record) => test.Holds(record.KeySpan),
            "value" => (in record) => test.Holds(record.ValueSpan),
            _ when field is not null => (in record) => field.Satisfies(record.ValueSpan, test),
            _ => (in record) => HasHeader(record, header, test),
        };
    }

    private static bool HasHeader(in Record record, byte[]? name, Comparison test)
    {
        foreach (var header in record.Headers)
        {
            if ((name is null || header.KeyUtf8.Span.SequenceEqual(name)) && test.Holds(header.Value.GetValueOrDefault().Span))
            {
                return true;
            }
        }

        return false;
    }

    [GeneratedRegex("""(?:(?<subject>key|value|header\.(?<header>[^\s:=!<>]+)|\.[^\s:=!<>]+)\s*(?<operator>!=|<=|>=|==|[:=<>])\s*)?(?:"(?<operand>[^"]*)"(?!\S)|(?<operand>\S+))""")]
    private static partial Regex Term();
}
