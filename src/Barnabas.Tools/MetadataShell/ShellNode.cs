using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.MetadataShell;

/// <summary>A file or directory of the shell. A directory creates its children when they are first needed. Owned by one run.</summary>
internal sealed class ShellNode
{
    private readonly Lazy<SortedDictionary<string, ShellNode>>? _children;
    private readonly Func<string, ShellNode?>? _unlisted;

    private ShellNode(string text) => Text = text;

    private ShellNode(IEnumerable<(string Name, ShellNode Node)> children, Func<string, ShellNode?>? unlisted)
    {
        _children = new(() => ByName(children));
        _unlisted = unlisted;
    }

    /// <summary>The content of a file; null for a directory.</summary>
    public string? Text { get; }

    public bool IsDirectory => Text is null;

    /// <summary>The children, sorted by name.</summary>
    public IEnumerable<KeyValuePair<string, ShellNode>> Children => _children?.Value ?? [];

    public static ShellNode File(string text) => new(PrintableText.Line(text));

    public static ShellNode MultilineFile(string text) => new(text);

    /// <param name="children">Enumerated at most once, when the directory is first opened.</param>
    /// <param name="unlisted">Finds children that can be named although they are not listed.</param>
    public static ShellNode Directory(IEnumerable<(string Name, ShellNode Node)> children, Func<string, ShellNode?>? unlisted = null) =>
        new(children, unlisted);

    public ShellNode? Child(string name) => _children?.Value.GetValueOrDefault(name) ?? _unlisted?.Invoke(name);

    /// <summary>Different things can have one name, such as resources of unknown types. A repetition gets <c>~</c> and a number.</summary>
    private static SortedDictionary<string, ShellNode> ByName(IEnumerable<(string Name, ShellNode Node)> children)
    {
        SortedDictionary<string, ShellNode> byName = new(StringComparer.Ordinal);
        int repetitions = 0;
        foreach (var (given, node) in children)
        {
            string name = PrintableText.Line(given);
            string unique = name;
            while (!byName.TryAdd(unique, node))
            {
                unique = $"{name}~{++repetitions}";
            }
        }

        return byName;
    }
}
