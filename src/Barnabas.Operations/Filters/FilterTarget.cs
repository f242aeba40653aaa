using System.Text;
using Barnabas.Operations.Decoding;

namespace Barnabas.Operations.Filters;

/// <summary>The left side of a comparison: the key, the value, a field of either, or a header. It makes the conditions on it. Immutable.</summary>
internal sealed class FilterTarget(string name, bool isKey, string? header, JsonField? field)
{
    private static readonly Dictionary<string, string> Verbs = new()
    {
        [":"] = "contains",
        ["="] = "is",
        ["=="] = "is",
        ["!="] = "is not",
        ["<"] = "is less than",
        ["<="] = "is at most",
        [">"] = "is greater than",
        [">="] = "is at least",
    };

    private readonly byte[]? _header = header is null ? null : Encoding.UTF8.GetBytes(header);

    private delegate bool Test(RecordView record, ReadOnlyMemory<byte>? header);

    /// <summary>A field or a header that is missing counts as null.</summary>
    public Condition IsNull(bool isNegated)
    {
        Condition exists = ConditionOf(
            field is not null ? record => Search(record, null)
            : _header is not null ? record => Condition.Of(HasHeader(record, static (_, value) => value is not null))
            : record => Condition.Of(!PartOf(record).IsNull),
            $"{name} is not null");
        return isNegated ? exists : Condition.Not(exists) with { Meaning = $"{name} is null" };
    }

    public Condition Compare(string sign, string operand, bool isQuoted)
    {
        bool meansNull = operand == "null" && !isQuoted, isEquality = sign is "=" or "==" or "!=";
        string meaning = $"{name} {Verbs[sign]} {(meansNull && isEquality ? operand : $"“{operand}”")}";
        Comparison test = new(sign, operand), equal = new("=", operand);
        if (field is not null)
        {
            return ConditionOf(record => Search(record, test), meaning);
        }

        // Null is not the empty text, but it does not differ from it either: value!="" asks for records that have something in them.
        bool holdsForNull = isEquality ? (sign == "!=" ? !meansNull && operand.Length > 0 : meansNull) : sign == ":" && test.Holds([]);
        if (_header is not null)
        {
            Test holds = (record, value) => value is not { } bytes ? holdsForNull : sign switch
            {
                "!=" => !Condition.Holds(record, bytes.Span, equal),
                ":" or "=" or "==" => Condition.Holds(record, bytes.Span, test),
                _ => test.Holds(bytes.Span),
            };
            return new(record => Condition.Of(HasHeader(record, holds)), meaning);
        }

        Func<RecordPart, bool> holdsForPart = sign switch
        {
            "!=" => part => !Condition.Holds(part, equal),
            ":" or "=" or "==" => part => Condition.Holds(part, test),
            _ => part => test.Holds(part.TryGetText(out var text) ? text : part.Bytes),
        };
        return ConditionOf(Judge, meaning);

        Verdict Judge(RecordView record)
        {
            var part = PartOf(record);
            bool holds = part.IsNull ? holdsForNull : holdsForPart(part);

            // Encoded bytes contain their strings, but never equal them.
            if (!holds && sign is not (":" or "!=") && !meansNull && part.Fault is { } error && !JsonEscapes.IsContainer(part.Json))
            {
                record.WhyUnreadable = error;
                return Verdict.Unknown;
            }

            return Condition.Of(holds);
        }
    }

    private Condition ConditionOf(Func<RecordView, Verdict> judge, string meaning) =>
        isKey && _header is null ? new(judge, meaning) { JudgeKey = judge } : new(judge, meaning);

    private RecordPart PartOf(RecordView record) => isKey ? record.Key : record.Value;

    private Verdict Search(RecordView record, Comparison? test)
    {
        var part = PartOf(record);
        var verdict = part.IsNull ? Verdict.No : field!.Search(part.Json, part.IsDecoded, test);
        if (verdict == Verdict.Unknown)
        {
            record.WhyUnreadable = part.Fault ?? (isKey
                ? "The key is not a JSON object or array, and names no registered schema."
                : "The value is not a JSON object or array, and names no registered schema.");
        }

        return verdict;
    }

    private bool HasHeader(RecordView record, Test holds)
    {
        foreach (var candidate in record.Record.Headers)
        {
            if (candidate.KeyUtf8.Span.SequenceEqual(_header) && holds(record, candidate.Value))
            {
                return true;
            }
        }

        return false;
    }
}
