using Barnabas.Tools.Running;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using Mapping = System.Collections.Generic.OrderedDictionary<string, Barnabas.Tools.Declaring.YamlValue>;

namespace Barnabas.Tools.Declaring;

/// <summary>Turns the events of YamlDotNet's parser into values that know their lines. Resolves aliases and merge keys. Used once.</summary>
/// <remarks>
/// The library's <see cref="MergingParser"/> does not fit. It repeats an overridden key, which then looks like a duplicate, and it
/// merges the wrong values if two documents have anchors with the same name.
/// </remarks>
internal sealed class YamlReader
{
    /// <summary>The values that all aliases of a file stand for. A few nested aliases can stand for billions.</summary>
    public const int MaxAliasedValues = 2_000_000;

    private const int MaxDepth = 16;

    private static readonly TagName[] StandardTags =
        [.. "str int float bool seq map merge".Split(' ').Select(static name => new TagName($"tag:yaml.org,2002:{name}"))];

    private readonly string _path;
    private readonly string _text;
    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, (YamlValue Value, long Size)> _anchors = [];

    private long _writtenValues;
    private long _aliasedValues;

    private YamlReader(string path, string text)
    {
        _path = path;
        _text = text;
        _parser = new Parser(new StringReader(text));
    }

    /// <summary>Returns the documents that are not empty. Helm prints an empty one for each template without output.</summary>
    /// <exception cref="ToolException">The text is not valid, or has no such document.</exception>
    public static List<YamlValue> Read(string path, string text)
    {
        var reader = new YamlReader(path, text);
        reader.CheckCharacters();
        List<YamlValue> documents = reader.ReadDocuments();
        return documents.Count > 0 ? documents : throw reader.Error(line: 1, "The file is empty. Nothing was changed.");
    }

    private static bool IsNull(Scalar scalar) =>
        scalar is { Style: ScalarStyle.Plain, Tag.IsEmpty: true, Value: "" or "~" or "null" or "Null" or "NULL" };

    /// <summary>A mapping's own keys take precedence over merged ones, and an earlier source over a later one.</summary>
    private static void Merge(Mapping entries, YamlValue sources)
    {
        foreach (YamlValue source in sources.IsList ? sources.Items : [sources])
        {
            foreach (YamlValue entry in source.Entries)
            {
                entries.TryAdd(entry.Name, entry);
            }
        }
    }

    /// <summary>Refuses the characters that an editor shows otherwise than the parser reads them.</summary>
    private void CheckCharacters()
    {
        bool isJson = _text.AsSpan().TrimStart().StartsWith('{');
        foreach (var (index, line) in _text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None).Index())
        {
            if (!isJson && line.TrimStart(' ').StartsWith('\t') && line.Trim() is [not '#', ..])
            {
                throw Error(index + 1, "The line is indented with a tab. YAML needs spaces.");
            }

            if (line.Split('#', '"', '\'')[0].Contains('\u00A0', StringComparison.Ordinal))
            {
                throw Error(index + 1, "The line has a no-break space (U+00A0). Type an ordinary space instead.");
            }

            if (line.AsSpan().IndexOfAny('\u0085', '\u2028', '\u2029') is >= 0 and int at)
            {
                throw Error(index + 1, $"The line has U+{(int)line[at]:X4}, which only some programs take for a line break. Remove it.");
            }
        }
    }

    private List<YamlValue> ReadDocuments()
    {
        List<YamlValue> documents = [];
        try
        {
            _parser.Consume<StreamStart>();
            while (_parser.TryConsume<DocumentStart>(out _))
            {
                _anchors.Clear();
                YamlValue document = ReadValue("The file", depth: 0);
                _parser.Consume<DocumentEnd>();
                if (document.HasValue)
                {
                    documents.Add(document);
                }
            }

            _parser.Consume<StreamEnd>();
            return documents;
        }
        catch (Exception failure) when (failure is YamlException or InvalidOperationException)
        {
            // The parser places the file's end behind its last line.
            long line = (failure as YamlException)?.Start.Line ?? _parser.Current?.Start.Line ?? 1;
            int lastLine = _text.TrimEnd().ReplaceLineEndings("\n").Count('\n') + 1;
            throw Error(Math.Min(line, lastLine), $"This is not valid YAML, or the file is cut off. {failure.Message}");
        }
    }

    private YamlValue ReadValue(string name, int depth, YamlValue? key = null)
    {
        ParsingEvent first = _parser.Consume<ParsingEvent>();
        long line = key?.Line ?? first.Start.Line;
        if (first is AnchorAlias alias)
        {
            return Resolve(alias) with { Line = line, Name = name, Key = key };
        }

        if (depth > MaxDepth)
        {
            throw Error(first.Start.Line, "The file is nested too deeply.");
        }

        var node = (NodeEvent)first;
        if (!node.Tag.IsEmpty && !StandardTags.Contains(node.Tag))
        {
            throw Error(first.Start.Line, "Put a value that begins with ! in quotes.");
        }

        long valuesBefore = _writtenValues + _aliasedValues;
        _writtenValues++;
        YamlValue value = node switch
        {
            Scalar scalar => new YamlValue(_path, line, name, IsNull(scalar) ? null : scalar.Value) { Key = key, Form = FormOf(scalar) },
            SequenceStart start => new YamlValue(_path, line, name, ReadItems(start, name, depth + 1)) { Key = key },
            _ => new YamlValue(_path, line, name, ReadEntries(depth + 1)) { Key = key },
        };
        if (!node.Anchor.IsEmpty)
        {
            _anchors[node.Anchor] = (value, _writtenValues + _aliasedValues - valuesBefore);
        }

        return value;

        static TextForm FormOf(Scalar scalar) => scalar.Style switch
        {
            ScalarStyle.Plain when scalar.Start.Line != scalar.End.Line => TextForm.Joined,
            ScalarStyle.Plain => TextForm.Bare,
            _ => TextForm.Quoted,
        };
    }

    private YamlValue Resolve(AnchorAlias alias)
    {
        if (!_anchors.TryGetValue(alias.Value, out var anchored))
        {
            throw Error(alias.Start.Line, "Put a value that begins with * in quotes, or define its anchor earlier in the same document.");
        }

        _aliasedValues += anchored.Size;
        return _aliasedValues <= MaxAliasedValues
            ? anchored.Value
            : throw Error(alias.Start.Line, $"The aliases up to here stand for more than {MaxAliasedValues} values. Use fewer, or split the file.");
    }

    private List<YamlValue> ReadItems(SequenceStart start, string name, int depth)
    {
        List<YamlValue> items = [];
        string itemName = $"An item of {name}";
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(ReadValue(itemName, depth));
        }

        if (start.Style == SequenceStyle.Flow && items.Count > 1)
        {
            return items.ConvertAll(static item => item.Form == TextForm.Bare ? item with { Form = TextForm.BetweenCommas } : item);
        }

        return items;
    }

    private Mapping ReadEntries(int depth)
    {
        Mapping entries = [];
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            bool hasColon = !_parser.Accept<Scalar>(out var scalar) || _text.AsSpan((int)scalar.End.Index).TrimStart().StartsWith(':');
            YamlValue key = ReadValue("A key", depth);
            YamlValue entry = ReadValue(key.Text, depth, key);

            // Such a key is probably the rest of the previous value. The message does not quote it, because it may be secret.
            if (!hasColon && !entry.HasValue && entries.Count > 0 && !key.Text.Contains(':', StringComparison.Ordinal))
            {
                throw key.Error($"After {entries.GetAt(entries.Count - 1).Key} comes a key without a value. "
                    + "In braces, a comma ends a value, so put a value with a comma in quotes.");
            }

            if (!entries.TryAdd(key.Text, entry))
            {
                throw key.Error($"{key.Text} appears twice. See also {entries[key.Text].Place}.");
            }
        }

        if (entries.TryGetValue("<<", out YamlValue? sources) && sources.Key?.Form != TextForm.Quoted)
        {
            entries.Remove("<<");
            Merge(entries, sources);
        }

        return entries;
    }

    private ToolException Error(long line, string message) => new($"{_path}:{line}: {message}");
}
