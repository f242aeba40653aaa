using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>Starts, renews and ends the locks of one session. They are scanned only when one of them is due. Pure logic, guarded by the loop's lock.</summary>
internal sealed class SessionLocks(ShareContext context)
{
    /// <summary>A record that has waited for less than this part of its lock is not worth a request.</summary>
    private const int NegligiblePart = 20;

    private bool _wasRenewalRefused;

    /// <summary>The group's <c>share.record.lock.duration.ms</c>, as the broker last reported it.</summary>
    public int DurationMs { get; set; } = 30_000;

    /// <summary>No lock expires or needs a renewal before this time.</summary>
    public long NextCheckMs { get; private set; } = long.MaxValue;

    public void Acquire(SessionPartition partition, List<ConsumerRecord<byte[]?, byte[]?>> records, List<RecordLock> acquired, long nowMs)
    {
        KafkaException? reason = null;
        int replaced = 0;
        foreach (var record in records)
        {
            var held = new RecordLock(partition, record);
            Start(held, nowMs);
            acquired.Add(held);
            if (partition.Add(held) is { } earlier)
            {
                earlier.End(reason ??= new(ErrorCode.InvalidRecordState, $"{partition.Name}: the broker has delivered the record again."));
                replaced++;
            }
        }

        context.Metrics.LostLocks.Add(replaced);
        Log(replaced, reason);
    }

    /// <summary>
    /// Ends the locks that have expired, and queues renewals at half of their duration. A record that waits in the consumer is renewed while the application
    /// keeps reading. Otherwise the last records of a fetch could use up their deliveries without ever reaching a slow application.
    /// </summary>
    /// <param name="partitions">The session's partitions.</param>
    /// <param name="lastReadMs">When the application last showed that it is at work.</param>
    /// <param name="nowMs">The time.</param>
    public void Check(IEnumerable<SessionPartition> partitions, long lastReadMs, long nowMs)
    {
        if (nowMs < NextCheckMs)
        {
            return;
        }

        NextCheckMs = long.MaxValue;
        bool isReading = lastReadMs > nowMs - DurationMs;
        foreach (SessionPartition partition in partitions)
        {
            List<RecordLock> expired = [];
            foreach (RecordLock held in partition.Locks.Where(static held => !held.IsSent))
            {
                if (held.ExpiresMs <= nowMs)
                {
                    expired.Add(held);
                    continue;
                }

                if (held.RenewalDueMs <= nowMs)
                {
                    held.RenewalDueMs = long.MaxValue;
                    if (held.IsOpen && (context.Options.RenewsDeliveries || (!held.IsDelivered && isReading)))
                    {
                        partition.QueueRenewal(held);
                    }
                }

                NextCheckMs = Math.Min(NextCheckMs, Math.Min(held.ExpiresMs, held.RenewalDueMs));
            }

            if (expired.Count > 0)
            {
                Lose(expired, new(
                    ErrorCode.InvalidRecordState,
                    $"{partition.Name}: the lock has expired. Settle or renew records within {DurationMs} ms, acquire fewer at a time (max.poll.records), "
                    + "or raise the group's share.record.lock.duration.ms."));
            }
        }
    }

    /// <summary>Gives the application a whole lock for a record that has waited in the consumer.</summary>
    public void OnHandedOut(RecordLock held, long nowMs)
    {
        long waitedMs = nowMs - (held.ExpiresMs - DurationMs);
        if (waitedMs > DurationMs / NegligiblePart && !context.Options.RenewsDeliveries && !_wasRenewalRefused)
        {
            held.Partition.QueueRenewal(held);
        }
    }

    public void OnAcknowledged(PartitionAcknowledgements sent, ShareCall call, KafkaException? failure)
    {
        if (failure is null && call.IsRenewal)
        {
            _wasRenewalRefused = false;
            foreach (RecordLock held in sent.Locks.Where(static held => held.Failure is null))
            {
                Start(held, call.SentMs);
                held.EndRenewal(null);
            }
        }
        else if (failure is null)
        {
            sent.Locks.ForEach(held => sent.Partition.End(held, null));
        }
        else
        {
            if (call.IsRenewal)
            {
                OnNotRenewed(sent.Locks, failure);
            }
            else
            {
                context.Metrics.AcknowledgementErrors.Add(sent.Locks.Count);
                Lose(sent.Locks, failure);
            }

            LoseIfLeaderIsGone(sent.Partition, failure);
        }
    }

    /// <summary>The locks last until they expire: a group that forbids renewals gives the same error as a lock that is gone.</summary>
    public void OnNotRenewed(List<RecordLock> locks, KafkaException failure)
    {
        context.Metrics.AcknowledgementErrors.Add(locks.Count);
        _wasRenewalRefused = true;
        ShareLog.NotRenewed(context.Logger, locks.Count, failure.Message);
        locks.ForEach(held => held.EndRenewal(failure));
    }

    public void LoseIfLeaderIsGone(SessionPartition partition, KafkaException failure)
    {
        if (ShareReply.IsLeaderGone(failure.Code))
        {
            Lose(partition.Abandon(), failure);
        }
    }

    /// <summary>Ends locks without logging that. Returns how many of them had not ended yet.</summary>
    public int End(List<RecordLock> locks, KafkaException reason)
    {
        int lost = locks.Count(held => held.Partition.End(held, reason));
        context.Metrics.LostLocks.Add(lost);
        return lost;
    }

    private void Lose(List<RecordLock> locks, KafkaException reason) => Log(End(locks, reason), reason);

    private void Log(int lost, KafkaException? reason)
    {
        if (lost > 0)
        {
            ShareLog.LocksLost(context.Logger, lost, reason!.Message);
        }
    }

    private void Start(RecordLock held, long startMs)
    {
        held.Start(startMs, DurationMs);
        NextCheckMs = Math.Min(NextCheckMs, held.RenewalDueMs);
    }
}
