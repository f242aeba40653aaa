using System.Globalization;

namespace Barnabas.Metadata.Rules;

/// <summary>The allowed ranges and words for a number or a setting, such as <c>1..50</c> or <c>lz4|zstd</c>. Immutable.</summary>
internal sealed record ValueDemand(string Key, IReadOnlyList<ValueDemand.Bounds> Ranges, IReadOnlyList<string> Words) : Demand(Key)
{
    /// <summary>A retention of -1 is longer than any other.</summary>
    public const decimal Unlimited = decimal.MaxValue;

    public override string Allowed => $"be {string.Join(" or ", Ranges.Select(static range => $"{range}").Concat(Words))}";

    /// <exception cref="FormatException">An alternative is empty, or a malformed range.</exception>
    public static ValueDemand Parse(string key, string text)
    {
        List<Bounds> ranges = [];
        List<string> words = [];
        foreach (string alternative in text.Split('|'))
        {
            switch (alternative.Split(".."))
            {
                case [var one] when AmountOf(key, one) is { } amount:
                    ranges.Add(new Bounds(amount, amount));
                    break;
                case [{ Length: > 0 } word]:
                    words.Add(Canonical(word));
                    break;
                case [var from, var to] when from + to != "" && End(from, decimal.MinValue) is { } min
                    && End(to, Unlimited) is { } max && min <= max:
                    ranges.Add(new Bounds(min, max));
                    break;
                default:
                    throw new FormatException($"{key} is '{text}': write a value, a range such as 1..50, 3.. or ..50, or several with |.");
            }
        }

        return new ValueDemand(key, ranges, words);

        decimal? End(string end, decimal open) => end == "" ? open : AmountOf(key, end);
    }

    public static decimal? NumberOf(string? text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) ? number : null;

    public override bool IsMetBy(string? value) => AmountOf(Key, value) is { } amount
        ? Ranges.Any(range => range.Min <= amount && amount <= range.Max)
        : value is not null && Words.Contains(Canonical(value));

    /// <summary>A jump over the range is no improvement, even if it ends nearer: forever must not become 30 seconds.</summary>
    public override bool IsNoWorse(string? before, string? after)
    {
        if (AmountOf(Key, before) is not { } from || AmountOf(Key, after) is not { } to)
        {
            return Canonical(before ?? "") == Canonical(after ?? "");
        }

        return from == to
            || (!IsMetBy(before) && Ranges.Any(range => (from < to && to < range.Min) || (range.Max < to && to < from)));
    }

    private static decimal? AmountOf(string key, string? text) =>
        NumberOf(text) is var number && number < 0 && key is "retention.ms" or "retention.bytes" or "local.retention.ms" or "local.retention.bytes"
            ? Unlimited
            : number;

    /// <summary>Brokers ignore the order of a list, and the case of true and false.</summary>
    private static string Canonical(string value) =>
        string.Join(',', value.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries).Distinct().Order(StringComparer.Ordinal));

    /// <summary>Includes both ends.</summary>
    internal readonly record struct Bounds(decimal Min, decimal Max)
    {
        public override string ToString() => (Min, Max) switch
        {
            (Unlimited, _) => "-1",
            (decimal.MinValue, Unlimited) => "any number",
            (decimal.MinValue, _) => FormattableString.Invariant($"at most {Max}"),
            (_, Unlimited) => FormattableString.Invariant($"at least {Min}"),
            _ when Min == Max => FormattableString.Invariant($"{Min}"),
            _ => FormattableString.Invariant($"from {Min} to {Max}"),
        };
    }
}
