namespace Barnabas.Broker.Tests.Documentation;

/// <summary>A generated part of a hand-written page. It sits between two markers that carry its name. Stateless.</summary>
internal static class GeneratedSection
{
    /// <summary>Returns the page with new content between the markers of a section.</summary>
    /// <exception cref="FormatException">The page lacks one of the markers.</exception>
    public static string Replace(string page, string section, string content)
    {
        (int start, int end) = Find(page, section);
        return $"{page[..start]}\n{content.Trim('\n')}\n{page[end..]}";
    }

    private static (int Start, int End) Find(string page, string section)
    {
        string begin = $"<!-- begin generated: {section} -->";
        int start = page.IndexOf(begin, StringComparison.Ordinal);
        int end = page.IndexOf($"<!-- end generated: {section} -->", StringComparison.Ordinal);
        return start >= 0 && end > start ? (start + begin.Length, end) : throw new FormatException($"The page has no markers for the generated section '{section}'.");
    }
}
