using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Configuration;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Decoding;

/// <summary>The key or the value of a <see cref="RecordView"/>. It is decoded only if somebody needs more than its bytes, and then only once.</summary>
internal sealed class RecordPart(RecordView view, TopicSchemas schemas, bool isKey)
{
    private readonly ArrayBufferWriter<byte> _decoded = new();
    private readonly ArrayBufferWriter<byte> _decodedAsPasted = new();
    private readonly byte[] _digits = new byte[20];
    private bool _isRead, _isDecoded;
    private int _jsonStart;
    private KnownSchema? _schema;
    private string? _fault;

    public bool IsNull => !(isKey ? view.Record.HasKey : view.Record.HasValue);

    public ReadOnlySpan<byte> Bytes => isKey ? view.Record.KeySpan : view.Record.ValueSpan;

    /// <summary>Whether a registered schema has decoded the bytes.</summary>
    public bool IsDecoded => Read()._isDecoded;

    /// <summary>What the schema has decoded. Otherwise the bytes, without a registry's prefix or a byte order mark if JSON follows them.</summary>
    public ReadOnlySpan<byte> Json => IsDecoded ? _decoded.WrittenSpan : Bytes[_jsonStart..];

    /// <summary>Why the bytes were not decoded, although they name a schema.</summary>
    public string? Fault => Read()._fault;

    /// <summary>Whether the bytes are taken for a big-endian long. No text begins with either of these bytes.</summary>
    private bool IsLong => Bytes is { Length: sizeof(long) } and [0 or 0xff, ..] && Read()._schema is null;

    /// <summary>A big-endian long or int.</summary>
    private long? Number => Bytes switch
    {
        [0 or 0xff, _, _, _] when Read()._schema is null => BinaryPrimitives.ReadInt32BigEndian(Bytes),
        _ when IsLong => BinaryPrimitives.ReadInt64BigEndian(Bytes),
        _ => null,
    };

    public void Forget() => _isRead = false;

    /// <summary>The text as the page shows it, if that differs from the bytes. It is valid until the view's escapes are used again.</summary>
    public bool TryGetText(out ReadOnlySpan<byte> text)
    {
        if (Number is { } number && Utf8Formatter.TryFormat(number, _digits, out int length))
        {
            text = _digits.AsSpan(0, length);
            return true;
        }

        bool hadEscapes = view.Escapes.TryUndo(Json, out text);
        if (_isDecoded && text is [(byte)'"', .., (byte)'"'])
        {
            text = text[1..^1];
        }

        return hadEscapes || _isDecoded || _jsonStart > 0;
    }

    /// <summary>For the page, with at most <paramref name="limit"/> bytes of JSON. Null if the bytes name no schema.</summary>
    public SchemaReading? Describe(int limit)
    {
        if (Read()._schema is not { } schema)
        {
            return null;
        }

        var origin = schemas.OriginOf(schema, isKey);
        var id = schema.Id;
        return new(id.IsGuid ? origin?.Id : id.Id, id.IsGuid ? id.Guid : null, schema.Remote?.Source.Type, origin?.Subject, origin?.Version)
        {
            Message = _isDecoded && TryFrame(out var framed) ? schema.Parsed!.MessageOf(framed.Payload()) : null,
            Json = _isDecoded ? Encoding.UTF8.GetString(Json[..Math.Min(Json.Length, limit)]) : null,
            IsCut = _isDecoded && Json.Length > limit,
            Fault = _fault,
        };
    }

    /// <summary>Like <see cref="Describe"/>, but with the user's schema. Null without a schema or without bytes.</summary>
    public SchemaReading? DescribeWith(PastedSchema? pasted, int limit)
    {
        if (pasted is null || IsNull)
        {
            return null;
        }

        var reading = new SchemaReading(Id: null, Guid: null, pasted.Type, Subject: null, Version: null);
        long began = schemas.Time.GetTimestamp();
        try
        {
            string? message = pasted.Decode(Bytes, IdHeader(), _decodedAsPasted);
            var json = _decodedAsPasted.WrittenSpan;
            string text = Encoding.UTF8.GetString(json[..Math.Min(json.Length, limit)]);
            reading = reading with { Message = message, Json = text, IsCut = json.Length > limit };
        }
        catch (InvalidPayloadException e)
        {
            reading = reading with { Fault = $"The {(isKey ? "key" : "value")} does not fit the pasted schema. {e.Message}" };
        }

        view.ChargeDecoding(schemas.Time.GetElapsedTime(began));
        return reading;
    }

    /// <summary>For a download. A pasted schema or a chosen format goes before the registered schema.</summary>
    public ExportPart Export(SchemaReading? pasted, string? chosen, string? encoding)
    {
        if (IsNull)
        {
            return new ExportPart(null) { Format = "Null" };
        }

        byte[] bytes = Bytes.ToArray();
        if (pasted is null && chosen is null && IsDecoded && TryFrame(out var framed))
        {
            long began = schemas.Time.GetTimestamp();
            var part = ExportPart.Decoded(bytes, framed, _schema!.Parsed!, Json.ToArray()).WithChecksum();
            view.ChargeDecoding(schemas.Time.GetElapsedTime(began));
            var origin = schemas.OriginOf(_schema, isKey);
            var label = part.Schema! with { Subject = origin?.Subject, Version = origin?.Version };
            return part with { Schema = label, Format = label.Type == SchemaType.Json ? "JSON Schema" : $"{label.Type}" };
        }

        string? format = chosen ?? (IsLong ? "Long" : null);
        if ((pasted?.Json ?? TextForms.Show(bytes, format, encoding)) is { } text)
        {
            return new ExportPart(Encoding.UTF8.GetBytes(text), bytes) { Format = format }.WithChecksum();
        }

        var plain = ExportPart.Of(bytes);
        string textFormat = JsonEscapes.IsContainer(bytes) ? "JSON" : "Text";
        return plain with { Format = plain.Bytes is null ? textFormat : "Hex" };
    }

    private RecordPart Read()
    {
        if (_isRead)
        {
            return this;
        }

        (_isRead, _isDecoded, _jsonStart, _schema, _fault) = (true, false, 0, null, null);
        var body = Bytes;
        if (!IsNull && TryFrame(out var framed))
        {
            body = framed.Body;
            if (SchemaCodec.CanExist(framed.Id) && !IsCoincidence(framed.Id))
            {
                Decode(framed);
            }
        }

        body = TextFile.WithoutMark(body);
        _jsonStart = body.Length < Bytes.Length && JsonEscapes.IsContainer(body) ? Bytes.Length - body.Length : 0;
        return this;
    }

    /// <summary>A long from 2^24 on begins like a prefix, so eight bytes need a subject that belongs to the topic.</summary>
    private bool IsCoincidence(SchemaId id) => Bytes.Length == sizeof(long) && IdHeader().IsEmpty && schemas.IsForeign(id, isKey);

    private bool TryFrame(out FramedData framed) => FramedData.TryRead(Bytes, IdHeader(), out framed);

    private ReadOnlySpan<byte> IdHeader()
    {
        ReadOnlySpan<byte> id = [];
        foreach (var header in view.Record.Headers)
        {
            id = header.KeyUtf8.Span.SequenceEqual(SchemaHeaders.Utf8Name(isKey)) ? header.Value.GetValueOrDefault().Span : id;
        }

        return id;
    }

    private void Decode(FramedData framed)
    {
        _schema = schemas.Find(framed.Id, isKey);
        _fault = _schema.Fault;
        if (_schema.Parsed is not { } parsed)
        {
            return;
        }

        long began = schemas.Time.GetTimestamp();
        try
        {
            SchemaCodec.Decode(parsed, framed, _decoded);
            _isDecoded = true;
        }
        catch (InvalidPayloadException e)
        {
            _fault = $"The {(isKey ? "key" : "value")} does not fit schema {framed.Id}. {e.Message}";
        }

        view.ChargeDecoding(schemas.Time.GetElapsedTime(began));
    }
}
