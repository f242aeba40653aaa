using Barnabas.Operations.Decoding;

namespace Barnabas.Operations.Filters;

/// <summary>A filter or a part of it: how it judges a record, and what that means in words. Immutable.</summary>
internal sealed record Condition(Func<RecordView, Verdict> Judge, string Meaning, bool IsCompound = false)
{
    /// <summary>Judges by the key alone. Unknown if other parts of a record decide.</summary>
    public Func<RecordView, Verdict> JudgeKey { get; init; } = static _ => Verdict.Unknown;

    private string Bracketed => IsCompound ? $"({Meaning})" : Meaning;

    public static Verdict Of(bool holds) => holds ? Verdict.Yes : Verdict.No;

    /// <summary>The key, the value or a header contains the text.</summary>
    public static Condition Text(string text)
    {
        var test = new Comparison(":", text);
        return new(record => Of(Holds(record.Value, test) || Holds(record.Key, test) || HeaderContains(record, test)), $"contains “{text}”");
    }

    /// <summary>Tries the bytes first, which settles most records without decoding anything.</summary>
    public static bool Holds(RecordPart part, Comparison test) =>
        test.Holds(part.Bytes) || test.EqualsLargeInteger(part.Bytes) || (part.TryGetText(out var text) && test.Holds(text));

    public static bool Holds(RecordView record, ReadOnlySpan<byte> header, Comparison test) =>
        test.Holds(header) || (record.Escapes.TryUndo(header, out var text) && test.Holds(text));

    public static Condition All(Condition[] parts) => Join(parts, "and", Verdict.No);

    public static Condition Any(Condition[] parts) => Join(parts, "or", Verdict.Yes);

    public static Condition Not(Condition inner) =>
        new(record => Negate(inner.Judge(record)), $"not ({inner.Meaning})") { JudgeKey = record => Negate(inner.JudgeKey(record)) };

    private static Verdict Negate(Verdict verdict) => (Verdict)(-(int)verdict);

    private static Condition Join(Condition[] parts, string word, Verdict decisive)
    {
        string meaning = string.Join($" {word} ", parts.Select(static part => part.Bracketed));
        return parts is [var only]
            ? only
            : new(record => JudgeEach(record, isByKey: false), meaning, IsCompound: true) { JudgeKey = record => JudgeEach(record, isByKey: true) };

        Verdict JudgeEach(RecordView record, bool isByKey)
        {
            var result = Negate(decisive);
            foreach (var part in parts)
            {
                var verdict = isByKey ? part.JudgeKey(record) : part.Judge(record);
                if (verdict == decisive)
                {
                    return verdict;
                }

                result = verdict == Verdict.Unknown ? verdict : result;
            }

            return result;
        }
    }

    private static bool HeaderContains(RecordView record, Comparison test)
    {
        foreach (var header in record.Record.Headers)
        {
            if (Holds(record, header.Value.GetValueOrDefault().Span, test))
            {
                return true;
            }
        }

        return false;
    }
}
