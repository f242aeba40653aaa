using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>Describes a share partition for the metrics, the console and <c>barnabas why</c>. Stateless.</summary>
internal static class QueueStatuses
{
    public static QueueStatus Of(string groupId, string topic, int partition, SharePartition state, DeadLetterAttempts deadLetters, long nowMs)
    {
        long acquired = 0, released = 0, archiving = 0, failing = 0;
        long sinceMs = nowMs;
        long headOffset = state.IsWindowFull && !state.IsCrowded ? state.WindowStart : state.StartOffset;
        RecordRange? head = null;
        foreach (var range in state.Unsettled)
        {
            head = range.First == headOffset ? range : head;
            failing += range.KeepsFailing ? range.Length : 0;
            sinceMs = range.KeepsFailing ? Math.Min(sinceMs, range.FailingSinceMs) : sinceMs;
            acquired += range is { State: RecordState.Acquired, Holder: not null } ? range.Length : 0;
            released += range is { State: RecordState.Available, Next: null } ? range.Length : 0;
            archiving += range is { State: RecordState.Archiving, Next: null } ? range.Length : 0;
        }

        return new(groupId, topic, partition)
        {
            StartOffset = headOffset,
            Acquired = acquired,
            Released = released,
            Archiving = archiving,
            DeadLetters = deadLetters.Written,
            DeadLetterProblem = deadLetters.Problem,
            IsFull = state.IsWindowFull || state.IsCrowded,
            IsCrowded = state.IsCrowded,
            Failing = failing,
            FailingMs = nowMs - sinceMs,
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
            GivesUp = state.Settings.GivesUp,
            RemainingMs = head is { Next: null, DueMs: not RecordRange.Never and var dueMs } ? Math.Max(dueMs - nowMs, 0) : 0,
        };
    }
}
