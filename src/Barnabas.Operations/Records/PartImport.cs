using System.Buffers;
using System.Text.Unicode;
using Barnabas.Client.Records;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>Turns the keys, the values or the headers of a file into the bytes to send. Owned by one thread.</summary>
/// <remarks><c>schemas</c> is null without a registry.</remarks>
internal sealed class PartImport(bool isKey, ImportOptions options, TargetSchemas? schemas, Action<string> warn)
{
    private readonly string _name = isKey ? "key" : "value";
    private readonly string? _chosenType = isKey ? options.KeyType : options.ValueType;
    private readonly ArrayBufferWriter<byte> _decoded = new();
    private readonly SampledPart[] _sample = options.Sample.PartsOf(isKey);
    private readonly bool _seemsEncoded = options.Sample.PartsOf(isKey).Any(static part => part.TryFrame(out _));
    private SchemaCodec? _forPrefix, _forHeader;
    private (SchemaLabel? Label, bool UsesHeader, SchemaCodec? Codec) _labelled;
    private bool _isPlain, _mayLackSchema;
    private bool? _usesSchema;

    /// <summary>Receives the name of the schema each time that text is encoded.</summary>
    public Action<string>? OnEncoded { get; init; }

    private string RawAdvice => options.RawAdvice;

    private TopicFormat Format => field ??= new TopicFormat(_sample, schemas);

    private TypeChoice Choice => field ??= new TypeChoice(_name, options, schemas!, Format, warn);

    /// <summary>Whether the topic's newest parts name schemas; null if that is unknown.</summary>
    private bool? NamesSchemas
    {
        get
        {
            if (options.Sample.Gap is not null)
            {
                warn(Unsampled);
            }

            return _sample is [] ? null : _seemsEncoded;
        }
    }

    private string Unsampled =>
        field ??= $"The topic's records cannot be read, so it is unknown whether their {_name}s use schemas. {options.Sample.Gap}";

    /// <summary>Whether the topic has a subject, but the newest parts are plain, and the user has not decided.</summary>
    private bool IsSubjectInDoubt => !options.RequiresRegistry && _chosenType is null && schemas?.Latest is not null && NamesSchemas == false;

    /// <summary>Whether the topic has no subject, and both kinds of records, such as one of dead letters.</summary>
    private bool IsMixed => _chosenType is null && schemas?.Latest is null && Format is { Types: not [], HasPlain: true };

    /// <summary>Whether there is a schema for text that names none.</summary>
    private bool HasSchema => _chosenType is not null || schemas?.Latest is not null || Format.Types is not [];

    /// <summary>False once it is known that such text is sent as it is.</summary>
    public bool Encodes(byte[]? text) => text is not null && !options.IsRaw && !(_isPlain && _mayLackSchema);

    /// <summary>Whether a schema encodes the text that names none.</summary>
    /// <exception cref="FormatException">The schema is unknown.</exception>
    public bool UsesSchema() => _usesSchema ??= Explaining(() => !options.IsRaw && schemas is { Outage: null } && HasSchema);

    /// <summary>Whether text has to be JSON, so that it cannot be blank.</summary>
    /// <exception cref="FormatException">The schema is unknown.</exception>
    public bool NeedsJson() =>
        UsesSchema() && Explaining(() => CodecFor(label: null, options.SchemaIdInHeader) is { TakesStrings: false });

    /// <inheritdoc cref="TypeChoice.MessageFor"/>
    public string? MessageFor(ParsedSchema schema) => schemas is null ? null : Explaining(() => Choice.MessageFor(schema));

    /// <summary>For a key that would get the latest version of <paramref name="subject"/>.</summary>
    /// <exception cref="FormatException">The newest keys of that type have several ids.</exception>
    public SchemaCodec WithIdOfKeys(SchemaCodec latest, string subject) =>
        schemas is null ? latest : Explaining(() => Choice.WithIdOfKeys(latest, isOwn: subject == schemas.Subject, prefersGuid: false));

    /// <summary><c>isExported</c> says that the part comes from a topic, where its text was all of its bytes.</summary>
    /// <exception cref="FormatException">The part is refused.</exception>
    public byte[]? BytesOf(in ExportPart part, Headers headers, bool isExported = false)
    {
        try
        {
            if (!options.IsRaw && schemas is not null && (part.Bytes ?? part.Text) is [_, ..] given && !TryFrame(given, headers, out _))
            {
                schemas.CheckRules();
            }

            byte[]? result = part switch
            {
                { Bytes: { } bytes } => Exact(part, bytes, headers),
                { Text: { } text } when !options.IsRaw => FromText(part, text, headers, isExported),
                _ => part.Text,
            };
            CheckUnencoded(result, headers);
            return result;
        }
        catch (EncryptionRuleException e)
        {
            throw new FormatException($"its {_name} would not be encrypted. {e.Message}", e);
        }
        catch (Exception e) when (e is RegistryException or InvalidSchemaException)
        {
            throw UnknownSchema(e);
        }
    }

    private static bool IsBinary(ReadOnlySpan<byte> bytes) => bytes.ContainsAnyInRange((byte)'\0', (byte)'\b') || !Utf8.IsValid(bytes);

    private T Explaining<T>(Func<T> lookUp)
    {
        try
        {
            return lookUp();
        }
        catch (Exception e) when (e is RegistryException or InvalidSchemaException)
        {
            throw UnknownSchema(e);
        }
    }

    /// <summary>A record's subject does not say whether it is for keys, so only values are held to all such subjects.</summary>
    private void CheckUnencoded(byte[]? bytes, Headers headers)
    {
        if (_mayLackSchema || options.IsRaw || bytes is not [_, ..] || TryFrame(bytes, headers, out _))
        {
            return;
        }

        try
        {
            if (!isKey)
            {
                schemas?.CheckRulesOfAllTypes();
            }
        }
        catch (RegistryException e) when (!options.RequiresRegistry)
        {
            // As in an outage, a value that needs no schema does not depend on the registry.
            warn($"The records cannot be checked against the subjects that begin with {options.Topic}-. {e.Message}");
        }

        _mayLackSchema = true;
    }

    private FormatException UnknownSchema(Exception cause) =>
        new($"the schema of its {_name} is unknown. {cause.Message.TrimEnd('.')}. {RawAdvice}", cause);

    private byte[] FromText(in ExportPart part, byte[] text, Headers headers, bool isExported)
    {
        if (schemas?.Outage is not null)
        {
            return Unchecked(part, text, headers);
        }

        if (part.Schema is not null)
        {
            return BySchema(part, text, headers);
        }

        if (IsSubjectInDoubt && (part.IsJson || !TryFrame(text, headers, out _)))
        {
            throw new FormatException($"the newest {_name}s of {options.Topic} name no schema, although {schemas!.Subject} exists. "
                + $"To encode the text, add {options.TypeChoice(_name)} {schemas.Subject}. {RawAdvice}");
        }

        if (!HasSchema)
        {
            NotePlain(text);
            return text;
        }

        // A topic with both kinds of records takes copies of both.
        return isExported && IsMixed ? text : BySchema(part, text, headers);
    }

    /// <summary>Without a registry's confirmation, the look of the newest records justifies only a warning.</summary>
    private void NotePlain(byte[] text)
    {
        if (_isPlain)
        {
            return;
        }

        _isPlain = true;
        string bytesAdvice = $"To send other bytes, use --input json with {_name}Base64.";
        if (Format.AreLongs)
        {
            warn($"The newest {_name}s of {options.Topic} look like 64-bit numbers, but text is sent as it is. {bytesAdvice}");
        }
        else if (MostOfSample(static part => part.TryFrame(out _)))
        {
            warn($"The newest {_name}s of {options.Topic} seem to have a schema, but it was not found, so text is sent as it is. "
                + "Name their registry with --schema-registry, or add --raw.");
        }
        else if (isKey && !IsBinary(text) && MostOfSample(static part => !part.IsCut && IsBinary(part.Bytes)))
        {
            warn($"The newest keys of {options.Topic} are binary, such as numbers, so a key that is sent as text matches none of them. "
                + bytesAdvice);
        }
    }

    /// <summary>Not all, because an earlier run may have added text despite the warning.</summary>
    private bool MostOfSample(Func<SampledPart, bool> holds) => 2 * _sample.Count(holds) > _sample.Length;

    /// <summary>A topic without schemas does not depend on the registry.</summary>
    private byte[] Unchecked(in ExportPart part, byte[] text, Headers headers)
    {
        bool mayNeedSchema = part.Schema is not null || options.RequiresRegistry || _chosenType is not null
            || (!TryFrame(text, headers, out _) && NamesSchemas == true);
        return mayNeedSchema ? throw RegistryIsDown() : text;
    }

    private FormatException RegistryIsDown() =>
        new($"its {_name} may need a schema, and the registry is not available. {RawAdvice}", schemas!.Outage);

    private byte[] Exact(in ExportPart part, byte[] bytes, Headers headers)
    {
        if (part.Text is { } text && !options.PrefersBytes && !Agree(part, text, bytes, headers))
        {
            throw new FormatException($"{_name} and {_name}Base64 disagree, so one of them was edited. "
                + $"Remove {_name}Base64 to send the text in {_name}, or add --prefer-base64 to send the bytes.");
        }

        if (!options.IsRaw && schemas?.Latest is not null)
        {
            CheckSubject(bytes, headers);
        }
        else if (!options.IsRaw && schemas?.Outage is not null
            && (options.RequiresRegistry || TryFrame(bytes, headers, out _) || NamesSchemas != false))
        {
            throw RegistryIsDown();
        }
        else if (!options.IsRaw && schemas is { LacksSubject: true } && Format is { Types: [_, ..], HasPlain: false }
            && !TryFrame(bytes, headers, out _))
        {
            throw Undecodable($"names no schema, unlike the topic's newest {_name}s");
        }

        return bytes;
    }

    private bool Agree(in ExportPart part, byte[] text, byte[] bytes, Headers headers)
    {
        if (part.Checksum is not null)
        {
            return part.Checksum == part.ComputeChecksum();
        }

        if (part.Format is not ("Avro" or "Protobuf") || part.IsJson)
        {
            return TextForms.Agree(text, bytes, part.Format);
        }

        // A download of 0.5.0 has no checksum, and may have been decoded with a pasted schema.
        if (part.Schema is not null && Decodes(bytes, headers) == true)
        {
            return TextForms.AreSameJson(text, _decoded.WrittenSpan);
        }

        string problem = $"{_name} cannot be compared with {_name}Base64, because its schema is not available.";
        if (options.RequiresRegistry)
        {
            throw new FormatException($"its {problem} If you have not edited the file, add --prefer-base64.");
        }

        warn($"A {problem} {_name}Base64 is sent, and any edits of {_name} are ignored. "
            + "Add --schema-registry to check such records, or else refuse them.");
        return true;
    }

    private byte[] BySchema(in ExportPart part, byte[] text, Headers headers)
    {
        // Encoded bytes can be valid UTF-8, and are then exported as text.
        if (part is { Schema: null, IsJson: false } && TryFrame(text, headers, out _))
        {
            if (schemas?.Latest is null)
            {
                return text;
            }

            CheckSubject(text, headers);
            return Decodes(text, headers) != false
                ? text
                : throw new FormatException($"its {_name} does not fit the schema that its bytes name. {RawAdvice}");
        }

        bool usesHeader = SchemaCodec.IdHeader(headers, isKey) is not null
            || (part.Schema is null && options.SchemaIdInHeader);
        if (schemas is null && usesHeader && part.Format == "JSON Schema")
        {
            // With the id in a header, the text is the whole payload.
            return text;
        }

        SchemaCodec codec = CodecFor(part.Schema, usesHeader) ?? throw new FormatException(
            $"its {_name} needs the schema {_chosenType ?? $"{part.Schema?.Id}"}, which was not found. Name a registry with "
            + $"--schema-registry, and register the schema there as {options.Topic}-{_name}. {RawAdvice}");
        schemas!.CheckRules(codec);
        codec = usesHeader && !codec.UsesHeader ? codec with { UsesHeader = true } : codec;
        try
        {
            byte[] encoded = codec.Encode(part.Schema is null && !part.IsJson ? codec.Quoted(text) : text, headers, isKey);
            OnEncoded?.Invoke(codec.Name);
            return encoded;
        }
        catch (FormatException e) when (e.InnerException is InvalidPayloadException)
        {
            // Text would not help the topic's readers with a wrong field.
            bool mayHaveOtherType = codec.Schema.Type == SchemaType.Protobuf || schemas.Latest is null;
            string advice = mayHaveOtherType ? $" If the record has another type, name that with {options.TypeChoice(_name)}." : "";
            throw new FormatException($"its {_name} {e.Message}{advice}", e);
        }
        catch (FormatException e)
        {
            throw new FormatException($"its {_name} {e.Message} {RawAdvice}", e);
        }
    }

    private SchemaCodec? CodecFor(SchemaLabel? label, bool usesHeader)
    {
        if (schemas is null)
        {
            return null;
        }

        if (label is not null && _chosenType is null)
        {
            // The records of a file mostly have the schema of the record before them.
            if (_labelled.Label != label || _labelled.UsesHeader != usesHeader)
            {
                _labelled = (label, usesHeader, schemas.CodecFor(label, usesHeader, Format.Borrows(label.Id)));
            }

            return _labelled.Codec;
        }

        ref SchemaCodec? codec = ref usesHeader ? ref _forHeader : ref _forPrefix;
        return codec ??= _chosenType is null ? Choice.Follow(usesHeader) : Choice.Find(_chosenType, usesHeader);
    }

    private void CheckSubject(byte[] bytes, Headers headers)
    {
        if (!TryFrame(bytes, headers, out FramedData framed)
            || schemas!.Find(framed.Id) is not { } schema
            || !(schemas.IsInSubject(framed.Id, schema) || Format.Borrows(framed.Id)))
        {
            throw Undecodable($"names no schema of {schemas!.Subject}");
        }
    }

    private FormatException Undecodable(string problem) =>
        new($"its {_name} {problem}, so consumers may fail to decode it. {options.BytesAdvice}");

    /// <summary>Null if the bytes name no known schema.</summary>
    private bool? Decodes(byte[] bytes, Headers headers)
    {
        if (!TryFrame(bytes, headers, out FramedData framed) || schemas?.Find(framed.Id) is not { } schema)
        {
            return null;
        }

        try
        {
            SchemaCodec.Decode(schema.Parsed, framed, _decoded);
            return true;
        }
        catch (InvalidPayloadException)
        {
            return false;
        }
    }

    private bool TryFrame(byte[] bytes, Headers headers, out FramedData framed) =>
        FramedData.TryRead(bytes, SchemaCodec.IdHeader(headers, isKey), out framed) && SchemaCodec.CanExist(framed.Id);
}
