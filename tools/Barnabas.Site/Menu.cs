using System.Text.Json.Nodes;
using Markdig.Syntax;

namespace Barnabas.Site;

/// <summary>The menu beside each page. It follows the manual's index, so that nobody has to keep a second list.</summary>
internal static class Menu
{
    private const string Index = "docs/README.md";
    private const string FirstSection = "Start";
    private const string ContributorsSection = "Contribute";

    /// <summary>Returns a table of contents for DocFX: the index's headings, each with the pages that it links to.</summary>
    public static JsonArray Of(Manual manual)
    {
        Page index = manual[Index];
        HeadingBlock[] headings = [.. index.Document.Descendants<HeadingBlock>().Where(static block => block.Level == 2)];
        var entries =
            from link in index.Links()
            let page = manual.PageAt(index, link.Url!)
            where page is not null
            let heading = headings.LastOrDefault(block => block.Span.Start < link.Span.Start)
            select (Section: heading is null ? FirstSection : Page.TextOf(heading), Page: page);

        var sections = entries.Prepend((Section: FirstSection, Page: index))
            .DistinctBy(static entry => entry.Page)
            .GroupBy(static entry => entry.Section, static entry => entry.Page)
            .Where(static section => section.Key != ContributorsSection);
        return [.. sections.Select(Section)];
    }

    private static JsonObject Section(IGrouping<string, Page> pages) =>
        new() { ["name"] = pages.Key, ["items"] = new JsonArray([.. pages.Select(Entry)]) };

    private static JsonObject Entry(Page page) => new() { ["name"] = page.Title, ["href"] = $"~/{Page.OnSite(page.Path)}" };
}
