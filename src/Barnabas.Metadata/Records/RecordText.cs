using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Records;

/// <summary>
/// The length limit for strings in metadata records. Apache Kafka's nodes could not read a longer one, and neither could older clients. Stateless.
/// </summary>
internal static class RecordText
{
    public const string TooLong = "A name must not be longer than 32767 bytes.";

    public static bool IsTooLong(string? text) => StringLimit.IsExceededBy(text);
}
