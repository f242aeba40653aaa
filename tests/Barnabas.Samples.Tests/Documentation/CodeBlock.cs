using System.Text.RegularExpressions;

namespace Barnabas.Samples.Tests.Documentation;

/// <summary>A block of C# on a page, and what the page says that it prints; null where it says nothing. Immutable.</summary>
public sealed partial record CodeBlock(string Page, int Line, string Source, string? Output)
{
    public static IEnumerable<CodeBlock> Of(string page) => In(page, Repository.Read(page));

    public static IEnumerable<CodeBlock> In(string page, string text)
    {
        return Blocks().Matches(text).Select(match => new CodeBlock(
            page,
            text.AsSpan(0, match.Index).Count('\n') + 1,
            match.Groups["source"].Value,
            match.Groups["output"] is { Success: true } output ? output.Value : null));
    }

    public override string ToString() => $"{Page}, line {Line}";

    [GeneratedRegex("^```csharp\n(?<source>.*?)^```\n(```text\n(?<output>.*?)^```\n)?", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Blocks();
}
