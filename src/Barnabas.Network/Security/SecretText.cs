using System.Text.RegularExpressions;

namespace Barnabas.Network.Security;

/// <summary>Finds secrets in the values of settings that are not secret themselves. Stateless.</summary>
internal static partial class SecretText
{
    public const string Hidden = "[hidden]";

    /// <summary>
    /// Hides the credentials in a URL, and the rest of the text from where a secret begins. A stray backslash or a lost line break makes the next setting part of
    /// a value.
    /// </summary>
    public static string Redact(string text) =>
        text.AsSpan().ContainsAny("@=:") || text.Contains("-----", StringComparison.Ordinal) ? Secret().Replace(text, Hidden) : text;

    [GeneratedRegex(
        """
        (?<=https?://) [^/:@\s]+ : \S* (?=@)
        | (?<=://) [^/?\#\s]+ (?=@)
        | (?<=[?&] [\w.-]{0,40} (password|secret|token|key|sig|signature) =) [^&\s]+
        | (?<=(?<![?&] [\w.-]{0,40}) (password|passphrase|secret|secret\.key|master\.key|jaas\.config|superDigest) [ ]? =) (?!\[hidden\]) .+
        | (?<=(secret\.access\.key|session\.token|account\.key|sas\.token|connection\.string) [ \t]{0,80} [=:]) (?!\[hidden\]) .+
        | (?<=PRIVATE [ ] KEY-----) (?!\[hidden\]) .+
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Secret();
}
