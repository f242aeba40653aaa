namespace Barnabas.Site;

/// <summary>The pages of the site: the README, the changelog, everything in docs, and each page that those lead to.</summary>
internal sealed class Manual
{
    private readonly Checkout _checkout;
    private readonly Dictionary<string, Page> _pages = [];

    public Manual(Checkout checkout)
    {
        _checkout = checkout;
        foreach (string path in checkout.Files("docs", "*.md").Concat(["README.md", "CHANGELOG.md"]))
        {
            Add(path);
        }
    }

    public IEnumerable<Page> Pages => _pages.Values;

    public Page this[string path] => _pages[path];

    /// <summary>The page to which a link leads, or null if the link leads to another kind of file.</summary>
    public Page? PageAt(Page from, string url) => _pages.GetValueOrDefault(TargetOf(from, url));

    /// <summary>The page's Markdown, in which links to pages stay on the site, and the others lead to the repository.</summary>
    public string ForSite(Page page) => page.ForDocfx(url =>
    {
        string target = TargetOf(page, url);
        string anchor = url.Contains('#') ? url[url.IndexOf('#')..] : "";
        if (_pages.ContainsKey(target))
        {
            // To DocFX, a tilde is the directory of docfx.json.
            return $"~/{Page.OnSite(target)}{anchor}";
        }

        return _checkout.SourceUrl is { } source ? source + target + anchor : null;
    });

    private void Add(string path)
    {
        if (_pages.ContainsKey(path) || !path.EndsWith(".md", StringComparison.Ordinal))
        {
            return;
        }

        var page = new Page(path, File.ReadAllText(_checkout.FullPath(path)));
        _pages.Add(path, page);
        foreach (var link in page.Links())
        {
            Add(TargetOf(page, link.Url!));
        }
    }

    /// <summary>As on GitHub, a link to a folder shows the folder's README.</summary>
    private string TargetOf(Page from, string url)
    {
        string target = _checkout.FullPath(Path.Combine(from.Path, "..", url.Split('#')[0]));
        if (!Path.Exists(target))
        {
            throw new SiteException($"{from.Path} has a link to {url}, which does not exist. Correct the link.");
        }

        string readme = Path.Combine(target, "README.md");
        return _checkout.Relative(File.Exists(readme) ? readme : target);
    }
}
