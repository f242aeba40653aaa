namespace Barnabas.Protocol.Tests.Java;

/// <summary>Patterns that .NET reads differently from Java, or not at all.</summary>
internal static class PatternCases
{
    /// <summary>A pattern, a replacement, a text, whether the whole text matches, and the text with all matches replaced.</summary>
    public static TheoryData<string, string, string, bool, string> All => new()
    {
        { "(?<name>a)(b)", "$1-$2-${name}", "ab", true, "a-b-a" },
        { @"(?<name>a)(b)\1\k<name>", "x", "abaa", true, "x" },
        { "(a)", @"$11\$1\n", "a", true, "a1$1n" },
        { "(a)|b", "[$1]", "b", true, "[]" },
        { @"\w+", "x", "müller", false, "xüx" },
        { @"\d", "x", "1٣", false, "x٣" },
        { @"\s", "x", " \u00A0\u0085", false, "x\u00A0\u0085" },
        { @"\h\v", "x", "\u00A0\n", true, "x" },
        { @"\b", "|", "ü\u0301a\u203Fb", false, "|ü\u0301a|\u203F|b|" },
        { ".", "x", "a\r\u0085\u2028", false, "x\r\u0085\u2028" },
        { "(?s).", "x", "\r", true, "x" },
        { "(?d).", "x", "\r\n", false, "x\n" },
        { "^.$", "x", "😀", true, "x" },
        { "[😀-🙏]{2}", "x", "😁😂", true, "x" },
        { "a$", "x", "a\r\n", false, "x\r\n" },
        { "(?m)^", ">", "a\r\nb\rc\n", false, ">a\r\n>b\r>c\n" },
        { "(?i)kü", "x", "Kü \u212Aü kÜ", false, "x \u212Aü kÜ" },
        { "(a(?i)b|c)d", "x", "aBd Cd CD", false, "x x CD" },
        { @"\p{Alpha}\p{Punct}", "x", "a$ü!", false, "xü!" },
        { @"\p{Lu}\pL\P{IsN}", "x", "Üß-", true, "x" },
        { "[[:alpha:]]", "x", "ab:", false, "xbx" },
        { "[a-z&&[^d]]", "x", "cde&", false, "xdx&" },
        { "[a-c-[b]]", "x", "ab-", false, "xxx" },
        { "[^a[b]]", "x", "abc", false, "abx" },
        { "a*+a", "x", "aa", false, "aa" },
        { "(?:a|ab){2}+", "x", "aba", false, "aba" },
        { "(?>a{0,2})?a", "x", "a", true, "x" },
        { "(?>b+){2}", "x", "bb", false, "bb" },
        { @"(?>\w+?-*+)\s", "x", "ab ", false, "ax" },
        { "(?:a{2,4})+", "x", "aaaaa", true, "xa" },
        { @"\Q.*\E+", "x", ".**", true, "x" },
        { @"\0101\x{41}\_", "x", "AA_", true, "x" },
        { "a|ab", "x", "ab", true, "xb" },
        { "(.*)", "<$1>", "a", true, "<a><>" },
    };
}
