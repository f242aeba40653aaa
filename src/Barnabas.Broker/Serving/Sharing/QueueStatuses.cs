using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>Describes a share partition for the metrics, the console and <c>barnabas why</c>. Stateless.</summary>
internal static class QueueStatuses
{
    public static QueueStatus Of(string groupId, string topic, int partition, SharePartition state, DeadLetterAttempts deadLetters, long nowMs)
    {
        long acquired = 0, released = 0, archiving = 0;
        foreach (ref readonly var range in state.Ranges)
        {
            acquired += range is { State: RecordState.Acquired, Holder: not null } ? range.Length : 0;
            released += range is { State: RecordState.Available, Next: null } ? range.Length : 0;
            archiving += range is { State: RecordState.Archiving, Next: null } ? range.Length : 0;
        }

        RecordRange? head = state.Ranges.IsEmpty ? null : state.Ranges[0];
        return new(groupId, topic, partition)
        {
            StartOffset = state.StartOffset,
            Acquired = acquired,
            Released = released,
            Archiving = archiving,
            DeadLetters = deadLetters.Written,
            DeadLetterProblem = deadLetters.Problem,
            IsFull = state.IsFull,
            Head = head switch
            {
                null => QueueHead.None,
                { Next: not null } => QueueHead.Writing,
                { State: RecordState.Acquired } => QueueHead.Acquired,
                { State: RecordState.Archiving } => QueueHead.Archiving,
                _ => QueueHead.Released,
            },
            Holder = head?.Holder?.MemberId,
            DeliveryCount = head?.DeliveryCount ?? 0,
            DeliveryLimit = state.Settings.DeliveryLimit,
            RemainingMs = head is { Next: null, DueMs: not RecordRange.Never and var dueMs } ? Math.Max(dueMs - nowMs, 0) : 0,
        };
    }
}
