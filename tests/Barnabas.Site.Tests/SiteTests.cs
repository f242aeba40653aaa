using AngleSharp.Html.Dom;
using AngleSharp.Html.Parser;
using Microsoft.Playwright;

namespace Barnabas.Site.Tests;

/// <summary>The whole site, in a browser that can reach nothing but loopback.</summary>
public sealed class SiteTests(ServedSite site) : IClassFixture<ServedSite>
{
    private const string Results = "pagefind-modal .pf-result-title a";

    [Theory]
    [InlineData("sizing", "docs/operate/sizing.html")]
    [InlineData("rolling upgrade", "docs/operate/upgrading.html")]
    [InlineData("disaster recovery", "docs/operate/backups.html")]
    [InlineData("exactly once", "docs/develop/guarantees.html")]
    [InlineData("DeleteTopicsAsync", "api/Barnabas.Client.Administration.AdminClient.html")]
    [InlineData("size a cluster", "docs/operate/sizing.html")]
    public async Task A_search_shows_the_right_page_among_the_first_three(string query, string expected)
    {
        Storm.Require();
        await site.VisitAsync("docs/develop/producing.html", async page =>
        {
            await page.GetByRole(AriaRole.Button, new() { Name = "Search" }).First.ClickAsync();
            await page.Locator("pagefind-modal input").FillAsync(query);
            await page.Locator(Results).Nth(1).WaitForAsync();
            string[] found = await page.Locator(Results).EvaluateAllAsync<string[]>("links => links.map(link => link.href)");
            Assert.Contains(site.Url + expected, found.Take(3));
        });
    }

    [Fact]
    public async Task The_diagrams_are_drawn()
    {
        Storm.Require();
        var pages = Pages().Select(static page => (Path: page.Key, Diagrams: page.Value.QuerySelectorAll(".lang-mermaid").Length))
            .Where(static page => page.Diagrams > 0).ToList();
        Assert.Contains(pages, static page => page.Path == "docs/concepts.html");
        foreach ((string path, int diagrams) in pages)
        {
            await site.VisitAsync(path, page => Assertions
                .Expect(page.Locator("pre.mermaid > svg[aria-roledescription]:not([aria-roledescription=error])"))
                .ToHaveCountAsync(diagrams, new() { Timeout = 60_000 }));
        }
    }

    [Fact]
    public void Every_link_within_the_site_leads_to_its_file_and_heading()
    {
        Storm.Require();
        Dictionary<string, IHtmlDocument> pages = Pages();
        var root = new Uri(site.Url);
        IEnumerable<string> dead =
            from page in pages
            from element in page.Value.QuerySelectorAll("[href], [src]")
            let url = new Uri(new Uri(root, page.Key), element.GetAttribute("href") ?? element.GetAttribute("src"))
            where url.Authority == root.Authority && !Exists(url)
            select $"{page.Key}: {url}";
        Assert.False(dead.Any(), string.Join('\n', dead));

        bool Exists(Uri url)
        {
            string path = Uri.UnescapeDataString(root.MakeRelativeUri(url).ToString().Split('#')[0]);
            return url.Fragment is ['#', _, ..]
                ? pages.GetValueOrDefault(path)?.GetElementById(Uri.UnescapeDataString(url.Fragment[1..])) is not null
                : root.IsBaseOf(url) && File.Exists(Path.Combine(ServedSite.Directory, path));
        }
    }

    [Fact]
    public void The_search_and_the_API_reference_leave_out_the_internals()
    {
        Storm.Require();
        Dictionary<string, IHtmlDocument> pages = Pages();
        Assert.NotNull(pages["docs/operate/disks.html"].QuerySelector("[data-pagefind-body]"));
        Assert.Null(pages["docs/design/storage.html"].QuerySelector("[data-pagefind-body]"));
        Assert.Contains("api/Barnabas.Protocol.Errors.ErrorCode.html", pages.Keys);
        Assert.DoesNotContain("api/Barnabas.Protocol.Messages.FetchRequest.html", pages.Keys);
        Assert.Contains("api/Barnabas.Broker.KafkaBroker.html", pages.Keys);
        Assert.DoesNotContain(pages.Keys, static page => page.StartsWith("api/Barnabas.Broker.Requests.", StringComparison.Ordinal));
    }

    private static Dictionary<string, IHtmlDocument> Pages() =>
        Directory.EnumerateFiles(ServedSite.Directory, "*.html", SearchOption.AllDirectories).ToDictionary(
            static file => Path.GetRelativePath(ServedSite.Directory, file).Replace('\\', '/'),
            static file => new HtmlParser().ParseDocument(File.ReadAllText(file)));
}
