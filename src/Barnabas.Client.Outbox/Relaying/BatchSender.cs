using System.Runtime.ExceptionServices;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Protocol.Errors;
using Record = Barnabas.Client.Records.ProducerRecord<byte[]?, byte[]?>;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Sends rows in a new transaction, and finds out which of them keep it from committing. It does not wait for a partition
/// that takes no writes, because an open transaction holds up the <c>read_committed</c> consumers of all its topics.
/// </summary>
internal sealed class BatchSender(RelayProducer producer, PartitionWatch watch, TimeProvider time)
{
    /// <summary>How often the partitions are checked while sends wait.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>After this many checks, a write counts as stalled.</summary>
    private const int MaxQuietChecks = 3;

    /// <summary>
    /// The topics of the transactions that the brokers may not have ended yet, each with the partitions that were left out.
    /// </summary>
    private readonly Dictionary<string, HashSet<TopicPartition>> _joined = [];

    private ClusterClient Cluster => producer.Current.Cluster;

    /// <summary>Returns null if the transaction is ready to commit. After any other result, no transaction is open.</summary>
    /// <exception cref="KafkaException">The failure concerns the whole relay.</exception>
    public async Task<BatchFailure?> SendAsync(List<OutboxRow> batch, ClusterView view, CancellationToken cancellation)
    {
        List<Record> records = [];
        if (Prepare(batch, view, records) is { } unsendable)
        {
            return unsendable;
        }

        string[] topics = [.. batch.Select(static row => row.Topic).Distinct()];
        Join(topics, view);
        producer.Current.BeginTransaction();
        List<Task<Exception?>> sends = records.ConvertAll(record => OutcomeAsync(record, cancellation));
        Task all = Task.WhenAll([.. sends, producer.Current.FlushAsync(cancellation)]);
        if (await WatchAsync(all, topics, view).ConfigureAwait(false) is { } outage)
        {
            // The abort comes first, because it frees the readers of the other partitions.
            Task aborting = producer.Current.AbortTransactionAsync(cancellation);
            await LeaveAsync(aborting, outage, cancellation).ConfigureAwait(false);
            return new BatchFailure(outage, []);
        }

        await all.ConfigureAwait(false);
        if (FindSuspects(batch, await Task.WhenAll(sends).ConfigureAwait(false)) is { } failure)
        {
            Task aborting = producer.Current.AbortTransactionAsync(cancellation);
            await LeaveAsync(aborting, await WatchAsync(aborting, [], view).ConfigureAwait(false), cancellation).ConfigureAwait(false);
            return failure;
        }

        // A transaction takes records only after all earlier ones have ended.
        producer.OnNotWaiting();
        _joined.Clear();
        Join(topics, view);
        return null;
    }

    private static bool LacksPartition(OutboxRow row, ClusterView view) =>
        row.Partition is { } partition && view.FindTopic(row.Topic) is { Error: ErrorCode.None } topic && partition >= topic.Partitions.Length;

    private static KafkaException NoPartition(OutboxRow row) =>
        new(ErrorCode.InvalidPartitions, $"{row.Topic} has no partition {row.Partition}.");

    /// <summary>Fills <paramref name="records"/>, unless a row is known to fail without being sent.</summary>
    private static BatchFailure? Prepare(List<OutboxRow> batch, ClusterView view, List<Record> records)
    {
        foreach (OutboxRow row in batch)
        {
            // Sent alone, the row waits for newer metadata, which may have its partition.
            if (batch.Count > 1 && LacksPartition(row, view))
            {
                return new(NoPartition(row), [row]);
            }

            try
            {
                records.Add(row.ToRecord());
            }
            catch (KafkaException damaged)
            {
                return new(damaged, [row]);
            }
        }

        return null;
    }

    private void Join(string[] topics, ClusterView view)
    {
        foreach (string topic in topics)
        {
            HashSet<TopicPartition> leftOut = [.. watch.Unwritable([topic], view)];
            if (!_joined.TryAdd(topic, leftOut))
            {
                _joined[topic].IntersectWith(leftOut);
            }
        }
    }

    /// <summary>Waits for an abort, unless a partition has failed and the relay can go on with another producer.</summary>
    private async Task LeaveAsync(Task aborting, KafkaException? outage, CancellationToken cancellation)
    {
        if (outage is { Code: ErrorCode.LeaderNotAvailable }
            && await producer.TryReplaceAsync(outage.Message, cancellation).ConfigureAwait(false))
        {
            // The brokers abort the old transaction at its timeout, if they have not yet.
            _joined.Clear();
            await aborting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        await aborting.ConfigureAwait(false);
    }

    private async Task<Exception?> OutcomeAsync(Record record, CancellationToken cancellation)
    {
        try
        {
            await producer.Current.SendAsync(record, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    /// <summary>Waits for a call, or until a partition has failed or a topic is deleted. A call that is only slow is left to finish.</summary>
    private async Task<KafkaException?> WatchAsync(Task call, string[] topics, ClusterView before)
    {
        for (int checks = 1; ; checks++)
        {
            await call.WaitAsync(CheckInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCompleted)
            {
                return null;
            }

            Cluster.AddTopics(_joined.Keys);
            await watch.LearnAsync(Cluster, _joined.Keys, isStalled: checks >= MaxQuietChecks).ConfigureAwait(false);
            ClusterView view = Cluster.View;
            if (watch.Unwritable(_joined.Keys, view).Where(one => !_joined[one.Topic].Contains(one)).ToArray() is [var failed, ..])
            {
                return new KafkaException(ErrorCode.LeaderNotAvailable, watch.ErrorOf(failed, view));
            }

            if (Array.Find(topics, topic => view.FindTopic(topic)?.Partitions.Length < before.FindTopic(topic)?.Partitions.Length) is { } deleted)
            {
                return new KafkaException(ErrorCode.UnknownTopicOrPartition, $"{deleted} was deleted.");
            }

            Cluster.RequestUpdate();
        }
    }

    /// <summary>A refusal also fails other records of its transaction, earlier ones included, so every outcome counts.</summary>
    private BatchFailure? FindSuspects(List<OutboxRow> batch, Exception?[] outcomes)
    {
        if (outcomes is [KafkaTimeoutException] && LacksPartition(batch[0], Cluster.View))
        {
            return new(NoPartition(batch[0]), batch);
        }

        List<(OutboxRow Row, KafkaException Error)> refused = [];
        foreach (var (row, outcome) in batch.Zip(outcomes))
        {
            if (outcome is KafkaException error && (BatchFailure.IsAboutRecord(error.Code) || error.Code == ErrorCode.TopicAuthorizationFailed))
            {
                refused.Add((row, error));
            }
        }

        // A send into a transaction that has already failed repeats the code of that failure.
        if (refused.Exists(static send => send.Error is not TransactionException))
        {
            refused.RemoveAll(static send => send.Error is TransactionException);
        }

        if (refused.Count > 0)
        {
            bool isAlone = refused is [{ Error: not TransactionException }];
            return new(refused[0].Error, refused.ConvertAll(static send => send.Row))
            {
                Refused = refused.FindAll(send => (isAlone || send.Error.NamesRecord) && BatchFailure.IsAboutRecord(send.Error.Code)),
            };
        }

        if (Array.Find(outcomes, static outcome => outcome is not null) is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return null;
    }
}
