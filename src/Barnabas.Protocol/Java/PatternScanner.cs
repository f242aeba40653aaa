using System.Globalization;
using System.Text;

namespace Barnabas.Protocol.Java;

/// <summary>
/// A cursor in a Java regular expression, which also reads everything that stands for a single character: literals, escapes and classes. Used once.
/// </summary>
internal sealed class PatternScanner(string pattern)
{
    private const int DeepestNesting = 50;

    /// <summary>Bounds the time and memory of a translation, in which a short class such as <c>\p{L}</c> becomes hundreds of ranges.</summary>
    private const int MaxRanges = 200_000;

    private readonly string _text = WithoutQuotes(pattern);
    private int _position;
    private int _depth;
    private int _ranges;

    /// <summary>The text that has not been read.</summary>
    public ReadOnlySpan<char> Rest => _text.AsSpan(_position);

    public static FormatException Invalid(string problem) => new($"it has {problem}");

    public static FormatException Unsupported(string construct) => new($"it has {construct}, which Barnabas cannot evaluate exactly as Java does");

    public bool Skip(string expected)
    {
        bool isNext = Rest.StartsWith(expected, StringComparison.Ordinal);
        _position += isNext ? expected.Length : 0;
        return isNext;
    }

    /// <summary>Reads characters while they meet the condition, up to a maximum count.</summary>
    public string Take(Func<char, bool> condition, int max = int.MaxValue)
    {
        int start = _position;
        while (_position < _text.Length && _position - start < max && condition(_text[_position]))
        {
            _position++;
        }

        return _text[start.._position];
    }

    /// <summary>Reads the contents of a group or a class.</summary>
    public T Nested<T>(Func<T> read)
    {
        T contents = ++_depth <= DeepestNesting ? read() : throw Invalid($"more than {DeepestNesting} levels of groups and classes");
        _depth--;
        return contents;
    }

    /// <summary>Reads a literal, an escape or a class, and returns the characters that it matches.</summary>
    public CodePointSet ReadSet(bool ignoresCase) =>
        Skip("[") ? ReadClass(ignoresCase) : ReadNamedClass(ignoresCase) ?? ReadRange(ignoresCase, isInClass: false);

    private CodePointSet ReadClass(bool ignoresCase)
    {
        bool isNegated = Skip("^");
        CodePointSet members = Nested(() => ReadIntersection(ignoresCase));
        _position++;
        return isNegated ? members.Complement() : members;
    }

    /// <summary>Reads up to the bracket that closes a class.</summary>
    private CodePointSet ReadIntersection(bool ignoresCase)
    {
        List<CodePointSet> members = [];
        do
        {
            members.Add(
                Rest.IsEmpty ? throw Invalid("a '[' without ']'")
                : Rest is ['&', '&', ..] ? throw Unsupported("'&&' at the start of a class")
                : Skip("[") ? ReadClass(ignoresCase)
                : ReadNamedClass(ignoresCase) ?? ReadRange(ignoresCase, isInClass: true));
        }
        while (Rest is not ([']', ..] or ['&', '&', ..]));

        CodePointSet result = CodePointSet.Union(members);
        while (Skip("&&"))
        {
            // Java ends the operand after its nested classes, unless other members follow. Every later "&&" then applies to those members.
            List<CodePointSet> operand = [];
            while (Rest is not [']' or '&', ..])
            {
                operand.Add(Skip("[") ? ReadClass(ignoresCase) : Nested(() => ReadIntersection(ignoresCase)));
            }

            result = operand.Count > 0 && Rest is [']', ..] or ['&', '&', ..]
                ? Counted(result.Intersect(CodePointSet.Union(operand)))
                : throw Unsupported("'&&' without a class after it");
        }

        return result;
    }

    private CodePointSet? ReadNamedClass(bool ignoresCase)
    {
        if (Rest is not ['\\', var letter, ..])
        {
            return null;
        }

        if (letter is 'p' or 'P')
        {
            _position += 2;
            bool hasBraces = Skip("{");
            string name = Take(static c => c != '}', hasBraces ? int.MaxValue : 1);
            CodePointSet named = hasBraces && !Skip("}") ? throw Invalid($@"'\{letter}{{' without '}}'")
                : NamedClasses.OfProperty(name, ignoresCase) ?? throw Unsupported($@"the class \{letter}{{{name}}}");
            return Counted(letter == 'P' ? named.Complement() : named);
        }

        // Before a hyphen, Java reads \v as a single character.
        CodePointSet? set = Rest is [_, 'v', '-', ..] ? throw Unsupported(@"'\v-'") : NamedClasses.OfEscape(letter);
        _position += set is null ? 0 : 2;
        return set is null ? null : Counted(set);
    }

    private CodePointSet ReadRange(bool ignoresCase, bool isInClass)
    {
        int from = ReadCodePoint();
        int to = isInClass && Rest is ['-', not ('[' or ']'), ..] && Skip("-") ? ReadCodePoint() : from;
        CodePointSet range = from <= to ? new((from, to)) : throw Invalid($"the range {new Rune(from)}-{new Rune(to)}, which ends before it starts");
        return Counted(ignoresCase ? range.WithAsciiCases() : range);
    }

    private int ReadCodePoint()
    {
        int value = Skip(@"\") ? ReadEscape() : ReadLiteral();
        return Rune.IsValid(value) ? value : throw Unsupported($"U+{value:X4}, half of a surrogate pair or no character at all");
    }

    private int ReadLiteral() =>
        Rest is [var high, var low, ..] && char.IsSurrogatePair(high, low) ? char.ConvertToUtf32(_text, (_position += 2) - 2) : _text[_position++];

    private int ReadEscape() => (Rest.IsEmpty ? throw Invalid("a backslash at its end") : ReadLiteral()) switch
    {
        'a' => '\a',
        'e' => '\e',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'c' when Take(char.IsAsciiLetter, 1) is [var letter] => letter ^ 0x40,
        '0' when Take(static c => c is >= '0' and <= '7', Rest is [<= '3', ..] ? 3 : 2) is { Length: > 0 } octal => Convert.ToInt32(octal, 8),
        'x' when Skip("{") => ReadHex(1, 7) is var value && Skip("}") ? value : throw Invalid(@"'\x{' without '}'"),
        'x' => ReadHex(2, 2),
        'u' => (char)ReadHex(4, 4) is var unit && char.IsHighSurrogate(unit) && Skip(@"\u") && (char)ReadHex(4, 4) is var low && char.IsLowSurrogate(low)
            ? char.ConvertToUtf32(unit, low)
            : unit,
        var other and < 0x80 when char.IsAsciiLetterOrDigit((char)other) => throw Unsupported($@"the escape \{(char)other}"),
        var other => other,
    };

    private int ReadHex(int fewest, int max) => Take(char.IsAsciiHexDigit, max) is var digits && digits.Length >= fewest
        ? int.Parse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
        : throw Invalid(@"\x or \u with too few hexadecimal digits");

    public CodePointSet Counted(CodePointSet set) =>
        (_ranges += set.RangeCount) <= MaxRanges ? set : throw Invalid($"more than {MaxRanges} characters and ranges");

    /// <summary>
    /// Replaces the text between <c>\Q</c> and <c>\E</c> with escapes. Java does that before parsing too, so a quantifier applies to the last character.
    /// </summary>
    private static string WithoutQuotes(string pattern)
    {
        StringBuilder result = new();
        for (int i = 0; i < pattern.Length;)
        {
            if (pattern.AsSpan(i) is not ['\\', 'Q', ..])
            {
                int length = pattern.AsSpan(i) is ['\\', _, ..] ? 2 : 1;
                result.Append(pattern, i, length);
                i += length;
                continue;
            }

            int end = pattern.IndexOf(@"\E", i + 2, StringComparison.Ordinal) is var found and >= 0 ? found : pattern.Length;
            foreach (char c in pattern.AsSpan((i + 2)..end))
            {
                result.Append(char.IsAscii(c) ? $@"\x{{{(int)c:X}}}" : c.ToString());
            }

            i = end + 2;
        }

        return result.ToString();
    }
}
