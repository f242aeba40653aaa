using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;
using Google.Protobuf;

namespace Barnabas.Client.Schemas.ProtobufMessages;

/// <summary>
/// Reads Protobuf. Almost any message parses as any other, with wrong or empty fields, so the writer's schema is used to check which one it is. Thread-safe.
/// </summary>
internal sealed class ProtobufReading<T> : IReadingFormat<T>
    where T : class, IMessage, new()
{
    private readonly string _name = ProtobufFiles.NameOf(new T().Descriptor);

    public SchemaType? Type => SchemaType.Protobuf;

    public PayloadReader<T> ReaderOf(RemoteSchema writer, string topic)
    {
        var file = ProtobufFiles.Parse(writer);
        string fullName = file.Package.Length == 0 ? _name : $"{file.Package}.{_name}";
        int[] path = ProtobufFiles.MessagesOf(file).GetValueOrDefault(_name) ?? throw new InvalidSchemaException($"It has no message {_name}.");
        byte[] usual = MessageIndexes.Encode(path);
        // Each map adds a hidden nested message. Confluent's serializer for JavaScript does not count those.
        byte[] withoutMaps = MessageIndexes.Encode(ProtobufFiles.MessagesOf(file, countsMapEntries: false)[_name]);
        return (headerRest, body) =>
        {
            ReadOnlySpan<byte> payload = ProtobufFrame.Split(headerRest, body.Span, out ReadOnlySpan<byte> indexes);
            if (!indexes.StartsWith(usual) && !indexes.StartsWith(withoutMaps) && writer.Parsed.MessageOf(indexes) is var written && written != fullName)
            {
                throw new InvalidDataException($"It is the message {written}, not {fullName}.");
            }

            T message = new();
            message.MergeFrom(payload);
            return message;
        };
    }
}
