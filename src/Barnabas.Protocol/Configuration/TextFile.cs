using System.Text;

namespace Barnabas.Protocol.Configuration;

/// <summary>Turns bytes into text: UTF-8, unless a byte order mark names UTF-16 or UTF-32. Stateless.</summary>
internal static class TextFile
{
    /// <inheritdoc cref="Decode"/>
    public static string Read(string path) => Decode(File.ReadAllBytes(path));

    /// <exception cref="IOException">The bytes are not in that encoding. The message has their line, but no content.</exception>
    public static string Decode(ReadOnlySpan<byte> file)
    {
        Encoding encoding = EncodingOf(file, out int start);
        try
        {
            // UTF-16 without a mark is valid UTF-8 with zeros.
            string text = encoding.GetString(file[start..]);
            return text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and int zero ? throw Refusal(text.AsSpan(0, zero)) : text;
        }
        catch (DecoderFallbackException e)
        {
            // The exception is not passed on, because it quotes bytes that may be secret.
            throw Refusal(Skim(file[..(start + e.Index)]));
        }

        IOException Refusal(ReadOnlySpan<char> before) =>
            new($"line {before.Count('\n') + 1} is not text in {encoding.WebName.ToUpperInvariant()}: save the file as UTF-8.");
    }

    /// <summary>Replaces invalid bytes. Only for finding ASCII among them, such as PEM in a file that may be binary.</summary>
    public static string Skim(ReadOnlySpan<byte> file) => Encoding.GetEncoding(EncodingOf(file, out int start).CodePage).GetString(file[start..]);

    /// <summary>Returns an encoding that throws at invalid bytes, and where the text starts.</summary>
    public static Encoding EncodingOf(ReadOnlySpan<byte> head, out int start)
    {
        using var reader = new StreamReader(new MemoryStream(head[..Math.Min(head.Length, 4)].ToArray()));
        _ = reader.Peek();
        var encoding = Encoding.GetEncoding(reader.CurrentEncoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        start = head.StartsWith(encoding.Preamble) ? encoding.Preamble.Length : 0;
        return encoding;
    }

    /// <summary>For JSON in a record, a request or a stored object, which is always UTF-8.</summary>
    public static ReadOnlySpan<byte> WithoutMark(ReadOnlySpan<byte> json) => json.StartsWith("\uFEFF"u8) ? json[3..] : json;

    /// <summary>For text that somebody else has decoded from a file.</summary>
    public static string WithoutMark(string text) => text.TrimStart('\uFEFF');
}
