using System.Text.Json;

namespace Barnabas.WebConsole.Serving;

/// <summary>Reads the body of a request. A value that does not fit is named by its field, and not by a type of the code. Stateless.</summary>
internal static class RequestJson
{
    public static T Read<T>(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, ApiJson.Of<T>(ApiJson.Strict)) ?? throw new Refusal("The body must not be null.");
        }
        catch (JsonException e) when (e is { InnerException: FormatException or InvalidOperationException, Path: { } path })
        {
            string reason = e.InnerException is FormatException && EndsWithDigit(json, e)
                ? "must be a whole number, and not too large"
                : "has a value of the wrong kind";
            throw new Refusal($"{(path is "$" ? "The body" : $"The field '{path.TrimStart('$', '.')}'")} {reason}.");
        }
    }

    /// <summary>The position of an error is the end of the value.</summary>
    private static bool EndsWithDigit(ReadOnlySpan<byte> json, JsonException error)
    {
        for (long line = 0; line < error.LineNumber; line++)
        {
            json = json[(json.IndexOf((byte)'\n') + 1)..];
        }

        return json[..(int)Math.Min(error.BytePositionInLine ?? 0, json.Length)] is [.., >= (byte)'0' and <= (byte)'9'];
    }
}
