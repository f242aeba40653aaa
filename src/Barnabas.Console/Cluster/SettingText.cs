using System.Net;
using System.Text.RegularExpressions;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Turns the HTML in which Apache Kafka describes its settings into plain text. Stateless.</summary>
internal static partial class SettingText
{
    /// <summary>Only known tags are removed, because placeholders such as &lt;listenerName&gt; look like tags too.</summary>
    public static string? Plain(string? html) => html is null
        ? null
        : WebUtility.HtmlDecode(Breaks().Replace(InlineTag().Replace(html, ""), " ")).Trim();

    [GeneratedRegex(@"</?(a|b|i|u|em|strong|code|tt|span|sup|sub)(\s[^<>]*)?/?>", RegexOptions.IgnoreCase)]
    private static partial Regex InlineTag();

    [GeneratedRegex(@"(\s|</?(p|br|ul|ol|li|dl|dt|dd|pre|div|table|tr|td|th|h\d)(\s[^<>]*)?/?>)+", RegexOptions.IgnoreCase)]
    private static partial Regex Breaks();
}
