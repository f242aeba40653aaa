using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.History;

/// <summary>
/// Asks a broker for a resource's recent events across the whole cluster. It travels as a tagged field of DescribeCluster, which Apache Kafka ignores. Later
/// releases may append to the field. Immutable.
/// </summary>
/// <param name="Kind">What the name stands for.</param>
/// <param name="Name">A topic, group id, producer id or transactional id.</param>
/// <param name="Partition">One partition of a topic, or -1 for all.</param>
internal sealed record HistoryQuery(HistoryKind Kind, string Name, int Partition = -1)
{
    public const int Tag = ExtensionTags.History;

    /// <summary>Set between brokers: the receiver returns only its own events, and does not query other brokers.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Only for <see cref="HistoryKind.Appends"/>.</summary>
    public long TimeMs { get; init; }

    /// <summary>Returns the query in a request, or null if it has none.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static HistoryQuery? Of(DescribeClusterRequest request)
    {
        if (request.UnknownTaggedFields?.Find(static tagged => tagged.Tag == Tag) is not { Tag: Tag } found)
        {
            return null;
        }

        var reader = new MessageReader(found.Data) { RefusesLongStrings = true };
        return new((HistoryKind)reader.ReadInt8(), reader.ReadString(flexible: true, nameof(Name)), reader.ReadInt32())
        {
            IsLocal = reader.ReadBoolean(),
            TimeMs = reader.Remaining >= sizeof(long) ? reader.ReadInt64() : 0,
        };
    }

    public DescribeClusterRequest ToRequest()
    {
        using var writer = new MessageWriter();
        writer.WriteInt8((sbyte)Kind);
        writer.WriteString(Name, flexible: true, nameof(Name));
        writer.WriteInt32(Partition);
        writer.WriteBoolean(IsLocal);
        if (TimeMs != 0)
        {
            writer.WriteInt64(TimeMs);
        }

        return new() { UnknownTaggedFields = [new(Tag, writer.WrittenSpan.ToArray())] };
    }
}
