using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Barnabas.Client;

namespace Barnabas.Tools.Producing;

/// <summary>
/// Splits a stream into lines or JSON values. Bytes stay as they are, unless a byte order mark shows that Windows has saved
/// them. Owned by one thread.
/// </summary>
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

    private ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    public static RecordInput Open(Stream stream)
    {
        var pipe = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 1 << 16, leaveOpen: true));
        var head = Blocking.Wait(() => pipe.ReadAtLeastAsync(Encoding.Unicode.Preamble.Length).AsTask()).Buffer;
        Encoding? marked = Array.Find(
            [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode], encoding => head.FirstSpan.StartsWith(encoding.Preamble));
        pipe.AdvanceTo(head.GetPosition(marked?.Preamble.Length ?? 0));
        return new RecordInput(marked is UnicodeEncoding ? Encoding.CreateTranscodingStream(pipe.AsStream(), marked, Encoding.UTF8) : pipe.AsStream());
    }

    /// <summary>Null at the end.</summary>
    /// <exception cref="FormatException">The line is too long.</exception>
    public byte[]? ReadLine()
    {
        Line++;
        int searched = 0;
        int found;
        while ((found = Unread[searched..].IndexOf((byte)'\n')) < 0 && !_hasEnded)
        {
            searched = Unread.Length;
            Fill();
        }

        ReadOnlySpan<byte> line = found < 0 ? Unread : Unread[..(searched + found + 1)];
        _start += line.Length;
        return line switch
        {
            [] => null,
            [.. var text, (byte)'\r', (byte)'\n'] => text.ToArray(),
            [.. var text, (byte)'\n'] => text.ToArray(),
            _ => line.ToArray(),
        };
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
        while (!Unread.ContainsAnyExcept("\r\n"u8) && !_hasEnded)
        {
            Fill();
        }

        return !Unread.ContainsAnyExcept("\r\n"u8);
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
            throw new FormatException($"it is not valid JSON ({e.Message.Split(" LineNumber:")[0].TrimEnd('.')}).", e);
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

        int read = stream.Read(_buffer.AsSpan(_end));
        _end += read;
        _hasEnded = read == 0;
    }
}
