using System.Globalization;
using System.Text;

namespace Barnabas.Protocol.Java;

/// <summary>A set of Unicode code points, as sorted ranges that neither overlap nor adjoin. Immutable.</summary>
internal sealed class CodePointSet
{
    public const int Last = 0x10FFFF;

    private const int FirstSupplementary = 0x10000;

    private readonly List<(int From, int To)> _ranges = [];

    /// <param name="ranges">In any order, with both ends included. Empty ones are dropped.</param>
    public CodePointSet(params IEnumerable<(int From, int To)> ranges)
    {
        foreach (var (from, to) in ranges.Where(static range => range.From <= range.To).Order())
        {
            if (_ranges.Count > 0 && from <= _ranges[^1].To + 1)
            {
                _ranges[^1] = (_ranges[^1].From, Math.Max(_ranges[^1].To, to));
            }
            else
            {
                _ranges.Add((from, to));
            }
        }
    }

    public int RangeCount => _ranges.Count;

    public static CodePointSet Of(string characters) => new(characters.Select(static c => ((int)c, (int)c)));

    public static CodePointSet Union(params IEnumerable<CodePointSet> sets) => new(sets.SelectMany(static set => set._ranges));

    public CodePointSet Complement() =>
        new(_ranges.Select(static range => range.To + 1).Prepend(0).Zip(_ranges.Select(static range => range.From - 1).Append(Last)));

    public CodePointSet Intersect(CodePointSet other) => Union(Complement(), other.Complement()).Complement();

    /// <summary>Adds the other case of each ASCII letter. Without the flag <c>u</c>, Java ignores the case of no other letter.</summary>
    public CodePointSet WithAsciiCases() =>
        new([.. _ranges, .. Within('A', 'Z').Concat(Within('a', 'z')).Select(static range => (range.From ^ 0x20, range.To ^ 0x20))]);

    /// <summary>
    /// A .NET pattern that matches one member and can take a quantifier. .NET matches UTF-16 code units, so it needs two classes for a surrogate pair.
    /// </summary>
    public string ToPattern()
    {
        if (_ranges is [var (only, same)] && only == same && only < 0xD800)
        {
            return Unit(only);
        }

        List<string> choices = [];
        string basic = string.Concat(Within(0, 0xD7FF).Concat(Within(0xE000, 0xFFFF)).Select(static range => Range(range.From, range.To)));
        if (basic.Length > 0)
        {
            choices.Add($"[{basic}]");
        }

        foreach (var (from, to) in Within(FirstSupplementary, Last))
        {
            var (first, last) = (new Rune(from).ToString(), new Rune(to).ToString());
            if (first[0] == last[0] || (first[1], last[1]) is ('\uDC00', '\uDFFF'))
            {
                choices.Add($"[{Range(first[0], last[0])}][{Range(first[1], last[1])}]");
                continue;
            }

            choices.Add($"{Unit(first[0])}[{Range(first[1], 0xDFFF)}]|{Unit(last[0])}[{Range(0xDC00, last[1])}]");
            if (last[0] - first[0] > 1)
            {
                choices.Add($"[{Range(first[0] + 1, last[0] - 1)}][{Range(0xDC00, 0xDFFF)}]");
            }
        }

        return choices.Count == 0 ? @"[^\u0000-\uFFFF]" : $"(?:{string.Join('|', choices)})";
    }

    private IEnumerable<(int From, int To)> Within(int from, int to) =>
        _ranges.Where(range => range.To >= from && range.From <= to).Select(range => (Math.Max(range.From, from), Math.Min(range.To, to)));

    private static string Range(int from, int to) => from == to ? Unit(from) : $"{Unit(from)}-{Unit(to)}";

    private static string Unit(int unit) =>
        char.IsAsciiLetterOrDigit((char)unit) ? ((char)unit).ToString() : string.Create(CultureInfo.InvariantCulture, $@"\u{unit:X4}");
}
