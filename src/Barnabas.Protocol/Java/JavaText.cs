using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;

namespace Barnabas.Protocol.Java;

/// <summary>
/// Java's string methods, for text that names a principal, a resource or a secret. .NET's methods of the same names treat more characters as white space, so
/// with them two names that differ in Apache Kafka could be the same here. Stateless.
/// </summary>
internal static class JavaText
{
    /// <summary>The characters of <c>\s</c> in a regular expression.</summary>
    public const string Whitespace = " \t\n\v\f\r";

    /// <summary><c>String.trim</c>: removes the characters up to U+0020 from both ends, and keeps others, such as the no-break space.</summary>
    public static string Trim(string text)
    {
        int start = text.AsSpan().IndexOfAnyExceptInRange('\0', ' ');
        return start < 0 ? "" : text[start..(text.AsSpan().LastIndexOfAnyExceptInRange('\0', ' ') + 1)];
    }

    /// <summary>Kafka's <c>Utils.isBlank</c>: null, or empty after <see cref="Trim"/>.</summary>
    public static bool IsBlank([NotNullWhen(false)] string? text) => !text.AsSpan().ContainsAnyExceptInRange('\0', ' ');

    /// <summary>Splits a list, trims each item, and drops the empty ones.</summary>
    public static string[] Items(string? list, char separator) => [.. (list ?? "").Split(separator).Select(Trim).Where(static item => item.Length > 0)];

    /// <summary><c>Integer.parseInt</c> and its relatives: an optional sign and the decimal digits of any script, without white space.</summary>
    public static bool TryParse<T>(string? text, out T number)
        where T : struct, IBinaryInteger<T>
    {
        string ascii = string.Concat((text ?? "").Select(static c => char.IsDigit(c) ? (char)('0' + char.GetNumericValue(c)) : c is '+' or '-' ? c : '?'));
        return T.TryParse(ascii, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }
}
