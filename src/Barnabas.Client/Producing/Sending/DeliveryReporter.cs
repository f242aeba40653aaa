using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Records;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Reports the outcome of records to interceptors, callbacks and tasks, and logs exceptions that the application's code throws. Only the producer's loop
/// reports batches; the other members are thread-safe.
/// </summary>
internal sealed class DeliveryReporter(Action<RecordMetadata, KafkaException?>? interceptors, ILogger logger)
{
    /// <summary>Thousands of waiting records can fail for one reason, so each reason is logged once in this time.</summary>
    private const int QuietMs = 10_000;

    private readonly HashSet<(string Topic, string Reason)> _logged = [];
    private long _loggedUntilMs = long.MinValue;
    private volatile int _thread;

    /// <summary>Receives the failure of a batch that has a record without a callback, before any flush of that batch ends.</summary>
    public Action<KafkaException>? OnUnnoticed { get; init; }

    /// <summary>Whether the calling thread is inside a callback of this producer, and so must not wait for the producer.</summary>
    public bool IsReporting => _thread == Environment.CurrentManagedThreadId;

    public void Report(in CompletedBatch ended)
    {
        _thread = Environment.CurrentManagedThreadId;
        try
        {
            ReportEach(ended);
        }
        finally
        {
            _thread = 0;
        }
    }

    /// <summary>Reports a record that failed after its <c>Send</c> had returned. Without a callback, the log gets the error.</summary>
    public void Report(UnsentRecord record, long nowMs)
    {
        string topic = record.Metadata.TopicPartition.Topic;
        if (IsNobody(record.Receiver) && IsNews(topic, record.Error.Message, nowMs))
        {
            ProducerLog.Unsent(logger, topic, record.Error.Message);
        }

        _thread = Environment.CurrentManagedThreadId;
        try
        {
            Report(record.Receiver, record.Metadata, record.Error);
        }
        finally
        {
            _thread = 0;
        }
    }

    private static bool IsNobody(object? receiver) => receiver is null or TracedSend { Receiver: null };

    private void ReportUnnoticed(in CompletedBatch ended)
    {
        ReadOnlySpan<RecordDelivery> deliveries = ended.Batch.Deliveries;
        for (int i = 0; i < deliveries.Length; i++)
        {
            if (IsNobody(deliveries[i].Receiver))
            {
                OnUnnoticed?.Invoke(ErrorOf(ended, i));
                return;
            }
        }
    }

    private bool IsNews(string topic, string reason, long nowMs)
    {
        lock (_logged)
        {
            if (nowMs >= _loggedUntilMs)
            {
                _logged.Clear();
                _loggedUntilMs = nowMs + QuietMs;
            }

            return _logged.Add((topic, reason));
        }
    }

    private void Report(object? receiver, in RecordMetadata metadata, KafkaException? error)
    {
        interceptors?.Invoke(metadata, error);
        for (; receiver is WatchedSend watched; receiver = watched.Receiver)
        {
            (watched.Partition, watched.Offset) = (metadata.Partition, metadata.Offset);
        }

        if (receiver is TracedSend traced)
        {
            traced.End(metadata, error);
            receiver = traced.Receiver;
        }

        if (receiver is DeliveryCallback callback)
        {
            try
            {
                callback(metadata, error);
            }
            catch (Exception e)
            {
                ProducerLog.CallbackFailed(logger, e, metadata.TopicPartition);
            }
        }
        else if (receiver is TaskCompletionSource<RecordMetadata> task)
        {
            if (error is null)
            {
                task.TrySetResult(metadata);
            }
            else
            {
                task.TrySetException(error);
            }
        }
    }

    private void ReportEach(in CompletedBatch ended)
    {
        ProducerBatch batch = ended.Batch;
        TopicPartition partition = batch.Queue.Partition;
        if (ended.Error is not null)
        {
            ProducerLog.BatchFailed(logger, partition, batch.Count, ended.Error.Message);
            ReportUnnoticed(ended);
        }

        long offset = ended.Error is null ? ended.BaseOffset : RecordMetadata.UnknownOffset;
        ReadOnlySpan<RecordDelivery> deliveries = batch.Deliveries;
        for (int i = 0; i < deliveries.Length; i++)
        {
            ref readonly RecordDelivery delivery = ref deliveries[i];
            if (delivery.Receiver is null && interceptors is null)
            {
                continue;
            }

            var metadata = new RecordMetadata(
                partition,
                offset < 0 ? RecordMetadata.UnknownOffset : offset + i,
                ended.LogAppendTimeMs >= 0 ? ended.LogAppendTimeMs : delivery.Timestamp,
                delivery.KeySize,
                delivery.ValueSize);
            Report(delivery.Receiver, metadata, ended.Error is null ? null : ErrorOf(ended, i));
        }
    }

    private static KafkaException ErrorOf(in CompletedBatch ended, int index)
    {
        if (ended.RecordErrors is not { Count: > 0 } refused)
        {
            return ended.Error!;
        }

        foreach (var record in refused)
        {
            if (record.BatchIndex == index)
            {
                string reason = record.BatchIndexErrorMessage ?? ended.Error!.Message;
                return new(refused.Count == 1 ? ended.Error!.Code : ErrorCode.InvalidRecord, reason) { NamesRecord = true };
            }
        }

        return new(ended.Error!.Code, "The record was not written, because the broker rejected other records in the same batch.");
    }
}
