using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A follower's reason for confirming records late, as a tagged field of its fetch request. Apache Kafka ignores the field.
/// </summary>
/// <param name="WaitMs">How long a partition has waited for its flush.</param>
/// <param name="SyncStepMs">The disk's time from one completed sync to the next.</param>
internal readonly record struct FlushDelay(int WaitMs, int SyncStepMs)
{
    private const int Tag = ExtensionTags.FlushDelay;
    private const int Size = 2 * sizeof(int);

    /// <summary>Returns null if there is no such field.</summary>
    public static FlushDelay? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == Tag) is { Tag: Tag, Data: { Length: >= Size } data }
            ? new FlushDelay(BinaryPrimitives.ReadInt32BigEndian(data.Span), BinaryPrimitives.ReadInt32BigEndian(data.Span[sizeof(int)..]))
            : null;

    public List<RawTaggedField> ToFields()
    {
        byte[] data = new byte[Size];
        BinaryPrimitives.WriteInt32BigEndian(data, WaitMs);
        BinaryPrimitives.WriteInt32BigEndian(data.AsSpan(sizeof(int)), SyncStepMs);
        return [new RawTaggedField(Tag, data)];
    }
}
