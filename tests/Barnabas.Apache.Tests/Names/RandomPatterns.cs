namespace Barnabas.Apache.Tests.Names;

/// <summary>Generates Java's regular expressions, most of them valid, and short texts that they often match.</summary>
internal sealed class RandomPatterns(Random random)
{
    private static readonly string[] Atoms =
    [
        "a", "a", "a", "b", "b", "ab", "A", "1", ",", "_", "ü", "😀", ".", ".", ".",
        "]", "}", " ", "#", "-", @"\w", @"\W", @"\d", @"\D", @"\s", @"\S", @"\h", @"\V", @"\n", @"\r",
        @"\.", @"\x61", @"\x{1F600}", @"\uD83D\uDE00", @"\u0041", @"\0141", @"\cJ",
        @"\Qa.\E", @"\Q\E", @"\p{Alpha}", @"\p{Lower}", @"\P{Upper}", @"\p{Punct}", "[ab]", "[^a]",
    ];

    private static readonly string[] Rare =
    [
        "^", "^", "$", "$", @"\A", @"\z", @"\Z", @"\b", @"\B", @"\1", @"\2", @"\11",
        @"\k<n>", "(?i)", "(?-i)", "(?m)", "(?s)", "(?d)", "(?md)", @"\p{Lu}", @"\P{IsL}", @"\pN",
        "(", ")", "[", "{", "*", @"\", @"\Q", @"\E", @"\R", "(?x)", "(?U)", @"\y",
    ];

    private static readonly string[] Members =
        ["a", "b", "A", "a-c", "A-b", "ü", "😀", "😀-🙏", "-", "^", "]", "&", "&&", "&&", @"\w", @"\S", @"\d", @"\v", @"\Q-\E", @"\p{Lower}", ":"];
    private static readonly string[] Groups = ["(", "(", "(", "(", "(?:", "(?:", "(?<n>", "(?=", "(?!", "(?<=", "(?<!", "(?>", "(?i:", "(?s-i:"];
    private static readonly string[] Counts = ["?", "*", "+", "?", "*", "+", "{2}", "{1,2}", "{0,2}", "{2,}", "{2,4}", "{1}", "{0}"];
    private static readonly string[] Letters =
        ["A", "B", "1", ",", "_", "-", ".", "&", "]", " ", "\n", "\r", "\r\n", "\u0085", "\u00A0", "ü", "Ü", "\u0301", "٣", "\u212A", "😀"];

    /// <summary>Half of the patterns have few different characters, so that their texts match in several ways and backtracking matters.</summary>
    private bool _isDense;

    public int GroupCount { get; private set; }

    public string Pattern()
    {
        (GroupCount, _isDense) = (0, random.Next(2) == 0);
        return Alternatives(0);
    }

    public string Text() => Several(0, 7, () => random.Next(_isDense ? 20 : 4) == 0 ? Pick(Letters) : Pick("a", "a", "b"));

    public string Pick(params string[] choices) => choices[random.Next(choices.Length)];

    public string Several(int fewest, int most, Func<string> one) => string.Concat(Enumerable.Range(0, random.Next(fewest, most + 1)).Select(_ => one()));

    private string Alternatives(int depth) =>
        Several(random.Next(12) == 0 ? 0 : 1, 3, () => Item(depth)) + (random.Next(5) == 0 ? "|" + Alternatives(depth) : "");

    private string Item(int depth) => random.Next(20) switch
    {
        < 4 or >= 11 when _isDense && random.Next(15) > 0 => Pick("a", "a", "b", ".", "[ab]", "[^a]") + Count(),
        < 2 => Pick(Rare),
        < 4 => Class(0) + Count(),
        < 11 when depth < 2 || (depth < 4 && random.Next(4) == 0) => Group(depth) + Count(),
        _ => Pick(Atoms) + Count(),
    };

    private string Group(int depth)
    {
        string start = Pick(Groups);
        GroupCount += start is "(" or "(?<n>" ? 1 : 0;
        return $"{start}{Alternatives(depth + 1)})";
    }

    private string Class(int depth) => $"[{Pick("", "", "^")}{Several(1, 4, () => depth < 2 && random.Next(5) == 0 ? Class(depth + 1) : Pick(Members))}]";

    private string Count() => random.Next(_isDense ? 2 : 3) == 0 ? Pick(Counts) + Pick("", "", "", "?", "+") : "";
}
