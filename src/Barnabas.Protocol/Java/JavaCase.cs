using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Protocol.Java;

/// <summary>
/// <c>String.toUpperCase</c> and <c>toLowerCase</c> in English. Java applies Unicode's full case mapping, in which <c>ß</c> becomes <c>SS</c>, whereas .NET
/// maps one character to one. Stateless.
/// </summary>
internal static partial class JavaCase
{
    /// <summary>Unicode's special casing: each item is a character followed by its upper case. .NET also leaves out the dotless i and the long s.</summary>
    private const string SpecialUpperCases =
        "\u0131I \u017FS " +
        "\u00DFSS \u0149\u02BCN \u01F0J\u030C \u0390\u0399\u0308\u0301 \u03B0\u03A5\u0308\u0301 \u0587\u0535\u0552 \u1E96H\u0331 \u1E97T\u0308 " +
        "\u1E98W\u030A \u1E99Y\u030A \u1E9AA\u02BE \u1F50\u03A5\u0313 \u1F52\u03A5\u0313\u0300 \u1F54\u03A5\u0313\u0301 \u1F56\u03A5\u0313\u0342 " +
        "\u1F80\u1F08\u0399 \u1F81\u1F09\u0399 \u1F82\u1F0A\u0399 \u1F83\u1F0B\u0399 \u1F84\u1F0C\u0399 \u1F85\u1F0D\u0399 \u1F86\u1F0E\u0399 " +
        "\u1F87\u1F0F\u0399 \u1F88\u1F08\u0399 \u1F89\u1F09\u0399 \u1F8A\u1F0A\u0399 \u1F8B\u1F0B\u0399 \u1F8C\u1F0C\u0399 \u1F8D\u1F0D\u0399 " +
        "\u1F8E\u1F0E\u0399 \u1F8F\u1F0F\u0399 \u1F90\u1F28\u0399 \u1F91\u1F29\u0399 \u1F92\u1F2A\u0399 \u1F93\u1F2B\u0399 \u1F94\u1F2C\u0399 " +
        "\u1F95\u1F2D\u0399 \u1F96\u1F2E\u0399 \u1F97\u1F2F\u0399 \u1F98\u1F28\u0399 \u1F99\u1F29\u0399 \u1F9A\u1F2A\u0399 \u1F9B\u1F2B\u0399 " +
        "\u1F9C\u1F2C\u0399 \u1F9D\u1F2D\u0399 \u1F9E\u1F2E\u0399 \u1F9F\u1F2F\u0399 \u1FA0\u1F68\u0399 \u1FA1\u1F69\u0399 \u1FA2\u1F6A\u0399 " +
        "\u1FA3\u1F6B\u0399 \u1FA4\u1F6C\u0399 \u1FA5\u1F6D\u0399 \u1FA6\u1F6E\u0399 \u1FA7\u1F6F\u0399 \u1FA8\u1F68\u0399 \u1FA9\u1F69\u0399 " +
        "\u1FAA\u1F6A\u0399 \u1FAB\u1F6B\u0399 \u1FAC\u1F6C\u0399 \u1FAD\u1F6D\u0399 \u1FAE\u1F6E\u0399 \u1FAF\u1F6F\u0399 \u1FB2\u1FBA\u0399 " +
        "\u1FB3\u0391\u0399 \u1FB4\u0386\u0399 \u1FB6\u0391\u0342 \u1FB7\u0391\u0342\u0399 \u1FBC\u0391\u0399 \u1FC2\u1FCA\u0399 \u1FC3\u0397\u0399 " +
        "\u1FC4\u0389\u0399 \u1FC6\u0397\u0342 \u1FC7\u0397\u0342\u0399 \u1FCC\u0397\u0399 \u1FD2\u0399\u0308\u0300 \u1FD3\u0399\u0308\u0301 " +
        "\u1FD6\u0399\u0342 \u1FD7\u0399\u0308\u0342 \u1FE2\u03A5\u0308\u0300 \u1FE3\u03A5\u0308\u0301 \u1FE4\u03A1\u0313 \u1FE6\u03A5\u0342 " +
        "\u1FE7\u03A5\u0308\u0342 \u1FF2\u1FFA\u0399 \u1FF3\u03A9\u0399 \u1FF4\u038F\u0399 \u1FF6\u03A9\u0342 \u1FF7\u03A9\u0342\u0399 " +
        "\u1FFC\u03A9\u0399 \uFB00FF \uFB01FI \uFB02FL \uFB03FFI \uFB04FFL \uFB05ST \uFB06ST \uFB13\u0544\u0546 \uFB14\u0544\u0535 \uFB15\u0544\u053B " +
        "\uFB16\u054E\u0546 \uFB17\u0544\u053D";

    private static readonly Dictionary<char, string> UpperCases = SpecialUpperCases.Split(' ').ToDictionary(static item => item[0], static item => item[1..]);

    public static string ToUpper(string text) => string.Concat(text.Select(static c => UpperCases.GetValueOrDefault(c) ?? c.ToString())).ToUpperInvariant();

    public static string ToLower(string text) =>
        (text.Contains('Σ') ? Word().Replace(text, WithFinalSigma) : text).Replace("\u0130", "i\u0307", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>A sigma has a different form if it is the last letter of a word, but not the only one.</summary>
    private static string WithFinalSigma(Match word) =>
        word.Value.LastIndexOf('Σ') is var sigma and > 0 && HasCase(word.Value[..sigma]) && !HasCase(word.Value[(sigma + 1)..])
        ? $"{word.ValueSpan[..sigma]}ς{word.ValueSpan[(sigma + 1)..]}"
        : word.Value;

    private static bool HasCase(string text) => text.EnumerateRunes().Any(static rune => Rune.GetUnicodeCategory(rune) <= UnicodeCategory.TitlecaseLetter);

    /// <summary>A word as Java finds it: letters and numbers, with some punctuation between two letters or two digits.</summary>
    [GeneratedRegex(
        """(?>[\p{L}\p{M}\p{N}\p{Cf}-[\u3005\u3041-\u30FE\u4E00-\u9FA5]]|(?<=[\p{L}\p{M}])[\p{Pd}\p{Pc}"'.](?=\p{L})|(?<=\p{N})["',.](?=\p{N}))+""")]
    private static partial Regex Word();
}
