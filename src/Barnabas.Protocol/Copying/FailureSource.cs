using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Copying;

/// <summary>
/// Says in CreateTopics whose failed records a new topic gets, so that the controller gives it that topic's settings
/// even if the client may not read them. Apache Kafka ignores the field. Immutable.
/// </summary>
/// <param name="Topic">The source topic.</param>
/// <param name="Delay">How long records wait in the new topic.</param>
internal sealed record FailureSource(string Topic, TimeSpan Delay)
{
    /// <summary>Room for the headers about a failure, and for what compression adds to bytes that it cannot shrink.</summary>
    private const int ExtraBytes = 16 * 1024;

    /// <summary>Kafka's default limit. A record may have fitted under a lower one only with a higher compression level than ours.</summary>
    private const int DefaultMaxBytes = 1_048_588;

    /// <summary>The field with which a response says that the new topic follows its source.</summary>
    public static RawTaggedField Confirmation => new(ExtensionTags.FailureSource, ReadOnlyMemory<byte>.Empty);

    /// <summary>The <c>max.message.bytes</c> that takes the largest failed records of a source with this one.</summary>
    public static string MaxMessageBytesFor(long ofSource) =>
        Math.Clamp(ofSource + ExtraBytes, DefaultMaxBytes, int.MaxValue).ToString(CultureInfo.InvariantCulture);

    /// <summary>Null if the field is missing or too short.</summary>
    public static FailureSource? In(List<RawTaggedField>? fields)
    {
        if (fields?.Find(static field => field.Tag == ExtensionTags.FailureSource) is not { Data.Length: > sizeof(long) } found)
        {
            return null;
        }

        long delayMs = Math.Clamp(BinaryPrimitives.ReadInt64BigEndian(found.Data.Span), 0, TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond);
        return new FailureSource(Encoding.UTF8.GetString(found.Data.Span[sizeof(long)..]), TimeSpan.FromMilliseconds(delayMs));
    }

    public RawTaggedField ToField()
    {
        byte[] data = [.. new byte[sizeof(long)], .. Encoding.UTF8.GetBytes(Topic)];
        BinaryPrimitives.WriteInt64BigEndian(data, (long)Delay.TotalMilliseconds);
        return new RawTaggedField(ExtensionTags.FailureSource, data);
    }
}
