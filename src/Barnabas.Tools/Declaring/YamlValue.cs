using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Barnabas.Tools.Declaring;

/// <summary>
/// A node of a YAML file, with its place. A scalar stays text until its reader asks for a type, so a topic may be called <c>no</c>.
/// Every method throws a <see cref="ToolException"/> that names the file and the line. Immutable.
/// </summary>
internal sealed class YamlValue(string place, string name, object? content)
{
    private const int MaxDepth = 16;

    /// <summary>Such as <c>kafka.yaml:12</c>.</summary>
    public string Place => place;

    /// <summary>The key under which the node stands.</summary>
    public string Name => name;

    public string Text => content as string ?? throw Expected("one value");

    public IReadOnlyList<YamlValue> Items => content as List<YamlValue> ?? throw Expected("a list, such as [a, b] or []");

    public IEnumerable<YamlValue> Entries => Mapping.Values;

    public bool Flag => Text.ToUpperInvariant() switch
    {
        "TRUE" => true,
        "FALSE" => false,
        _ => throw Error($"{name} is '{Text}': write true or false."),
    };

    /// <summary>A setting's text.</summary>
    public string Setting => Text is ['0', >= '0' and <= '9', ..]
        ? throw Error($"{name} is '{Text}', which some programs read as an octal number: leave out the leading zero.")
        : Text;

    private OrderedDictionary<string, YamlValue> Mapping => content as OrderedDictionary<string, YamlValue> ?? throw Expected("keys with values, or {}");

    public YamlValue? this[string key] => Mapping.GetValueOrDefault(key);

    public static YamlValue Parse(string path, string text)
    {
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (line.TrimStart(' ').StartsWith('\t') && line.Trim() is [not '#', ..])
            {
                throw new ToolException($"{path}:{index + 1}: The line is indented with a tab. YAML needs spaces.");
            }

            if (line.Split('#', '"', '\'')[0].Contains('\u00A0', StringComparison.Ordinal))
            {
                throw new ToolException($"{path}:{index + 1}: The line has a no-break space (U+00A0). Type an ordinary space instead.");
            }
        }

        var parser = new Parser(new StringReader(text));
        Dictionary<AnchorName, object?> anchors = [];
        try
        {
            parser.Consume<StreamStart>();
            YamlValue? root = parser.TryConsume<DocumentStart>(out _) ? Read("The file", line: null, depth: 0) : null;
            parser.TryConsume<DocumentEnd>(out _);
            return parser.Accept<StreamEnd>(out _)
                ? root ?? throw new ToolException($"{path}:1: The file is empty. Nothing was changed.")
                : throw new ToolException($"{Here()}: A second document begins here. Give it a file of its own.");
        }
        catch (Exception failure) when (failure is YamlException or InvalidOperationException)
        {
            // The parser places the file's end behind its last line.
            long line = Math.Min((failure as YamlException)?.Start.Line ?? parser.Current?.Start.Line ?? 1, text.TrimEnd().Count('\n') + 1);
            throw new ToolException($"{path}:{line}: This is not valid YAML, or the file is cut off. {failure.Message}");
        }

        string Here() => $"{path}:{parser.Current!.Start.Line}";

        YamlValue Read(string key, string? line, int depth)
        {
            ParsingEvent first = parser.Consume<ParsingEvent>();
            string at = line ?? $"{path}:{first.Start.Line}";
            if (depth > MaxDepth || first is NodeEvent { Tag.IsEmpty: false })
            {
                throw new ToolException($"{at}: {(depth > MaxDepth ? "The file is nested too deeply." : "Put a value that begins with ! in quotes.")}");
            }

            object? value = first switch
            {
                AnchorAlias alias => anchors.TryGetValue(alias.Value, out object? known)
                    ? known
                    : throw new ToolException($"{at}: Put a value that begins with * in quotes, or define its anchor first."),
                Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" } => null,
                Scalar scalar => scalar.Value,
                SequenceStart => ReadItems(key, depth + 1),
                _ => ReadEntries(depth + 1),
            };
            if (first is NodeEvent { Anchor.IsEmpty: false } anchored)
            {
                anchors[anchored.Anchor] = value;
            }

            return new YamlValue(at, key, value);
        }

        List<YamlValue> ReadItems(string key, int depth)
        {
            List<YamlValue> items = [];
            while (!parser.TryConsume<SequenceEnd>(out _))
            {
                items.Add(Read($"An item of {key}", line: null, depth));
            }

            return items;
        }

        OrderedDictionary<string, YamlValue> ReadEntries(int depth)
        {
            OrderedDictionary<string, YamlValue> entries = [];
            while (!parser.TryConsume<MappingEnd>(out _))
            {
                YamlValue key = Read("A key", line: null, depth);
                if (!entries.TryAdd(key.Text, Read(key.Text, key.Place, depth)))
                {
                    throw key.Error($"{key.Text} appears twice. See also {entries[key.Text].Place}.");
                }
            }

            return entries;
        }
    }

    public ToolException Error(string message) => new($"{place}: {message}");

    public YamlValue Require(string key) => this[key] ?? throw Error($"{key} is missing.");

    public YamlValue Only(params string[] keys)
    {
        if (Entries.FirstOrDefault(entry => !keys.Contains(entry.Name)) is not { } unknown)
        {
            return this;
        }

        // Without a space after the colon, the key would include its value, which may be a secret.
        throw unknown.Error(unknown.Name.Split(':', '=', ' ') is [var key, _, ..]
            ? $"Write a colon and a space after {key}."
            : $"There is no key '{unknown.Name}': {Suggestion.For(unknown.Name, keys, $"the keys here are {string.Join(", ", keys)}")}");
    }

    public int Number(int min, int max) => int.TryParse(Setting, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
        ? number
        : throw Error($"{name} is '{Text}': write a whole number from {min} to {max}, in digits.");

    /// <summary>Gives the node's place to the errors of a reader that knows none.</summary>
    public void Locate(Action read)
    {
        try
        {
            read();
        }
        catch (Exception failure) when (failure is ToolException or UsageException)
        {
            throw Error(failure.Message);
        }
    }

    private ToolException Expected(string what) =>
        Error(content is null ? $"{name} has no value, or the file is cut off. Write {what}." : $"{name} must be {what}.");
}
