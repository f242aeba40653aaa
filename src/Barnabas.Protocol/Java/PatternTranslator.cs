using System.Globalization;
using static Barnabas.Protocol.Java.PatternScanner;

namespace Barnabas.Protocol.Java;

/// <summary>
/// Rewrites a Java 17 regular expression as a .NET one with the same matches and group numbers. The result depends on none of .NET's options or shorthands,
/// because nearly all of them mean something else there. A construct without an exact equivalent is refused. Used once.
/// </summary>
internal sealed class PatternTranslator
{
    private const string LineEnds = "\n\r\u0085\u2028\u2029";
    private const string LineEnd = @"[\n\r\u0085\u2028\u2029]";
    private const string NotInsideCrLf = @"(?!(?<=\r)\n)";

    // For \b, Java 17 counts the letters and digits of all scripts as part of a word, and the combining marks that follow them.
    private const string WordBefore = @"(?<=_|[\p{L}\p{Nd}]\p{Mn}*)";
    private const string WordAfter = @"(?=[_\p{L}\p{Nd}]|(?<=[\p{L}\p{Nd}]\p{Mn}*)\p{Mn})";

    /// <summary>
    /// Always matches. .NET's optimizer merges nested loops and looks past the end of an atomic group, which can change the result; it does neither across
    /// this.
    /// </summary>
    public const string Barrier = @"(?!\z.)";

    private const int Unbounded = int.MaxValue;
    private const int MaxCount = 100_000;
    private const int MaxCountBehind = 1000;
    private const int MaxPattern = 200_000;
    private const int MaxRun = 500;

    private readonly PatternScanner _scanner;
    private readonly List<CaptureGroup> _groups = [];
    private readonly List<int> _backReferences = [];
    private string _flags = "";
    private bool _isInLookbehind;

    /// <exception cref="FormatException">The pattern is invalid, or cannot be translated exactly.</exception>
    public PatternTranslator(string pattern)
    {
        _scanner = pattern.Length <= MaxPattern ? new(pattern) : throw Invalid($"more than {MaxPattern} characters");
        Result = ReadAlternatives().Text;
        if (!_scanner.Rest.IsEmpty)
        {
            throw Invalid("a ')' without '('");
        }

        _backReferences.ForEach(number => _groups[number - 1].RequireExactValue(number));
    }

    public string Result { get; }

    /// <summary>Group 1 comes first.</summary>
    public IReadOnlyList<CaptureGroup> Groups => _groups;

    /// <summary>Whether the pattern has a lookbehind or <c>\b</c>. In Java, these may see half of a surrogate pair.</summary>
    public bool LooksBack { get; private set; }

    private bool Has(char flag) => _flags.Contains(flag);

    private Fragment ReadAlternatives()
    {
        int firstGroup = _groups.Count;
        List<Fragment> choices = [ReadSequence()];
        while (_scanner.Skip("|"))
        {
            choices.Add(ReadSequence());
        }

        if (choices is [var only])
        {
            return only;
        }

        _groups[firstGroup..].ForEach(static group => group.IsOptional = true);
        return new(string.Join('|', choices.Select(static choice => choice.Text)), choices.Exists(static choice => choice.CanBeEmpty), IsFixed: false);
    }

    private Fragment ReadSequence()
    {
        List<Fragment> items = [];
        while (_scanner.Rest is not ([] or ['|' or ')', ..]))
        {
            int firstGroup = _groups.Count;
            if ((_scanner.Skip("(") ? ReadGroup() : ReadAtom()) is { } item)
            {
                items.Add(ReadCount() is { } count ? Repeat(item, count.Min, count.Max, _groups[firstGroup..]) : item);
            }
        }

        // .NET joins adjacent characters one at a time, at a cost that grows with the square of their number.
        string text = string.Join(Barrier, items.Select(static item => item.Text).Chunk(MaxRun).Select(static run => string.Concat(run)));
        return new(text, items.TrueForAll(static item => item.CanBeEmpty), items.TrueForAll(static item => item.IsFixed));
    }

    private Fragment ReadAtom()
    {
        if (_scanner.Rest[0] is '*' or '+' or '?' or '{')
        {
            throw Invalid($"a '{_scanner.Rest[0]}' with nothing to repeat");
        }

        if (ReadAnchor() is { } anchor)
        {
            return new($"(?:{anchor})", CanBeEmpty: true, IsFixed: true);
        }

        if (_scanner.Rest is ['\\', 'k' or (>= '1' and <= '9'), ..])
        {
            return ReadBackReference();
        }

        CodePointSet set =
            _scanner.Skip(".") ? _scanner.Counted(CodePointSet.Of(Has('s') ? "" : Has('d') ? "\n" : LineEnds).Complement()) : _scanner.ReadSet(Has('i'));
        return new(set.ToPattern(), CanBeEmpty: false, IsFixed: true);
    }

    private string? ReadAnchor()
    {
        if (_scanner.Rest is ['\\', 'b' or 'B', ..])
        {
            LooksBack = true;
            var (yes, no) = (WordAfter, $"(?!{WordAfter})");
            bool isBoundary = _scanner.Take(static _ => true, 2) == @"\b";
            return $"{WordBefore}{(isBoundary ? no : yes)}|(?!{WordBefore}){(isBoundary ? yes : no)}";
        }

        return _scanner.Skip(@"\A") ? @"\A"
            : _scanner.Skip(@"\z") ? @"\z"
            : _scanner.Skip("^") ? !Has('m') ? @"\A" : Has('d') ? @"(?<![^\n])(?!\z)" : $@"(?:\A|(?<={LineEnd}){NotInsideCrLf})(?!\z)"
            : Has('m') && _scanner.Skip("$") ? Has('d') ? @"(?![^\n])" : $@"\z|(?={LineEnd}){NotInsideCrLf}"
            : _scanner.Skip("$") || _scanner.Skip(@"\Z") ? Has('d') ? @"(?=\n?\z)" : $@"(?=(?:\r\n|{LineEnd})?\z){NotInsideCrLf}"
            : null;
    }

    private Fragment ReadBackReference()
    {
        int number = 0;
        if (_scanner.Skip(@"\k"))
        {
            string name = _scanner.Skip("<") ? ReadName() : throw Invalid(@"\k without <name>");
            number = _groups.FindIndex(group => group.Name == name) + 1;
        }
        else
        {
            // A further digit belongs to the number only if there is such a group.
            _scanner.Skip(@"\");
            while (_scanner.Take(c => char.IsAsciiDigit(c) && (number == 0 || (number * 10) + (c - '0') <= _groups.Count), 1) is [var digit])
            {
                number = (number * 10) + (digit - '0');
            }
        }

        if (_groups.ElementAtOrDefault(number - 1) is not { IsClosed: true })
        {
            throw Unsupported("a back reference to a group that does not end before it");
        }

        _backReferences.Add(number);
        return Has('i') || _isInLookbehind
            ? throw Unsupported("a back reference in a lookbehind or under the flag i")
            : new($@"\k<{number}>", CanBeEmpty: true, IsFixed: true);
    }

    /// <summary>Returns null for <c>(?flags)</c>, which applies to the rest of the enclosing group.</summary>
    private Fragment? ReadGroup()
    {
        var (flags, wasInLookbehind, firstGroup) = (_flags, _isInLookbehind, _groups.Count);
        string? kind = Array.Find(["?:", "?=", "?!", "?<=", "?<!", "?>"], _scanner.Skip);
        CaptureGroup? capture = null;
        if (kind is null && (_scanner.Rest is ['?', '<', ..] or not ['?', ..]))
        {
            // .NET numbers named groups after all others, so the names stay here.
            string? name = _scanner.Skip("?<") ? ReadName() : null;
            capture = name is not null && _groups.Exists(group => group.Name == name) ? throw Invalid($"two groups named {name}") : new(name);
            _groups.Add(capture);
        }
        else if (kind is null)
        {
            ReadFlags();
            if (_scanner.Skip(")"))
            {
                return null;
            }

            kind = _scanner.Skip(":") ? "?:" : throw Invalid("an unknown kind of group or flag after '(?'");
        }

        _isInLookbehind |= kind is "?<=" or "?<!";
        LooksBack |= _isInLookbehind;
        Fragment body = kind == "?>" && _isInLookbehind ? throw Unsupported("an atomic group in a lookbehind") : _scanner.Nested(ReadAlternatives);
        if (!_scanner.Skip(")"))
        {
            throw Invalid("a '(' without ')'");
        }

        (_flags, _isInLookbehind) = (flags, wasInLookbehind);
        capture?.IsClosed = true;
        foreach (CaptureGroup inner in kind is null or "?:" ? [] : _groups[firstGroup..])
        {
            inner.SurvivesBacktracking = true;
            inner.IsOptional |= kind is not ("?=" or "?>");
        }

        bool isLookaround = kind is not (null or "?:" or "?>");
        string text = kind is "?:" or "?>" ? $"({kind}(?:{body.Text}){Barrier})" : $"({kind}{body.Text})";
        return new(text, isLookaround || body.CanBeEmpty, isLookaround || body.IsFixed, IsGroup: true, capture);
    }

    private string ReadName() => _scanner.Take(char.IsAsciiLetterOrDigit) is [> '9', ..] name && _scanner.Skip(">")
        ? name
        : throw Invalid("a group name that is not an ASCII letter followed by letters and digits");

    private void ReadFlags()
    {
        _scanner.Skip("?");
        string added = _scanner.Take("idmsuxUc".Contains);
        string removed = _scanner.Skip("-") ? _scanner.Take("idmsuxUc".Contains).Replace("U", "Uu", StringComparison.Ordinal) : "";
        if (added.AsSpan().IndexOfAny("xUc") is var index and >= 0)
        {
            throw Unsupported($"the flag {added[index]}");
        }

        _flags = string.Concat(_flags.Union(added).Except(removed));
        if (Has('i') && Has('u'))
        {
            throw Unsupported("the flags i and u together");
        }
    }

    private (int Min, int Max)? ReadCount()
    {
        if (!_scanner.Skip("{"))
        {
            return _scanner.Skip("?") ? (0, 1) : _scanner.Skip("*") ? (0, Unbounded) : _scanner.Skip("+") ? (1, Unbounded) : null;
        }

        int? min = ReadNumber();
        int? max = _scanner.Skip(",") ? ReadNumber() ?? Unbounded : min;
        return min <= max && _scanner.Skip("}") ? (min.Value, max.Value) : throw Invalid("a '{' that does not start a count such as {2}, {2,} or {2,5}");

        int? ReadNumber() => _scanner.Take(char.IsAsciiDigit) is not { Length: > 0 } digits ? null
            : int.TryParse(digits, CultureInfo.InvariantCulture, out int number) && number <= MaxCount ? number
            : throw Unsupported($"a count above {MaxCount}");
    }

    private Fragment Repeat(Fragment item, int min, int max, List<CaptureGroup> groups)
    {
        bool isLazy = _scanner.Skip("?");
        bool isPossessive = !isLazy && _scanner.Skip("+");
        bool isLoop = (min, max) is not (0, 1);
        if (isLoop && item.CanBeEmpty)
        {
            // The two engines leave such a loop at different points.
            throw Unsupported("a repetition of something that can be empty, as in (a*)+");
        }

        if (_isInLookbehind && (isPossessive || max > MaxCountBehind || (isLoop && item.IsGroup)))
        {
            throw Unsupported("a lookbehind with an unbounded, possessive or group repetition");
        }

        foreach (CaptureGroup group in groups)
        {
            group.IsOptional = true;
            group.SurvivesBacktracking |= isPossessive || (isLoop && (group.IsFixedLoop || (item.IsFixed && group != item.Capture)));
        }

        item.Capture?.IsFixedLoop = isLoop && item.IsFixed;
        string count = max == Unbounded ? $"{{{min},}}" : $"{{{min},{max}}}";

        // In a possessive loop, Java does not even return to an earlier iteration to reach the minimum.
        string text = isPossessive ? $"(?>(?>{item.Text}{Barrier}){count}{Barrier})" : $"{item.Text}{count}{(isLazy ? "?" : "")}";
        return new(text, min == 0 || item.CanBeEmpty, item.IsFixed && min == max);
    }

    /// <summary>A translated part of the pattern.</summary>
    /// <param name="Text">In .NET's syntax.</param>
    /// <param name="CanBeEmpty">It may match without consuming a character.</param>
    /// <param name="IsFixed">It has neither alternatives nor variable counts. Java repeats such a group differently.</param>
    /// <param name="IsGroup">It is in parentheses.</param>
    /// <param name="Capture">Its own capture, if it is a capturing group.</param>
    private sealed record Fragment(string Text, bool CanBeEmpty, bool IsFixed, bool IsGroup = false, CaptureGroup? Capture = null);
}
