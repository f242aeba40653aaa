namespace Barnabas.Site.Tests;

public sealed class ManualTests : IDisposable
{
    private const string Source = "https://example.com/owner/name/blob/v1.0.0/";

    private readonly TemporaryDirectory _root = new();

    public ManualTests()
    {
        Write("README.md", "# Home");
        Write("CHANGELOG.md", "# Changelog");
        Write("docs/README.md", "# Index");
        Write("docs/operate/disks.md", "# Disks");
        Write("samples/README.md", "# Samples");
        Write("src/Log.cs", "");
    }

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("[a](disks.md#full)", "[a](~/docs/operate/disks.md#full)")]
    [InlineData("[a](../README.md) and [b](../../samples)", "[a](~/docs/index.md) and [b](~/samples/index.md)")]
    [InlineData("[a](../../src/Log.cs#L3)", $"[a]({Source}src/Log.cs#L3)")]
    [InlineData("| x |\n|---|\n| `y` [a](disks.md) |", "| x |\n|---|\n| `y` [a](~/docs/operate/disks.md) |")]
    public void A_link_leads_to_the_page_on_the_site_or_to_the_repository(string text, string expected) =>
        Assert.Equal(expected, OnSite(text, Source));

    [Theory]
    [InlineData("[a](#here) [b](https://example.com/c.md) ![d](../console/e.png)")]
    [InlineData("`handlers[0](record)`\n\n    handlers[1](record)\n\n```\nhandlers[2](record)\n```")]
    public void Code_images_and_other_sites_stay_as_they_are(string text) => Assert.Equal(text, OnSite(text, Source));

    [Fact]
    public void Code_in_a_table_loses_the_backslash_that_only_GitHub_needs() => Assert.Equal(
        "| x |\n|---|\n| `a|b` [c](~/docs/operate/disks.md) |\n\n`d\\|e`",
        OnSite("| x |\n|---|\n| `a\\|b` [c](disks.md) |\n\n`d\\|e`", Source));

    [Fact]
    public void Without_a_remote_a_link_to_a_source_file_becomes_its_text() =>
        Assert.Equal("See the `Log` class.", OnSite("See [the `Log` class](../../src/Log.cs).", sourceUrl: null));

    [Fact]
    public void The_changelog_is_a_page_even_if_nothing_links_to_it() =>
        Assert.Equal("Changelog", new Manual(new Checkout(_root.Path, "debug", Source))["CHANGELOG.md"].Title);

    [Fact]
    public void A_dead_link_stops_the_build_and_is_named()
    {
        var error = Assert.Throws<SiteException>(() => OnSite("[a](gone.md)", Source));
        Assert.StartsWith("docs/operate/nodes.md has a link to gone.md", error.Message);
    }

    [Fact]
    public void The_menu_has_the_index_without_the_pages_for_contributors()
    {
        Write("docs/design/storage.md", "# The log");
        Write("docs/concepts.md", "# `ssl` settings");
        Write("docs/README.md", """
            # Index
            ## Operate
            [a](operate/disks.md), [b](operate/disks.md#full), [c](../src/Log.cs), [d](concepts.md)
            ## Contribute
            [e](design/storage.md)
            """);

        var menu = Menu.Of(new Manual(new Checkout(_root.Path, "debug", Source)));

        Assert.Equal(
            ["Start: Index", "Operate: Disks", "Operate: ssl settings"],
            from section in menu from entry in section!["items"]!.AsArray() select $"{section["name"]}: {entry!["name"]}");
    }

    private string OnSite(string text, string? sourceUrl)
    {
        Write("docs/operate/nodes.md", text);
        var manual = new Manual(new Checkout(_root.Path, "debug", sourceUrl));
        return manual.ForSite(manual["docs/operate/nodes.md"]);
    }

    private void Write(string path, string text)
    {
        string file = Path.Combine(_root.Path, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }
}
