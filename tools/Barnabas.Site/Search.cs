namespace Barnabas.Site;

/// <summary>
/// Puts Pagefind's search into the pages that DocFX has written. DocFX's own search finds nothing if the query has a
/// word such as "a" or "the", and cannot lead to a heading or a member.
/// </summary>
internal static class Search
{
    private static readonly string[] ForContributors =
        ["CONTRIBUTING.html", "docs/architecture.html", "docs/decisions/", "docs/design/", "protocol/", "src/", "tests/"];

    /// <param name="path">The page's path from the site's root.</param>
    /// <param name="html">The page.</param>
    public static string AddTo(string path, string html)
    {
        string bundle = $"./{string.Concat(Enumerable.Repeat("../", path.Count('/')))}pagefind/pagefind-component-ui";
        // As a module, the script would not know its own address, and would look for the index at the host's root.
        html = InsertAfter(html, "</title>", $"""<link rel="stylesheet" href="{bundle}.css"><script defer src="{bundle}.js"></script>""");
        html = InsertAfter(html, """<div id="navbar">""", "<pagefind-modal-trigger></pagefind-modal-trigger>");
        html = InsertAfter(html, "</main>", "<pagefind-modal></pagefind-modal>");
        if (ForContributors.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal)))
        {
            return html;
        }

        // The API's many short pages would otherwise push the guides out of the first results.
        string weight = path.StartsWith("api/", StringComparison.Ordinal) ? "0.3" : "1";
        return InsertAfter(html, "<article", $" data-pagefind-body data-pagefind-weight=\"{weight}\"");

        string InsertAfter(string text, string marker, string addition)
        {
            int position = text.IndexOf(marker, StringComparison.Ordinal);
            return position >= 0
                ? text.Insert(position + marker.Length, addition)
                : throw new SiteException($"{path} has no {marker}. If DocFX's template has changed, adapt Search.cs.");
        }
    }
}
