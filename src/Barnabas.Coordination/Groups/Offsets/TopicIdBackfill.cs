using System.Text;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Rewrites offsets that were recorded without a topic id, adding the current id of their topic, so that a later topic of the same name cannot inherit them.
/// Offsets that cannot be written wait for the next retention check. Owned by the shard's loop; the remaining work is not recorded.
/// </summary>
internal sealed partial class TopicIdBackfill(OffsetTable committed, PendingOffsets pending, DeletedTopics deleted, ILogger logger)
{
    /// <summary>An upper bound for an offset record's bytes apart from its strings.</summary>
    private const int RecordOverheadBytes = 88;

    private readonly Queue<string> _groups = new();

    public static TimerKey Timer { get; } = new(GroupTimer.Expiry, Member: "topic ids");

    public void Begin(Decision decision)
    {
        _groups.Clear();
        foreach (string group in committed.Groups.Where(group => WithIds(group, decision).Any()))
        {
            _groups.Enqueue(group);
        }

        ContinueLater(decision);
    }

    public void OnTimer(Decision decision)
    {
        BatchBudget budget = new(decision);
        while (_groups.TryPeek(out string? group) && TryAppend(group, decision, budget))
        {
            _groups.Dequeue();
        }

        ContinueLater(decision);
        if (decision.Records.Count > 0)
        {
            decision.OnFailed((_, error) =>
            {
                LogFailed(logger, decision.Records.Count, error);
                _groups.Clear();
            });
        }
    }

    private void ContinueLater(Decision decision)
    {
        if (_groups.Count > 0)
        {
            decision.SetTimer(Timer, 0);
        }
    }

    /// <returns>Whether the group is finished. If not, the batch is full.</returns>
    private bool TryAppend(string group, Decision decision, BatchBudget budget)
    {
        foreach (var (key, offset) in WithIds(group, decision))
        {
            if (!budget.TryTake(Encoding.UTF8.GetByteCount(key.Group) + Encoding.UTF8.GetByteCount(key.Topic) + Encoding.UTF8.GetByteCount(offset.Metadata) + RecordOverheadBytes))
            {
                return false;
            }

            decision.Append(OffsetRecords.Commit(key, offset));
        }

        return true;
    }

    private IEnumerable<(OffsetKey Key, CommittedOffset Offset)> WithIds(string group, Decision decision)
    {
        foreach (var (topic, partitions) in committed.Of(group))
        {
            for (int i = 0; i < partitions.Count; i++)
            {
                OffsetKey key = new(group, topic, partitions.Partitions[i]);
                var offset = partitions.Offsets[i];
                if (CanGetId(key, offset) && decision.Topics.Find(topic) is { } known)
                {
                    yield return (key, offset with { TopicId = known.Id });
                }
            }
        }
    }

    /// <summary>No record version has both an expiry time and an id. And a new record would override the offset of a transaction that is still open.</summary>
    private bool CanGetId(in OffsetKey key, in CommittedOffset offset) =>
        offset.TopicId == Guid.Empty && offset.ExpireTimestampMs == CommittedOffset.NeverExpires && !pending.Contains(key) && !deleted.Owns(key.Topic, offset);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The topic ids of {Records} offsets could not be recorded: {Error}. The next retention check tries again.")]
    private static partial void LogFailed(ILogger logger, int records, ErrorCode error);
}
