using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>One acquisition of a record, until the broker has confirmed its settlement or the lock is lost. Guarded by the loop's lock.</summary>
internal sealed class RecordLock(SessionPartition partition, ConsumerRecord<byte[]?, byte[]?> record)
{
    private CancellationTokenSource? _lost;
    private TaskCompletionSource? _confirmation;
    private TaskCompletionSource? _renewal;
    private CommitRound? _round;

    public SessionPartition Partition => partition;

    public ConsumerRecord<byte[]?, byte[]?> Record => record;

    /// <summary>Null until the record is settled.</summary>
    public AcknowledgeType? Settlement { get; private set; }

    /// <summary>Whether the settlement is on its way, so that only the broker's response decides.</summary>
    public bool IsSent { get; set; }

    /// <summary>Whether a renewal is queued or on its way.</summary>
    public bool IsRenewing { get; set; }

    /// <summary>Why the lock is lost; null if it is not.</summary>
    public KafkaException? Failure { get; private set; }

    /// <summary>Whether the record can still be handed out, settled or renewed.</summary>
    public bool IsOpen => Settlement is null && Failure is null;

    public long ExpiresMs { get; private set; }

    /// <summary>When to consider an automatic renewal.</summary>
    public long RenewalDueMs { get; set; }

    /// <summary>Whether the application has got the record. Until then it waits in the consumer.</summary>
    public bool IsDelivered { get; set; }

    public CancellationToken Lost => Failure is null ? (_lost ??= new()).Token : _lost?.Token ?? new(canceled: true);

    public void Start(long startMs, int durationMs) => (ExpiresMs, RenewalDueMs) = (startMs + durationMs, startMs + (durationMs / 2));

    /// <summary>Returns the confirmation if it is awaited. Otherwise a failure is reported to the round.</summary>
    public Task? Settle(AcknowledgeType type, CommitRound round, bool isAwaited)
    {
        ThrowIfSettled();
        (Settlement, _round) = (type, round);
        _confirmation = isAwaited ? Promises.Create() : null;
        round.Begin();
        if (Failure is not null)
        {
            EndSettlement();
        }

        return _confirmation?.Task;
    }

    public Task AwaitRenewal()
    {
        ThrowIfSettled();
        return Failure is not null ? Task.FromException(Failure.Told(Failure.Message)) : (_renewal ??= Promises.Create()).Task;
    }

    public void EndRenewal(KafkaException? failure)
    {
        IsRenewing = false;
        _renewal?.Complete(failure);
        _renewal = null;
    }

    /// <summary>Ends the lock, once: by the broker's confirmation if there is no failure.</summary>
    public void End(KafkaException? failure)
    {
        Failure = failure;
        if (failure is not null)
        {
            // The application's callbacks run on another thread, not under the loop's lock.
            _ = _lost?.CancelAsync();
        }

        EndRenewal(failure);
        if (Settlement is not null)
        {
            EndSettlement();
        }
    }

    private void EndSettlement()
    {
        _confirmation?.Complete(Failure);
        _round!.End(_confirmation is null ? Failure : null);
    }

    private void ThrowIfSettled()
    {
        if (Settlement is { } earlier)
        {
            throw new InvalidOperationException($"The delivery of {record.TopicPartition}@{record.Offset} is already settled, by {earlier}.");
        }
    }
}
