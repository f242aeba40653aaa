using System.Text;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>
/// Describes the schemas whose ids a row's key and value still lack. The notes come before the row's headers, and look like a
/// damaged header, so that no relay of any release sends an incomplete record.
/// </summary>
internal readonly record struct SchemaNotes(string? Key, string? Value)
{
    private static ReadOnlySpan<byte> Mark => [6, (byte)'s', (byte)'c', (byte)'h', (byte)'e', (byte)'m', (byte)'a', 0xFF, 0xFF, 0xFF, 0x7F];

    public static bool AreIn(OutboxRow row) => row.Headers.AsSpan().StartsWith(Mark);

    /// <exception cref="IOException">The column is damaged.</exception>
    public static (SchemaNotes Notes, byte[] Headers) Split(OutboxRow row)
    {
        using var reader = new BinaryReader(new MemoryStream(row.Headers[Mark.Length..]), Encoding.UTF8);
        var notes = new SchemaNotes(Read(), Read());
        return (notes, reader.ReadBytes(row.Headers.Length));

        string? Read() => reader.ReadString() is { Length: > 0 } note ? note : null;
    }

    public byte[] Before(byte[] headers)
    {
        if (this == default)
        {
            return headers;
        }

        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(Mark);
        writer.Write(Key ?? "");
        writer.Write(Value ?? "");
        writer.Write(headers);
        return bytes.ToArray();
    }
}
