namespace Barnabas.Schemas.Languages.Json;

/// <summary>Compares the keywords for numbers and strings: a reader may only relax them.</summary>
internal static class ScalarRules
{
    private static readonly JsonNumber One = JsonNumber.Parse("1");

    public static void Compare(SchemaNode reader, WrittenValues writer, Reasons reasons, WorkBudget budget)
    {
        if (reader.Values is { } values && !CoversTypes(values.ContainsKey, writer.Types))
        {
            reasons.Add(
                "ENUM_ARRAY_NARROWED", $"The reader allows only {JsonText.Show(values.Keys)}, and the writer has no such list. Remove the enum or const.");
        }

        if (writer.MayBe(JsonTypes.Number))
        {
            CompareNumbers(reader, writer, reasons, budget);
            EnumMembers.Compare(reader, writer, reasons, budget);
        }

        if (writer.MayBe(JsonTypes.String))
        {
            CompareCounts(reader.Length, writer.Range(static part => part.Length), "Length", reasons);
            ComparePatterns(reader, writer, reasons);
        }
    }

    /// <param name="reader">The reader's limits.</param>
    /// <param name="writer">The writer's limits.</param>
    /// <param name="keyword">The name of the keywords after <c>min</c> and <c>max</c>.</param>
    /// <param name="reasons">Gets the limits that are stricter for the reader.</param>
    public static void CompareCounts(CountRange reader, CountRange writer, string keyword, Reasons reasons)
    {
        if (reader.Min > writer.Min)
        {
            Stricter($"MIN_{keyword.ToUpperInvariant()}", "INCREASED", $"min{keyword} {reader.Min}", writer.Min > 0 ? $"{writer.Min}" : null, reasons);
        }

        if (reader.Max < writer.Max)
        {
            Stricter(
                $"MAX_{keyword.ToUpperInvariant()}", "DECREASED", $"max{keyword} {reader.Max}", writer.Max < long.MaxValue ? $"{writer.Max}" : null, reasons);
        }
    }

    private static bool CoversTypes(Func<string, bool> isListed, JsonTypes types) => JsonValues.Each(types).All(type => type switch
    {
        JsonTypes.Null => isListed("null"),
        JsonTypes.Boolean => isListed("true") && isListed("false"),
        _ => false,
    });

    private static void CompareNumbers(SchemaNode reader, WrittenValues writer, Reasons reasons, WorkBudget budget)
    {
        foreach (NumberBound bound in reader.Bounds)
        {
            NumberBound[] written = [.. writer.Parts.SelectMany(static part => part.Bounds).Where(other => other.IsUpper == bound.IsUpper)];
            budget.Spend(written.Append(bound).Sum(static other => other.Value.Digits.Length / 32L));
            if (!written.Any(bound.Includes))
            {
                string rule = (bound.IsExclusive ? "EXCLUSIVE_" : "") + (bound.IsUpper ? "MAXIMUM" : "MINIMUM");
                Stricter(rule, bound.IsUpper ? "DECREASED" : "INCREASED", bound.ToString(), written.Length > 0 ? written[0].ToString() : null, reasons);
            }
        }

        if (reader.MultipleOf is { } divisor)
        {
            JsonNumber[] written = [.. writer.Parts.Select(static part => part.MultipleOf).OfType<JsonNumber>()];
            budget.Spend(written.Sum(static step => (long)step.Digits.Length));
            if (!written.Any(step => step.IsMultipleOf(divisor)) && (writer.MayBe(JsonTypes.Fraction) || !One.IsMultipleOf(divisor)))
            {
                Stricter("MULTIPLE_OF", "CHANGED", $"multipleOf {divisor}", written.Length > 0 ? written[0].ToString() : null, reasons);
            }
        }
    }

    private static void ComparePatterns(SchemaNode reader, WrittenValues writer, Reasons reasons)
    {
        if (reader.Pattern is { } pattern && !writer.Parts.Any(part => part.Pattern?.Text == pattern.Text))
        {
            SchemaPattern? written = writer.Parts.Select(static part => part.Pattern).FirstOrDefault(static other => other is not null);
            Stricter("PATTERN", "CHANGED", $"the pattern {pattern}", written?.ToString(), reasons);
        }
    }

    private static void Stricter(string rule, string change, string limit, string? written, Reasons reasons) => reasons.Add(
        $"{rule}_{(written is null ? "ADDED" : change)}",
        written is null
            ? $"The reader has {limit}, and the writer has no such limit. Remove it."
            : $"The reader has {limit}, and the writer {written}. Keep the writer's, or remove it.");
}
