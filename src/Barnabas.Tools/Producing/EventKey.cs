using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Barnabas.Operations.Records;
using Barnabas.Schemas.Languages;

namespace Barnabas.Tools.Producing;

/// <summary>Takes a record's key from a field. Equal values give equal bytes, however a file spells them. Immutable.</summary>
internal sealed class EventKey(EventField field)
{
    /// <param name="json">The event.</param>
    /// <param name="hasSchema">Whether a schema encodes the key, and so decides which values are allowed.</param>
    /// <exception cref="FormatException">The field is missing, or cannot be a key.</exception>
    public ExportPart Of(JsonElement json, bool hasSchema)
    {
        JsonElement key = field.Find(json);
        return key.ValueKind switch
        {
            JsonValueKind.Number => new ExportPart(DigitsOf(key)),
            _ when hasSchema => new ExportPart(JsonMarshal.GetRawUtf8Value(key).ToArray()) { IsJson = true },
            JsonValueKind.String => new ExportPart(JsonRecords.BytesOf(key)),
            _ => throw field.Refuse(key, "is not a string or a number. Other keys need a schema."),
        };
    }

    /// <summary>Programs that hold numbers as doubles write 42 as 42.0, and round long identifiers.</summary>
    private byte[] DigitsOf(JsonElement key)
    {
        ReadOnlySpan<byte> written = JsonMarshal.GetRawUtf8Value(key);
        if (!written.ContainsAny(".eE"u8))
        {
            return written.ToArray();
        }

        return JsonNumber.Of(key) is { FitsDouble: true } number
            ? Encoding.ASCII.GetBytes(number.ToString())
            : throw field.Refuse(key, "may have been rounded. Write the key as a string, or as a whole number.");
    }
}
