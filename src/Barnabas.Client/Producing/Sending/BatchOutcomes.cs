using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Decides what happens to a batch after a response: it is delivered, retried, split, or failed. Pure logic without I/O; part of the sender's machine.
/// </summary>
internal sealed class BatchOutcomes(SenderSettings settings, RecordAccumulator accumulator, Backoff backoff)
{
    private readonly RecordScratch _scratch = new();

    /// <summary>The first error for which a batch of the current transaction was given up; null if there is none.</summary>
    public KafkaException? FirstRefusal { get; set; }

    public void OnAnswer(ProducerBatch batch, in BatchResponse answer, bool isSlow, long nowMs, SenderActions actions)
    {
        PartitionSender partition = batch.Queue.Sender!;
        partition.OnAnswered(batch);
        AdjustGrowth(batch, answer.Error, isSlow);
        // If replicas do not acknowledge in time, they may have another leader by now, and this one is cut off and does not know it.
        actions.RefreshMetadata |= ErrorTable.Get(answer.Error).RefreshesMetadata || answer.Error == ErrorCode.RequestTimedOut;
        if (IsWritten(answer.Error))
        {
            partition.OnWritten(batch);
            Free(batch, new(batch, answer.BaseOffset, answer.LogAppendTimeMs), actions);
        }
        else if (batch.IsDone)
        {
            partition.OnGivenUp(batch);
            Free(batch, default, actions);
        }
        else if (answer.IsUnsent || (batch.FollowsSplit && answer.Error == ErrorCode.OutOfOrderSequenceNumber))
        {
            // The failure is not the batch's own, so it costs none of its retries.
            batch.RetryAtMs = nowMs;
        }
        else if (IsTooLarge(batch, answer.Error) || HasGrownAroundInvalidRecord(batch, answer.Error))
        {
            Split(batch, partition, nowMs, actions);
        }
        else if (batch.Attempts < settings.Retries && IsWorthRetrying(batch, partition, answer.Error))
        {
            batch.LastError = ErrorOf(batch, answer);
            batch.RetryAtMs = nowMs + backoff.After(++batch.Attempts);
            actions.RetriedRecords += batch.Count;
        }
        else
        {
            partition.OnGivenUp(batch);
            KafkaException refusal = ErrorOf(batch, answer);
            FirstRefusal ??= refusal;
            Free(batch, new CompletedBatch(batch, Error: refusal, RecordErrors: answer.RecordErrors), actions);
        }
    }

    /// <summary>Fails a batch that exceeded <c>delivery.timeout.ms</c>. Unless it is in flight, the caller has already removed it from the partition.</summary>
    public static void Expire(ProducerBatch batch, long nowMs, SenderActions actions)
    {
        string last = batch.LastError is { } reason ? $" The last error: {reason.Message}" : "";
        var error = new KafkaTimeoutException(
            $"{batch.Count} records for {batch.Queue.Partition} were not delivered within delivery.timeout.ms: {nowMs - batch.CreatedMs} ms have passed, after {batch.Attempts + (batch.IsOnWire ? 1 : 0)} attempts.{last}",
            batch.LastError);
        Fail(batch, error, actions);
    }

    /// <summary>Fails a batch permanently. If it is in flight, it is kept until its response arrives.</summary>
    public static void Fail(ProducerBatch batch, KafkaException error, SenderActions actions)
    {
        if (batch.IsOnWire)
        {
            End(batch, new(batch, Error: error), actions);
        }
        else
        {
            Free(batch, new(batch, Error: error), actions);
        }
    }

    /// <summary>Frees a batch that is only needed for reporting its outcome, and decides the outcome if it is still open.</summary>
    private static void Free(ProducerBatch batch, in CompletedBatch ended, SenderActions actions)
    {
        batch.IsFree = true;
        if (batch.IsReported)
        {
            actions.Released.Add(batch);
        }
        else if (!batch.IsDone)
        {
            End(batch, ended, actions);
        }
    }

    private static void End(ProducerBatch batch, in CompletedBatch ended, SenderActions actions)
    {
        batch.IsDone = true;
        batch.Queue.Sender!.Tell(ended, actions);
    }

    /// <summary>Whether smaller batches might pass. A grown batch can also exceed a small <c>segment.bytes</c>.</summary>
    private static bool IsTooLarge(ProducerBatch batch, ErrorCode error) =>
        batch.Count > 1 && (error == ErrorCode.MessageTooLarge || (error == ErrorCode.RecordListTooLarge && batch.IsGrown));

    /// <summary>An invalid record must fail no more records than an ordinary batch holds. In a transaction it fails all of them anyway.</summary>
    private bool HasGrownAroundInvalidRecord(ProducerBatch batch, ErrorCode error) =>
        error is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp
        && batch is { IsGrown: true, Count: > 1 }
        && batch.Size > batch.Queue.Topic.Target.Bytes
        && !settings.IsTransactional;

    private static void AdjustGrowth(ProducerBatch batch, ErrorCode error, bool isSlow)
    {
        BatchGrowth growth = batch.Queue.Topic.Growth;
        if (IsTooLarge(batch, error))
        {
            growth.OnTooLarge(batch.Size);
        }
        else if (isSlow)
        {
            growth.OnSlow(batch.Size);
        }
        else if (error == ErrorCode.None)
        {
            growth.OnAccepted(batch.Size);
        }
    }

    private KafkaException ErrorOf(ProducerBatch batch, in BatchResponse answer)
    {
        string reason = string.IsNullOrEmpty(answer.Message) ? ErrorTable.Get(answer.Error).Message : answer.Message;
        string causes = settings.IsTransactional ? TransactionErrors.CausesOf(answer.Error, settings.TransactionTimeoutMs) : "";

        // Brokers name no setting in this error.
        string remedy = answer.Error == ErrorCode.MessageTooLarge
            ? " Check the topic's max.message.bytes, which must allow the record as well as the producer's max.request.size."
            : "";
        return new(answer.Error, $"{batch.Queue.Partition}: {reason}{causes}{remedy}");
    }

    private bool IsWritten(ErrorCode error) => error == ErrorCode.None || (error == ErrorCode.DuplicateSequenceNumber && settings.IsIdempotent);

    private bool IsWorthRetrying(ProducerBatch batch, PartitionSender partition, ErrorCode error)
    {
        if (settings.IsIdempotent && error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId)
        {
            partition.OnGap(batch);
            return true;
        }

        return error.IsRetriable;
    }

    private void Split(ProducerBatch batch, PartitionSender partition, long nowMs, SenderActions actions)
    {
        ProducerBatch first = accumulator.Rent();
        ProducerBatch second = accumulator.Rent();
        batch.SplitInto(first, second, accumulator.RentBuffer, _scratch);
        first.RetryAtMs = second.RetryAtMs = nowMs;
        partition.OnSplit(batch, first, second);
        foreach (FlushRequest flush in batch.Flushes ?? [])
        {
            flush.OnSplit();
        }

        batch.IsDone = true;
        actions.Released.Add(batch);
        actions.SplitBatches++;
        partition.ReportMore(actions);
    }
}
