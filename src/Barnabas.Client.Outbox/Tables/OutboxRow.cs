using System.Buffers.Text;
using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>A saved record. Its headers are a sequence of key, value length (-1 for null) and value, as <see cref="BinaryWriter"/> writes them.</summary>
internal sealed record OutboxRow(
    long Id, string Topic, int? Partition, long Timestamp, byte[]? Key, byte[]? Value, byte[] Headers, long KeyHash, long AddedAt)
{
    public SavePlace Place { get; } = PlaceOf(Id, Headers);

    /// <summary>How <see cref="Encode"/> begins the header <c>outbox.id</c>, whose value has 36 bytes.</summary>
    private static ReadOnlySpan<byte> IdPrefix => "\toutbox.id$\0\0\0"u8;

    /// <summary>A row without a readable <c>outbox.id</c> is a save of its own.</summary>
    public static SavePlace PlaceOf(long id, ReadOnlySpan<byte> headers) =>
        headers.LastIndexOf(IdPrefix) is >= 0 and var at && Utf8Parser.TryParse(headers[(at + IdPrefix.Length)..], out Guid guid, out _)
            && guid.Version == 7
            ? SavePlace.Of(guid)
            : new SavePlace(~id, 0);

    public static byte[] Encode(Headers? headers)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        foreach (Header header in headers ?? [])
        {
            writer.Write(header.Key);
            writer.Write(header.Value?.Length ?? -1);
            writer.Write(header.Value ?? []);
        }

        return bytes.ToArray();
    }

    /// <exception cref="KafkaException">The headers are damaged.</exception>
    public ProducerRecord<byte[]?, byte[]?> ToRecord()
    {
        using var reader = new BinaryReader(new MemoryStream(Headers), Encoding.UTF8);
        var headers = new Headers();
        try
        {
            while (reader.BaseStream.Position < Headers.Length)
            {
                string key = reader.ReadString();
                int length = reader.ReadInt32();
                if (length > Headers.Length - reader.BaseStream.Position)
                {
                    throw new EndOfStreamException();
                }

                headers.Add(key, length < 0 ? null : reader.ReadBytes(length));
            }
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            throw new KafkaException(ErrorCode.InvalidRecord, "The column record_headers is damaged.", e);
        }

        return new(Topic, Partition, Timestamp, Key, Value, headers);
    }
}
