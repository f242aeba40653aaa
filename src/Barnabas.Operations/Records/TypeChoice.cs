using System.Globalization;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>
/// Chooses the schema and the Protobuf message for text that names none: the type that the user has named, or else that of
/// the topic's newest records. Blocks; owned by one thread.
/// </summary>
internal sealed class TypeChoice(string part, ImportOptions options, TargetSchemas schemas, TopicFormat format, Action<string> warn)
{
    private string Flag => options.TypeChoice(part);

    /// <summary>Null if the topic has neither a subject nor records with a schema.</summary>
    /// <exception cref="FormatException">The newest records disagree.</exception>
    public SchemaCodec? Follow(bool prefersGuid)
    {
        if (format.Types.Length > 1)
        {
            throw Disagreement(format.Types);
        }

        if (format is { Types: [var lone], HasPlain: true } && schemas.Latest is null)
        {
            throw new FormatException($"some of the newest {part}s of {options.Topic} have the type {lone.Name}, and others have no schema. "
                + $"Name the type with {Flag}. {options.RawAdvice}");
        }

        if (format.Types is [{ IsOwn: false } borrowed])
        {
            SchemaCodec codec = WithIdOfKeys(borrowed.Codec, isOwn: false, prefersGuid);
            NoteFollowing(codec.Name);
            return codec;
        }

        return schemas.CodecFor(null, prefersGuid) is { } latest
            ? WithIdOfKeys(WithMessage(latest, MessageFor(latest.Schema)), isOwn: true, prefersGuid)
            : null;
    }

    /// <param name="name">A type of the newest records, a Protobuf message, a subject or a schema's id.</param>
    /// <param name="prefersGuid">Whether the id goes into a header.</param>
    /// <exception cref="FormatException">There is no such type.</exception>
    public SchemaCodec Find(string name, bool prefersGuid)
    {
        if (format.IdsOf(type => $"{type.Id}" == name) is [var newest, ..] numbered)
        {
            return Array.TrueForAll(numbered, type => type.Message == newest.Message) ? newest.Codec : throw Disagreement(numbered);
        }

        RecordType[] called = Array.FindAll(format.Types, type => type.IsCalled(name));
        if (called.Length > 1)
        {
            throw Disagreement(called);
        }

        if (called is [{ IsOwn: false } borrowed])
        {
            return WithIdOfKeys(borrowed.Codec, isOwn: false, prefersGuid);
        }

        if (schemas.CodecFor(null, prefersGuid) is { } latest && (latest.Schema.Name == name || called is [_] || HasMessage(latest.Schema, name)))
        {
            string? chosen = latest.Schema.Type == SchemaType.Protobuf ? called.FirstOrDefault()?.Message ?? name : null;
            return WithIdOfKeys(WithMessage(latest, chosen), isOwn: true, prefersGuid);
        }

        if ((schemas.CodecOf($"{options.Topic}-{name}", prefersGuid) ?? schemas.CodecOf(name, prefersGuid) ?? ById(name)) is { } named)
        {
            // Serializers that name a subject after its record put the message's full name last.
            string message = name[(name.LastIndexOf('-') + 1)..];
            return WithMessage(named, HasMessage(named.Schema, message) ? message : MessageFor(named.Schema));
        }

        if (Array.Find(format.Types, type => HasMessage(type.Schema, name)) is { } sibling)
        {
            return (sibling with { Message = name }).Codec;
        }

        string known = format.Types is [] ? "" : $" The newest {part}s have {NamesOf(format.Types)}.";
        throw new FormatException($"{Flag} is '{name}', which is neither a subject nor a type of {options.Topic}.{known}");
    }

    /// <summary>The schema's message that the newest records have. Null stands for the first one.</summary>
    /// <exception cref="FormatException">The newest records have several of its messages.</exception>
    public string? MessageFor(ParsedSchema schema)
    {
        RecordType[] types = Array.FindAll(format.Types, type => type.Message is { } message && HasMessage(schema, message));
        if (types.Length > 1)
        {
            throw Disagreement(types);
        }

        if (types is not [var only] || only.Message == schema.Name)
        {
            return null;
        }

        NoteFollowing(only.Name);
        return only.Message;
    }

    /// <summary>
    /// Compaction and the hash compare a key's bytes, so another version's id, or an id in another place, would make another
    /// key. Values keep the usual codec.
    /// </summary>
    /// <param name="usual">The latest version of the chosen type.</param>
    /// <param name="isOwn">Whether that version is of the topic's subject.</param>
    /// <param name="prefersGuid">Whether the user wants the id in a header.</param>
    /// <exception cref="FormatException">The newest keys of that type have several ids.</exception>
    public SchemaCodec WithIdOfKeys(SchemaCodec usual, bool isOwn, bool prefersGuid)
    {
        if (part != "key")
        {
            return usual;
        }

        RecordType[] ids = format.IdsOf(
            type => type.IsOwn == isOwn && (type is { IsOwn: true, Message: null } || type.Name == (usual.Message ?? usual.Schema.Name)));
        if (ids.Length > 1)
        {
            string list = string.Join(", ", ids.Select(static type => type.UsesHeader ? $"{type.Id} in a header" : $"{type.Id}"));
            throw new FormatException($"the newest keys of {options.Topic} have several schema ids: {list}. "
                + $"A record replaces only those whose key has the same id. Choose one with {Flag}.");
        }

        if (ids is not [var only] || (prefersGuid && !only.UsesHeader)
            || (only.Id == usual.Id && only.UsesHeader == (usual.UsesHeader || prefersGuid)))
        {
            return usual;
        }

        NoteFollowing(only.UsesHeader ? $"{only.Codec.Name} with the id in a header" : only.Codec.Name);
        return only.Codec;
    }

    public static bool HasMessage(ParsedSchema schema, string name)
    {
        try
        {
            return schema.Type == SchemaType.Protobuf && schema.Example(name) is not null;
        }
        catch (InvalidPayloadException)
        {
            return false;
        }
    }

    private static SchemaCodec WithMessage(SchemaCodec codec, string? message) =>
        message is null ? codec : codec with { Message = message, Name = $"{message} in {codec.Name}" };

    private static string NamesOf(RecordType[] types) => string.Join(", ", types.Select(static type => type.Name).Order(StringComparer.Ordinal));

    private SchemaCodec? ById(string name)
    {
        bool isNumber = int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int number);
        var id = new SchemaId(number);
        if (!isNumber || schemas.Find(id) is not { } schema)
        {
            return null;
        }

        schemas.Parse(schema);
        return new SchemaCodec(schema, id) { Name = $"schema {id}" };
    }

    private FormatException Disagreement(RecordType[] types) =>
        new($"the newest {part}s of {options.Topic} have several types: {NamesOf(types)}. Name one with {Flag}.");

    private void NoteFollowing(string type) =>
        warn($"The {part}s are encoded as {type}, like the newest ones of {options.Topic}. To choose otherwise, use {Flag}.");
}
