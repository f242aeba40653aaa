using System.Globalization;
using System.Text;

namespace Barnabas.Testing.Registry;

/// <summary>Reads the HTTP/1.1 requests of one connection. A malformed or oversized request is an <see cref="InvalidDataException"/>.</summary>
internal sealed class HttpReader(Stream stream, int largestBody)
{
    private const int MaxLine = 32 << 10, MaxHeaders = 100;

    private readonly byte[] _buffer = new byte[MaxLine];
    private int _start, _end;

    /// <exception cref="EndOfStreamException">The client has closed the connection.</exception>
    public async Task<Head> ReadHeadAsync(CancellationToken cancellation)
    {
        string line = await ReadLineAsync(cancellation).ConfigureAwait(false);
        return line.Split(' ') is [var method, ['/', ..] target, ("HTTP/1.1" or "HTTP/1.0") and var version]
            ? new(method, target, version, await ReadHeadersAsync(cancellation).ConfigureAwait(false))
            : throw new InvalidDataException("The request line is not that of HTTP/1.1.");
    }

    /// <summary>Returns null if the body is too large. It is read anyway, because many clients send all of it before they read a response.</summary>
    public async Task<MemoryStream?> ReadBodyAsync(Head head, CancellationToken cancellation)
    {
        MemoryStream body = new();
        if (head["Transfer-Encoding"] is not { } encoding)
        {
            await CopyAsync(LengthOf(head["Content-Length"] ?? "0", NumberStyles.None), body, cancellation).ConfigureAwait(false);
        }
        else if (encoding.Equals("chunked", StringComparison.OrdinalIgnoreCase))
        {
            while (LengthOf((await ReadLineAsync(cancellation).ConfigureAwait(false)).Split(';')[0], NumberStyles.HexNumber) is > 0 and var length)
            {
                await CopyAsync(length, body, cancellation).ConfigureAwait(false);
                if (await ReadLineAsync(cancellation).ConfigureAwait(false) != "")
                {
                    throw new InvalidDataException("A chunk is longer than its size says.");
                }
            }

            _ = await ReadHeadersAsync(cancellation).ConfigureAwait(false);
        }
        else
        {
            throw new InvalidDataException("The only transfer encoding that is supported is chunked.");
        }

        body.Position = 0;
        return body.Length > largestBody ? null : body;
    }

    private static int LengthOf(string text, NumberStyles style) => int.TryParse(text, style, CultureInfo.InvariantCulture, out int length) && length >= 0
        ? length
        : throw new InvalidDataException("The length of the body, or of a chunk, is invalid.");

    private async Task<Dictionary<string, string>> ReadHeadersAsync(CancellationToken cancellation)
    {
        Dictionary<string, string> headers = new(StringComparer.OrdinalIgnoreCase);
        for (int count = 0; await ReadLineAsync(cancellation).ConfigureAwait(false) is { Length: > 0 } line; count++)
        {
            if (count == MaxHeaders || line.Split(':', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
            {
                throw new InvalidDataException("A header is malformed, or there are too many.");
            }

            headers[name] = headers.TryGetValue(name, out string? earlier) ? $"{earlier},{value}" : value;
        }

        return headers;
    }

    private async Task CopyAsync(int length, MemoryStream body, CancellationToken cancellation)
    {
        while (length > 0)
        {
            if (_start == _end)
            {
                await FillAsync(cancellation).ConfigureAwait(false);
            }

            int taken = Math.Min(length, _end - _start);
            body.Write(_buffer, _start, body.Length > largestBody ? 0 : taken);
            (_start, length) = (_start + taken, length - taken);
        }
    }

    private async Task<string> ReadLineAsync(CancellationToken cancellation)
    {
        int length;
        while ((length = _buffer.AsSpan(_start.._end).IndexOf("\r\n"u8)) < 0)
        {
            await FillAsync(cancellation).ConfigureAwait(false);
        }

        string line = Encoding.UTF8.GetString(_buffer, _start, length);
        _start += length + 2;
        return line;
    }

    private async Task FillAsync(CancellationToken cancellation)
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        _end += _end < _buffer.Length
            ? await stream.ReadAtLeastAsync(_buffer.AsMemory(_end), 1, throwOnEndOfStream: true, cancellation).ConfigureAwait(false)
            : throw new InvalidDataException($"A line of the request is longer than {MaxLine} bytes.");
    }

    internal sealed class Head(string method, string target, string version, Dictionary<string, string> headers)
    {
        public string Method => method;

        public string Target => target;

        public bool IsLast => version == "HTTP/1.0" || Has("Connection", "close");

        public string? this[string name] => headers.GetValueOrDefault(name);

        public bool Has(string name, string value) => value.Equals(this[name], StringComparison.OrdinalIgnoreCase);
    }
}
