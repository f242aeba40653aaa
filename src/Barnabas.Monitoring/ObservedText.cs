using System.Buffers;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Monitoring;

/// <summary>
/// Writes the series of observed instruments in Prometheus's text format, each as soon as it is observed, so that no object
/// outlives its line. For one scrape at a time.
/// </summary>
internal sealed class ObservedText
{
    /// <summary>Enough for any long or double.</summary>
    private const int MaxNumberBytes = 32;

    private static readonly SearchValues<char> Plain =
        SearchValues.Create([.. Enumerable.Range(' ', '~' - ' ' + 1).Select(static code => (char)code).Except("\"\\")]);

    private readonly ArrayBufferWriter<byte> _line = new();

    /// <summary>The hashes of the current metric's series. Names that differ may be escaped alike, and Prometheus refuses a second sample.</summary>
    private readonly HashSet<ulong> _written = [];

    private Instrument? _current;
    private byte[] _name = [];

    /// <summary>Call it before each scrape.</summary>
    public void Reset() => _current = null;

    /// <summary>The series of an instrument must follow each other.</summary>
    public void Write<T>(Stream page, Instrument instrument, T value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        where T : IUtf8SpanFormattable
    {
        if (instrument != _current)
        {
            Begin(page, instrument);
        }

        _line.ResetWrittenCount();
        _line.Write(_name);
        for (int i = 0; i < tags.Length; i++)
        {
            _line.Write(i == 0 ? "{"u8 : "\","u8);
            Add(tags[i].Key).Replace((byte)'.', (byte)'_');
            _line.Write("=\""u8);
            AddLabel(tags[i].Value);
        }

        _line.Write(tags.IsEmpty ? " "u8 : "\"} "u8);
        if (_written.Add(XxHash3.HashToUInt64(_line.WrittenSpan)))
        {
            AddNumber(value);
            _line.Write("\n"u8);
            page.Write(_line.WrittenSpan);
        }
    }

    /// <summary>The text format escapes the line feed itself, but no other control character.</summary>
    private static string Escape(string text) => text.AsSpan().ContainsAnyExcept(Plain)
        ? PrintableText.Escape(text, kept: "\n").Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n")
        : text;

    private void Begin(Stream page, Instrument instrument)
    {
        string name = ExportedMetrics.PrometheusNameOf(instrument);
        string type = ExportedMetrics.IsCounter(instrument) ? "counter" : "gauge";
        page.Write(Encoding.UTF8.GetBytes($"# HELP {name} {instrument.Description ?? instrument.Name}\n# TYPE {name} {type}\n"));
        _current = instrument;
        _name = Encoding.UTF8.GetBytes(name);
        _written.Clear();
    }

    private void AddLabel(object? value)
    {
        if (value is int number)
        {
            AddNumber(number);
        }
        else
        {
            Add(Escape(value?.ToString() ?? ""));
        }
    }

    private void AddNumber<T>(T number)
        where T : IUtf8SpanFormattable
    {
        number.TryFormat(_line.GetSpan(MaxNumberBytes), out int length, default, CultureInfo.InvariantCulture);
        _line.Advance(length);
    }

    private Span<byte> Add(string text)
    {
        Span<byte> space = _line.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length));
        int length = Encoding.UTF8.GetBytes(text, space);
        _line.Advance(length);
        return space[..length];
    }
}
