using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Barnabas.Schemas.Languages;

/// <summary>
/// Prints a checked value without white space, and with the escapes of <see cref="JsonText.AppendQuoted"/>. Every encoded record
/// passes through here, so text without escapes is copied instead of converted.
/// </summary>
/// <param name="output">Receives UTF-8.</param>
/// <param name="sorted">Whether members are ordered by name.</param>
/// <param name="printNumber">Null if numbers stay as they were written.</param>
internal readonly struct JsonPrinter(IBufferWriter<byte> output, bool sorted = false, Func<JsonElement, string>? printNumber = null)
{
    private const int MaxComparedNames = 64;

    public static string TextOf(JsonElement value, bool sorted, Func<JsonElement, string>? printNumber = null)
    {
        var text = new ArrayBufferWriter<byte>(JsonText.SizeOf(value));
        new JsonPrinter(text, sorted, printNumber).Write(value);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    public void Write(JsonElement value)
    {
        ReadOnlySpan<byte> written = JsonMarshal.GetRawUtf8Value(value);
        switch (value.ValueKind)
        {
            case JsonValueKind.Object when sorted || !HasPlainDistinctNames(value):
                WriteByNames(JsonText.Members(value));
                break;
            case JsonValueKind.Object:
                WriteAsListed(value);
                break;
            case JsonValueKind.Array:
                WriteArray(value);
                break;
            case JsonValueKind.String when written.Contains((byte)'\\'):
                WriteQuoted(value.GetString()!);
                break;
            case JsonValueKind.Number when printNumber is not null:
                Encoding.UTF8.GetBytes(printNumber(value), output);
                break;
            default:
                output.Write(written);
                break;
        }
    }

    /// <summary>Whether no name has an escape or occurs twice. Errs towards false, because it compares only hashes.</summary>
    private static bool HasPlainDistinctNames(JsonElement value)
    {
        Span<int> hashes = stackalloc int[MaxComparedNames];
        int count = 0;
        foreach (JsonProperty member in value.EnumerateObject())
        {
            ReadOnlySpan<byte> name = JsonMarshal.GetRawUtf8PropertyName(member);
            HashCode hasher = default;
            hasher.AddBytes(name);
            int hash = hasher.ToHashCode();
            if (count == hashes.Length || name.Contains((byte)'\\') || hashes[..count].Contains(hash))
            {
                return false;
            }

            hashes[count++] = hash;
        }

        return true;
    }

    private void WriteAsListed(JsonElement value)
    {
        output.Write("{"u8);
        ReadOnlySpan<byte> beforeName = "\""u8;
        foreach (JsonProperty member in value.EnumerateObject())
        {
            output.Write(beforeName);
            output.Write(JsonMarshal.GetRawUtf8PropertyName(member));
            output.Write("\":"u8);
            Write(member.Value);
            beforeName = ",\""u8;
        }

        output.Write("}"u8);
    }

    private void WriteByNames(IEnumerable<KeyValuePair<string, JsonElement>> members)
    {
        output.Write("{"u8);
        ReadOnlySpan<byte> separator = [];
        foreach ((string name, JsonElement value) in sorted ? members.OrderBy(static member => member.Key, StringComparer.Ordinal) : members)
        {
            output.Write(separator);
            WriteQuoted(name);
            output.Write(":"u8);
            Write(value);
            separator = ","u8;
        }

        output.Write("}"u8);
    }

    private void WriteArray(JsonElement value)
    {
        output.Write("["u8);
        ReadOnlySpan<byte> separator = [];
        foreach (JsonElement item in value.EnumerateArray())
        {
            output.Write(separator);
            Write(item);
            separator = ","u8;
        }

        output.Write("]"u8);
    }

    private void WriteQuoted(string text) => Encoding.UTF8.GetBytes(new StringBuilder(text.Length + 2).AppendQuoted(text).ToString(), output);
}
