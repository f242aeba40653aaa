using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Dumping;

/// <summary>Kafka's own decoders by the names of their Java classes. Stateless.</summary>
internal static class PlainDecoder
{
    /// <summary>Finds a decoder; without a name it is UTF-8.</summary>
    /// <exception cref="UsageException">The decoder is unknown.</exception>
    public static Func<ReadOnlyMemory<byte>, string> Find(string flag, string? name) => name is null or "" ? Text : name[(name.LastIndexOf('.') + 1)..] switch
    {
        "StringDecoder" => Text,
        "DefaultDecoder" => static bytes => Convert.ToHexStringLower(bytes.Span),
        "IntegerDecoder" => static bytes => bytes.Length == sizeof(int) ? BinaryPrimitives.ReadInt32BigEndian(bytes.Span).ToString(CultureInfo.InvariantCulture) : $"(no integer: {bytes.Length} bytes)",
        "LongDecoder" => static bytes => bytes.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(bytes.Span).ToString(CultureInfo.InvariantCulture) : $"(no long: {bytes.Length} bytes)",
        _ => throw new UsageException($"{flag} is '{name}': Java classes cannot be loaded here; use one of StringDecoder, IntegerDecoder, LongDecoder and DefaultDecoder."),
    };

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
