using System.Text;
using Markdig;
using Markdig.Extensions.Tables;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Barnabas.Site;

/// <summary>A Markdown file of the repository, and its links to other files.</summary>
internal sealed class Page(string path, string markdown)
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UsePreciseSourceLocation().Build();

    public string Path => path;

    public MarkdownDocument Document { get; } = Markdown.Parse(markdown, Pipeline);

    public string Title => TextOf(Document.Descendants<HeadingBlock>().First());

    /// <summary>A README becomes the index of its folder. Every other page keeps its path.</summary>
    public static string OnSite(string path) =>
        System.IO.Path.GetFileName(path) == "README.md" ? path[..^"README.md".Length] + "index.md" : path;

    public static string TextOf(HeadingBlock heading) => string.Concat(
        heading.Inline!.Descendants<LeafInline>().Select(static part => (part as CodeInline)?.Content ?? part.ToString()));

    /// <summary>The links to other files of the repository, in the order of the text.</summary>
    public IEnumerable<LinkInline> Links() => Document.Descendants<LinkInline>()
        .Where(static link => link is { IsImage: false, Url: [not '#', ..] } && !link.Url.Contains(':'));

    /// <summary>Returns the Markdown for DocFX, with another URL in each link. A link whose URL becomes null is left as text.</summary>
    public string ForDocfx(Func<string, string?> replaceUrl)
    {
        IEnumerable<(SourceSpan Old, string New)> links =
            from link in Links()
            let url = replaceUrl(link.Url!)
            select url is null ? (link.Span, TextAt(link.LabelSpan)) : (link.UrlSpan, url);

        // GitHub needs a backslash before a pipe in a table's code, and DocFX would show that backslash.
        IEnumerable<(SourceSpan Old, string New)> pipes =
            from table in Document.Descendants<Table>()
            from code in table.Descendants<CodeInline>()
            where code.Content.Contains('|')
            select (code.Span, TextAt(code.Span).Replace(@"\|", "|"));

        var text = new StringBuilder(markdown);
        // From the end, so that the earlier positions stay valid.
        foreach ((SourceSpan old, string replacement) in links.Concat(pipes).OrderByDescending(static edit => edit.Old.Start))
        {
            text.Remove(old.Start, old.Length).Insert(old.Start, replacement);
        }

        return text.ToString();
    }

    private string TextAt(SourceSpan span) => markdown.Substring(span.Start, span.Length);
}
