using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Client.Records;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;

namespace Barnabas.Tools.Producing;

/// <summary>
/// Parses lines into records, with the properties of Kafka's LineMessageReader: first headers, then key, then value. Counts the lines. Owned by one
/// loop.
/// </summary>
internal sealed class LineParser
{
    private readonly string _topic;
    private readonly bool _parseKey;
    private readonly bool _parseHeaders;
    private readonly bool _ignoreError;
    private readonly string _keySeparator;
    private readonly string _headersDelimiter;
    private readonly string _headersKeySeparator;
    private readonly string? _nullMarker;
    private readonly Regex _headersSeparator;
    private int _lineNumber;

    /// <exception cref="UsageException">Two separators are equal.</exception>
    public LineParser(string topic, IReadOnlyDictionary<string, string> properties)
    {
        _topic = topic;
        _parseKey = IsTrue(properties, "parse.key");
        _parseHeaders = IsTrue(properties, "parse.headers");
        _ignoreError = IsTrue(properties, "ignore.error");
        _keySeparator = properties.GetValueOrDefault("key.separator", "\t");
        _headersDelimiter = properties.GetValueOrDefault("headers.delimiter", "\t");
        _headersKeySeparator = properties.GetValueOrDefault("headers.key.separator", ":");
        _nullMarker = properties.GetValueOrDefault("null.marker");
        string headersSeparator = properties.GetValueOrDefault("headers.separator", ",");
        RequireDistinct(("headers.delimiter", _headersDelimiter), ("headers.separator", headersSeparator), ("headers.key.separator", _headersKeySeparator));
        if (_nullMarker is not null)
        {
            RequireDistinct(("null.marker", _nullMarker), ("key.separator", _keySeparator));
            RequireDistinct(("null.marker", _nullMarker), ("headers.delimiter", _headersDelimiter), ("headers.separator", headersSeparator), ("headers.key.separator", _headersKeySeparator));
        }

        _headersSeparator = new Regex(headersSeparator, RegexOptions.CultureInvariant);
    }

    /// <summary>Encodes keys and values by their schemas; null if they stay text.</summary>
    public LineEncoder? Encoder { get; set; }

    /// <summary>Whether the line is blank, and would be refused for its lack of a separator.</summary>
    public bool RefusesAsBlank(string line) => (_parseKey || _parseHeaders) && !_ignoreError && Encoder is null
        && !line.AsSpan().ContainsAnyExcept(' ') && !line.Contains(_parseHeaders ? _headersDelimiter : _keySeparator, StringComparison.Ordinal);

    /// <summary>Returns null for a blank line between records with a schema, because it can be no value.</summary>
    /// <exception cref="ToolException">The line lacks a separator, or does not fit its schema.</exception>
    public ProducerRecord<byte[]?, byte[]?>? Parse(string line)
    {
        _lineNumber++;
        if (Encoder is not null && string.IsNullOrWhiteSpace(line) && line != _nullMarker)
        {
            return null;
        }

        int at = 0;
        string? headers = _parseHeaders ? Take(line, ref at, _headersDelimiter, "headers delimiter") : null;
        string? key = _parseKey ? Take(line, ref at, _keySeparator, "key separator") : null;
        ProducerRecord<byte[]?, byte[]?> record =
            new(_topic, null, null, BytesOf(key), BytesOf(line[at..]), headers is null || headers == _nullMarker ? null : HeadersOf(headers));
        return Encoder is null ? record : Encoder.Encode(record, _lineNumber);
    }

    private static bool IsTrue(IReadOnlyDictionary<string, string> properties, string key) =>
        properties.TryGetValue(key, out string? value) && value.Trim().Equals("true", StringComparison.OrdinalIgnoreCase);

    private static void RequireDistinct(params ReadOnlySpan<(string Key, string Value)> separators)
    {
        for (int i = 0; i < separators.Length; i++)
        {
            for (int j = i + 1; j < separators.Length; j++)
            {
                if (separators[i].Value == separators[j].Value)
                {
                    throw new UsageException($"{separators[i].Key} and {separators[j].Key} may not be equal.");
                }
            }
        }
    }

    private string? Take(string line, ref int at, string separator, string name)
    {
        int end = line.IndexOf(separator, at, StringComparison.Ordinal);
        if (end < 0)
        {
            return _ignoreError ? null : throw new ToolException($"No {name} found on line number {_lineNumber}: '{line}'");
        }

        string taken = line[at..end];
        at = end + separator.Length;
        return taken;
    }

    private Headers HeadersOf(string text)
    {
        Headers headers = [];
        string[] pairs = _headersSeparator.Split(text);
        // Splits as Java does: trailing empty strings are dropped.
        int count = Math.Max(1, Array.FindLastIndex(pairs, static pair => pair.Length > 0) + 1);
        foreach (string pair in pairs.AsSpan(0, count))
        {
            int end = pair.IndexOf(_headersKeySeparator, StringComparison.Ordinal);
            if (end < 0)
            {
                headers.Add(_ignoreError ? pair : throw new ToolException($"No header key separator found in pair '{pair}' on line number {_lineNumber}"), null);
                continue;
            }

            string key = pair[..end];
            if (key == _nullMarker)
            {
                throw new ToolException($"Header keys should not be equal to the null marker '{_nullMarker}' as they can't be null");
            }

            headers.Add(key, BytesOf(pair[(end + _headersKeySeparator.Length)..]));
        }

        return headers;
    }

    private byte[]? BytesOf(string? text) => text is null || text == _nullMarker ? null : Encoding.UTF8.GetBytes(text);
}
