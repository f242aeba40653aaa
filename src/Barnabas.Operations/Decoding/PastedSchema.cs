using System.Buffers;
using System.Text.Json;
using Barnabas.Operations.Records;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Protobuf;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Decoding;

/// <summary>A schema that comes with a query. It decodes records whichever id they name, or none. Owned by one request.</summary>
/// <remarks><c>message</c> is the Protobuf message of records that name none.</remarks>
internal sealed class PastedSchema(SchemaType type, string text, string? message = null)
{
    private ParsedSchema? _parsed;
    private ProtobufExcerpt? _protobuf;

    public SchemaType Type => type;

    public string Text => text;

    public string? Message => message;

    public bool IsParsed => _parsed is not null || _protobuf is not null;

    /// <summary>The memory to reserve before <see cref="Parse"/>.</summary>
    public long EstimateBytes() => SchemaFootprint.OfParsing(text, []);

    /// <summary>Must come before <see cref="Decode"/>. A large schema takes seconds.</summary>
    /// <exception cref="OperationException">The schema is invalid.</exception>
    public PastedSchema Parse(string part)
    {
        try
        {
            if (type == SchemaType.Protobuf)
            {
                _protobuf = new ProtobufExcerpt(text, message);
            }
            else
            {
                _parsed = SchemaLanguages.Parse(type, text, []);
            }

            return this;
        }
        catch (Exception e) when (e is InvalidSchemaException or InvalidPayloadException)
        {
            throw new OperationException($"The pasted {part} schema cannot be used. {e.Message}");
        }
    }

    /// <summary>Replaces the content of <paramref name="output"/> with the JSON, and returns the Protobuf message.</summary>
    /// <exception cref="InvalidPayloadException">The bytes do not fit.</exception>
    public string? Decode(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> idHeader, ArrayBufferWriter<byte> output)
    {
        bool isFramed = FramedData.TryRead(bytes, idHeader, out var framed);
        output.ResetWrittenCount();
        using var json = new Utf8JsonWriter(output, SchemaCodec.Readable);
        if (_protobuf is not null)
        {
            // No field has the number 0, so a message never begins like a prefix.
            return _protobuf.Decode(isFramed ? framed.Payload() : bytes, hasIndexes: isFramed, json);
        }

        try
        {
            // Plain Avro can begin like a prefix.
            _parsed!.Decode(bytes, json);
        }
        catch (InvalidPayloadException) when (isFramed)
        {
            json.Reset();
            output.ResetWrittenCount();
            _parsed!.Decode(framed.Body, json);
        }

        return null;
    }
}
