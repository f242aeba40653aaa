using System.Globalization;

namespace Barnabas.Protocol.Java;

/// <summary>The character classes that have a name in Java's regular expressions. Stateless.</summary>
internal static class NamedClasses
{
    /// <summary>Unicode's abbreviations, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] CategoryNames = "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    private static readonly Lazy<ILookup<string, (int From, int To)>> Categories = new(
        static () => CategoryRuns().ToLookup(static run => CategoryNames[(int)run.Category], static run => (run.From, run.To)));

    /// <summary>The class of an escape such as <c>\w</c> or <c>\W</c>; null for any other letter.</summary>
    public static CodePointSet? OfEscape(char letter) => letter switch
    {
        'd' => Ranges("09"),
        'w' => Ranges("09AZaz__"),
        's' => CodePointSet.Of(JavaText.Whitespace),
        'h' => CodePointSet.Union(CodePointSet.Of(" \t\u00A0\u1680\u180E\u202F\u205F\u3000"), Ranges("\u2000\u200A")),
        'v' => Ranges("\n\r\u0085\u0085\u2028\u2029"),
        'D' or 'W' or 'S' or 'H' or 'V' => OfEscape(char.ToLowerInvariant(letter))!.Complement(),
        _ => null,
    };

    /// <summary>The class <c>\p{name}</c>; null unless it is a POSIX class or a general category.</summary>
    public static CodePointSet? OfProperty(string name, bool ignoresCase) => name switch
    {
        "Lower" or "Upper" when ignoresCase => Ranges("AZaz"),
        "Lower" => Ranges("az"),
        "Upper" => Ranges("AZ"),
        "Alpha" => Ranges("AZaz"),
        "Digit" => Ranges("09"),
        "Alnum" => Ranges("09AZaz"),
        "XDigit" => Ranges("09AFaf"),
        "Punct" => Ranges("!/:@[`{~"),
        "Graph" => Ranges("!~"),
        "Print" => Ranges(" ~"),
        "Blank" => CodePointSet.Of(" \t"),
        "Space" => OfEscape('s'),
        "Cntrl" => Ranges("\0\u001F\u007F\u007F"),
        "ASCII" => Ranges("\0\u007F"),
        "IsLetter" => OfCategory("L", ignoresCase),
        ['I', 's', .. var category] => OfCategory(category, ignoresCase),
        _ => OfCategory(name.Split('=') is ["gc" or "general_category", var category] ? category : name, ignoresCase),
    };

    private static CodePointSet? OfCategory(string name, bool ignoresCase)
    {
        string[] members = name == "LC" || (ignoresCase && name is "Lu" or "Ll" or "Lt")
            ? ["Lu", "Ll", "Lt"]
            : Array.FindAll(CategoryNames, category => category == name || category[..1] == name);
        return members.Length == 0 ? null : new(members.SelectMany(static category => Categories.Value[category]));
    }

    /// <param name="ends">The first and the last character of each range.</param>
    private static CodePointSet Ranges(string ends) => new(ends.Chunk(2).Select(static pair => ((int)pair[0], (int)pair[1])));

    private static IEnumerable<(UnicodeCategory Category, int From, int To)> CategoryRuns()
    {
        for (int from = 0, next = 1; from <= CodePointSet.Last; from = next++)
        {
            UnicodeCategory category = CharUnicodeInfo.GetUnicodeCategory(from);
            while (next <= CodePointSet.Last && CharUnicodeInfo.GetUnicodeCategory(next) == category)
            {
                next++;
            }

            yield return (category, from, next - 1);
        }
    }
}
