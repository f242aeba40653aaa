using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Client;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Tools.Producing;

/// <summary>Splits a stream into lines or JSON values. Owned by one thread.</summary>
internal sealed class RecordInput(Stream stream)
{
    public const int MaxBytes = 128 << 20;

    private byte[] _buffer = new byte[1 << 16];
    private int _start;
    private int _end;
    private long _lineBreaks;
    private int _openArrays;
    private bool _hasEnded;

    /// <summary>Where the last record begins, counted from 1.</summary>
    public long Line { get; private set; }

    /// <summary>Whether a line may have any bytes, including a carriage return.</summary>
    private bool KeepsBytes { get; init; }

    private ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    /// <summary>Waits for the first bytes, and converts the text to UTF-8 if they name another encoding.</summary>
    public static RecordInput Open(Stream stream, bool keepsBytes = false)
    {
        var pipe = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 1 << 16, leaveOpen: true));
        var head = Blocking.Wait(() => pipe.ReadAtLeastAsync(sizeof(char)).AsTask()).Buffer;
        Encoding encoding = TextFile.EncodingOf(head.FirstSpan, out int start);
        pipe.AdvanceTo(head.GetPosition(start));
        Stream text = encoding is UTF8Encoding ? pipe.AsStream() : Encoding.CreateTranscodingStream(pipe.AsStream(), encoding, Encoding.UTF8);
        return new RecordInput(text) { KeepsBytes = keepsBytes };
    }

    /// <summary>Leaves out the parser's position, which does not count from the start of the input.</summary>
    public static FormatException NotJson(JsonException error) =>
        new($"it is not valid JSON ({error.Message.Split(" LineNumber:")[0].TrimEnd('.')}).", error);

    /// <summary>Null at the end.</summary>
    /// <exception cref="FormatException">The line is too long, or not text.</exception>
    public byte[]? ReadLine()
    {
        Line++;
        int searched = 0;
        int found;

        // A line feed may still follow a carriage return.
        while (((found = Unread[searched..].IndexOfAny(KeepsBytes ? "\n"u8 : "\r\n"u8)) < 0 || Unread[(searched + found)..] is [(byte)'\r'])
            && !_hasEnded)
        {
            searched = Math.Max(0, Unread.Length - 1);
            Fill();
        }

        ReadOnlySpan<byte> line = found < 0 ? Unread : Unread[..(searched + found)];
        int taken = found < 0 ? line.Length : line.Length + (Unread[line.Length..].StartsWith("\r\n"u8) ? 2 : 1);
        _start += taken;

        // A line of UTF-16 without a mark ends with a zero. An encoded record may too, but its prefix has several in a row.
        if (!KeepsBytes && (!Utf8.IsValid(line) || (line.EndsWith((byte)0) && line.IndexOf("\0\0"u8) < 0)))
        {
            throw new FormatException("it is not text in UTF-8: save the file as UTF-8. 'barnabas produce --raw' sends any bytes.");
        }

        return taken == 0 ? null : (found >= 0 && line.EndsWith((byte)'\r') ? line[..^1] : line).ToArray();
    }

    /// <summary>Waits until there is more input, or until the input has ended.</summary>
    public bool IsAtEnd()
    {
        if (Unread.IsEmpty && !_hasEnded)
        {
            Fill();
        }

        return Unread.IsEmpty;
    }

    /// <summary>Like <see cref="IsAtEnd"/>, but blank lines do not count as more input.</summary>
    public bool HasOnlyBlankLinesLeft()
    {
        while (!Unread.ContainsAnyExcept(" \r\n"u8) && !_hasEnded)
        {
            Fill();
        }

        return !Unread.ContainsAnyExcept(" \r\n"u8);
    }

    /// <summary>The whole input; null from the second call on.</summary>
    /// <exception cref="FormatException">The input is too long.</exception>
    public byte[]? ReadAll()
    {
        Line++;
        while (!_hasEnded)
        {
            Fill();
        }

        return Line == 1 ? Unread.ToArray() : null;
    }

    /// <summary>The next value, which may span lines or be in an array. Null at the end.</summary>
    /// <exception cref="FormatException">It is not JSON.</exception>
    public JsonDocument? ReadJson()
    {
        while (true)
        {
            int first = Unread.IndexOfAnyExcept(" \t\r\n[,]"u8);
            ReadOnlySpan<byte> between = Take(first < 0 ? Unread.Length : first);
            _openArrays += between.Count((byte)'[') - between.Count((byte)']');
            Line = _lineBreaks + 1;
            if (first < 0 && _hasEnded)
            {
                return _openArrays == 0 ? null : throw new FormatException("the input ends inside an array.");
            }

            if (first >= 0 && TryParse() is { } value)
            {
                return value;
            }

            Fill();
        }
    }

    private JsonDocument? TryParse()
    {
        var reader = new Utf8JsonReader(Unread, _hasEnded, default);
        try
        {
            if (JsonDocument.TryParseValue(ref reader, out JsonDocument? value))
            {
                Take((int)reader.BytesConsumed);
            }

            return value;
        }
        catch (JsonException e)
        {
            throw NotJson(e);
        }
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        ReadOnlySpan<byte> taken = Unread[..length];
        _lineBreaks += taken.Count((byte)'\n');
        _start += length;
        return taken;
    }

    private void Fill()
    {
        if (_start > 0)
        {
            Unread.CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }
        else if (_end == _buffer.Length)
        {
            Array.Resize(ref _buffer, _end < MaxBytes ? _end * 2 : throw new FormatException($"it is longer than {MaxBytes >> 20} MiB."));
        }

        try
        {
            int read = stream.Read(_buffer.AsSpan(_end));
            _end += read;
            _hasEnded = read == 0;
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException("it or a later line is not in the encoding of the first: save the file as UTF-8.", e);
        }
    }
}
