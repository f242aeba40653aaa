using System.Text.Json;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.CommandLine;

/// <summary>
/// A value in a JSON file that a flag names. It knows its path in the file, such as <c>partitions[3].replicas</c>, so every error can name it. Valid only
/// during <see cref="Load"/>.
/// </summary>
internal readonly struct JsonInput(JsonElement element, string place)
{
    private const int MaxQuote = 80;

    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public string Place => place.Length == 0 ? "the top level" : place;

    private string Quoted =>
        string.Join(' ', element.GetRawText().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)) is var text && text.Length > MaxQuote
        ? text[..MaxQuote] + "..."
        : text;

    public JsonInput this[string name] => Find(name) ?? throw new FormatException($"{Place} has no field \"{name}\": it is {Quoted}");

    /// <summary>Reads a file of version 1, which is also the default. <paramref name="form"/> is an example of a valid file.</summary>
    /// <exception cref="ToolException">The file cannot be read, or does not have this form.</exception>
    public static T Load<T>(string flag, string path, string form, Func<JsonInput, T> read)
    {
        try
        {
            using var document = JsonDocument.Parse(TextFile.Read(path), Lenient);
            JsonInput root = new(document.RootElement, "");
            return root.Find("version")?.Int32() is { } version and not 1 ? throw new ToolException($"Not supported version field value {version}") : read(root);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{flag}: {path} cannot be read: {e.Message}", e);
        }
        catch (JsonException e)
        {
            // .NET counts from 0, and appends the numbers to its message.
            throw new ToolException($"{flag}: {path} is not {form}: invalid JSON in line {e.LineNumber + 1}, column {e.BytePositionInLine + 1}: {e.Message.Split(" LineNumber:")[0]}", e);
        }
        catch (Exception e) when (e is FormatException or InvalidOperationException)
        {
            throw new ToolException($"{flag}: {path} is not {form}: {e.Message}", e);
        }
    }

    /// <summary>Returns null if this object has no such field. If a field is repeated, the last value wins, as in Apache Kafka.</summary>
    public JsonInput? Find(string name) =>
        element.ValueKind != JsonValueKind.Object ? throw Expected("an object")
        : element.TryGetProperty(name, out JsonElement value) ? new JsonInput(value, place.Length == 0 ? name : $"{place}.{name}")
        : null;

    public JsonInput[] Items()
    {
        string array = place;
        return element.ValueKind == JsonValueKind.Array
            ? [.. element.EnumerateArray().Select((item, index) => new JsonInput(item, $"{array}[{index}]"))]
            : throw Expected("an array");
    }

    public string Text() => element.ValueKind == JsonValueKind.String ? element.GetString()! : throw Expected("a string");

    public int Int32() => Whole() is >= int.MinValue and <= int.MaxValue and { } number ? (int)number : throw Expected("an integer of 32 bits");

    public long Int64() => Whole() is >= long.MinValue and <= long.MaxValue and { } number ? (long)number : throw Expected("an integer of 64 bits");

    /// <summary>Programs that compute with floating-point numbers write 1 as 1.0.</summary>
    private decimal? Whole() =>
        element.ValueKind == JsonValueKind.Number && element.TryGetDecimal(out decimal number) && decimal.IsInteger(number) ? number : null;

    private FormatException Expected(string kind) => new($"{Place} must be {kind}, but it is {Quoted}");
}
