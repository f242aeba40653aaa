using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.History;

/// <summary>The response to a <see cref="HistoryQuery"/>. Later releases may append to its field. Immutable.</summary>
/// <param name="Error">Why the query was refused.</param>
/// <param name="Events">Oldest first.</param>
/// <param name="UnknownNodes">The brokers whose events are missing, because they did not respond or keep none.</param>
internal sealed record HistoryReport(ErrorCode Error, IReadOnlyList<HistoryEvent> Events, IReadOnlyList<int> UnknownNodes)
{
    private const int SmallestEvent = 34;

    /// <summary>The share partitions of the group or topic, as they are now.</summary>
    public IReadOnlyList<QueueStatus> Queues { get; init; } = [];

    /// <summary>For <see cref="HistoryKind.Appends"/>: at most two spans for each replica.</summary>
    public IReadOnlyList<AppendSpan> Appends { get; init; } = [];

    /// <summary>Returns the report in a response, or null if the broker does not support such queries.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static HistoryReport? Of(DescribeClusterResponse response)
    {
        if (response.UnknownTaggedFields?.Find(static tagged => tagged.Tag == HistoryQuery.Tag) is not { Tag: HistoryQuery.Tag } found)
        {
            return null;
        }

        var reader = new MessageReader(found.Data);
        var error = (ErrorCode)reader.ReadInt16();
        var events = new HistoryEvent[reader.ReadArrayLength(flexible: true, SmallestEvent, nameof(Events))];
        for (int i = 0; i < events.Length; i++)
        {
            events[i] = new(reader.ReadInt64(), reader.ReadInt32(), reader.ReadString(flexible: true, nameof(HistoryEvent.Text)))
            {
                Topic = reader.ReadNullableString(flexible: true, nameof(HistoryEvent.Topic)),
                Partition = reader.ReadInt32(),
                Count = reader.ReadInt64(),
                MetadataOffset = reader.ReadInt64(),
            };
        }

        var unknown = reader.ReadInt32List([], reader.ReadArrayLength(flexible: true, sizeof(int), nameof(UnknownNodes)))!;
        var queues = new QueueStatus[reader.Remaining == 0 ? 0 : reader.ReadArrayLength(flexible: true, QueueStatus.SmallestSize, nameof(Queues))];
        for (int i = 0; i < queues.Length; i++)
        {
            queues[i] = QueueStatus.Read(ref reader);
        }

        int spans = reader.Remaining == 0 ? 0 : reader.ReadArrayLength(flexible: true, AppendSpan.Size, nameof(Appends));
        var appends = new AppendSpan[spans];
        for (int i = 0; i < appends.Length; i++)
        {
            appends[i] = AppendSpan.Read(ref reader);
        }

        for (int i = 0; i < queues.Length && reader.Remaining > 0; i++)
        {
            queues[i] = queues[i].ReadFailures(ref reader);
        }

        return new(error, events, unknown) { Queues = queues, Appends = appends };
    }

    public DescribeClusterResponse ToResponse()
    {
        using var writer = new MessageWriter { LongStrings = LongStrings.Shorten };
        writer.WriteInt16((short)Error);
        writer.WriteArrayLength(Events.Count, flexible: true);
        foreach (var happened in Events)
        {
            writer.WriteInt64(happened.TimeMs);
            writer.WriteInt32(happened.NodeId);
            writer.WriteString(happened.Text, flexible: true, nameof(happened.Text));
            writer.WriteNullableString(happened.Topic, flexible: true, nameof(happened.Topic));
            writer.WriteInt32(happened.Partition);
            writer.WriteInt64(happened.Count);
            writer.WriteInt64(happened.MetadataOffset);
        }

        writer.WriteInt32List([.. UnknownNodes], flexible: true, nullable: false, nameof(UnknownNodes));
        if (Queues.Count + Appends.Count > 0)
        {
            writer.WriteArrayLength(Queues.Count, flexible: true);
            foreach (var queue in Queues)
            {
                queue.Write(writer);
            }

            writer.WriteArrayLength(Appends.Count, flexible: true);
            foreach (AppendSpan span in Appends)
            {
                span.Write(writer);
            }

            foreach (var queue in Queues)
            {
                queue.WriteFailures(writer);
            }
        }

        return new() { UnknownTaggedFields = [new(HistoryQuery.Tag, writer.WrittenSpan.ToArray())] };
    }
}
