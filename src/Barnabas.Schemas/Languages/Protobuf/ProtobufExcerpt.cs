using System.Text.Json;

namespace Barnabas.Schemas.Languages.Protobuf;

/// <summary>
/// Decodes with as much of a schema as somebody has at hand: a file without its imports, or a single message.
/// Immutable and thread-safe.
/// </summary>
internal sealed class ProtobufExcerpt
{
    private static readonly string[] ImpliedImports = ["google/protobuf/timestamp.proto", "google/protobuf/duration.proto"];

    private readonly FilePool _pool;
    private readonly ProtoMessage _default;
    private readonly bool _isNamed;

    /// <param name="text">The excerpt.</param>
    /// <param name="message">The message of records that name none; null for the first.</param>
    /// <exception cref="InvalidSchemaException">The text is invalid.</exception>
    /// <exception cref="InvalidPayloadException">It has no such message.</exception>
    public ProtobufExcerpt(string text, string? message)
    {
        _pool = Parse(text);
        _default = _pool.FindMessage(message);
        _isNamed = message is not null;
    }

    /// <summary>Writes a record as one JSON value, and returns the full name of its message.</summary>
    /// <exception cref="InvalidPayloadException">The payload does not fit.</exception>
    public string Decode(ReadOnlySpan<byte> payload, bool hasIndexes, Utf8JsonWriter json)
    {
        ProtoMessage type = hasIndexes ? ReadIndexes(ref payload) : _default;
        new JsonRecordWriter(json).Write(new MessageReader(_pool.FindExtension).Read(type, payload));
        return type.FullName;
    }

    private ProtoMessage ReadIndexes(ref ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> whole = payload;
        try
        {
            return MessageIndexes.Read(_pool.Root, ref payload);
        }
        catch (InvalidPayloadException) when (_isNamed && Wire.MessageIndexes.TryMeasure(whole, out int length))
        {
            // The excerpt may have only the named message, while the indexes count those of the whole file.
            payload = whole[length..];
            return _default;
        }
    }

    private static FilePool Parse(string text)
    {
        try
        {
            return FilePool.OfExcerpt(text, Trim);
        }
        catch (InvalidSchemaException) when (!NamesSyntax(text))
        {
            return FilePool.OfExcerpt($"syntax = \"proto3\"; {text}", Trim);
        }
    }

    private static bool NamesSyntax(string text) => text.Split('\n').Any(static line => line.Split('=')[0].Trim() is "syntax" or "edition");

    /// <summary>Removes what may refer to missing files and is not needed to read a message's own fields.</summary>
    private static void Trim(ProtoFile file)
    {
        file.Imports.RemoveAll(static import => BuiltInFiles.Find(import.Path) is null);
        if (file.FullName != "google.protobuf")
        {
            file.Imports.AddRange(ImpliedImports.Select(static path => new ProtoImport(path, Modifier: null)));
        }

        file.Services.Clear();
        foreach (ProtoElement element in file.Descendants().ToList())
        {
            (element as ProtoScope)?.Extensions.Clear();
            element.UninterpretedOptions.RemoveAll(static option => option.Path is not ["map_entry" or "features", ..]);
        }
    }
}
