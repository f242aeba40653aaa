using System.Runtime.ExceptionServices;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Protocol.Errors;
using Record = Barnabas.Client.Records.ProducerRecord<byte[]?, byte[]?>;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Sends rows in a new transaction, and finds out which of them keep it from committing. It does not wait for a partition
/// without a leader, because an open transaction holds up the <c>read_committed</c> consumers of all its topics.
/// </summary>
internal sealed class BatchSender(KafkaProducer<byte[]?, byte[]?> producer, TimeProvider time)
{
    /// <summary>How often the leaders are checked while sends wait.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>Returns null if the transaction is ready to commit. After any other result, no transaction is open.</summary>
    /// <exception cref="KafkaException">The failure concerns the whole relay.</exception>
    public async Task<BatchFailure?> SendAsync(List<OutboxRow> batch, CancellationToken cancellation)
    {
        ClusterView view = producer.Cluster.View;
        List<Record> records = [];
        if (Prepare(batch, view, records) is { } unsendable)
        {
            return unsendable;
        }

        producer.BeginTransaction();
        List<Task<Exception?>> sends = records.ConvertAll(record => OutcomeAsync(record, cancellation));
        Task all = Task.WhenAll([.. sends, producer.FlushAsync(cancellation)]);
        BatchFailure? failure = await WatchLeadersAsync(all, batch, view).ConfigureAwait(false);
        if (failure is null)
        {
            await all.ConfigureAwait(false);
            failure = FindSuspects(batch, await Task.WhenAll(sends).ConfigureAwait(false));
        }

        if (failure is not null)
        {
            await producer.AbortTransactionAsync(cancellation).ConfigureAwait(false);
        }

        return failure;
    }

    private static bool LacksPartition(OutboxRow row, ClusterView view) =>
        row.Partition is { } partition && view.FindTopic(row.Topic) is { Error: ErrorCode.None } topic && partition >= topic.Partitions.Length;

    private static KafkaException NoPartition(OutboxRow row) =>
        new(ErrorCode.InvalidPartitions, $"{row.Topic} has no partition {row.Partition}.");

    private static KafkaException NoLeader(TopicPartition partition) => new(ErrorCode.LeaderNotAvailable, $"{partition} has no leader.");

    private static int[] OnlinePartitions(TopicView topic) =>
        [.. Enumerable.Range(0, topic.Partitions.Length).Where(partition => topic.Partitions[partition].LeaderId >= 0)];

    private static IEnumerable<TopicView> TopicsOf(List<OutboxRow> batch, ClusterView view) =>
        batch.Select(static row => row.Topic).Distinct().Select(name => view.FindTopic(name)).OfType<TopicView>();

    /// <summary>Fills <paramref name="records"/>, unless a row is known to fail without being sent.</summary>
    private BatchFailure? Prepare(List<OutboxRow> batch, ClusterView view, List<Record> records)
    {
        Dictionary<string, int[]> partlyOffline = TopicsOf(batch, view)
            .Where(static topic => topic.Partitions.Any(static partition => partition.LeaderId < 0))
            .ToDictionary(static topic => topic.Name, OnlinePartitions);
        foreach (OutboxRow row in batch)
        {
            // Sent alone, the row waits for newer metadata, which may have its partition.
            if (batch.Count > 1 && LacksPartition(row, view))
            {
                return new(NoPartition(row), [row]);
            }

            int? partition = row.Partition;
            if (partlyOffline.TryGetValue(row.Topic, out int[]? online))
            {
                partition ??= ChoosePartition(row, view, online);
                var target = new TopicPartition(row.Topic, partition.Value);
                if (view.FindPartition(target) is { LeaderId: < 0 })
                {
                    return new(NoLeader(target), [row]);
                }
            }

            try
            {
                records.Add(row.ToRecord(partition));
            }
            catch (KafkaException damaged)
            {
                return new(damaged, [row]);
            }
        }

        return null;
    }

    private int ChoosePartition(OutboxRow row, ClusterView view, int[] online)
    {
        int chosen = producer.Partitioner.Partition(new PartitionerInput
        {
            Topic = view.FindTopic(row.Topic)!,
            Cluster = view,
            HasKey = row.Key is not null,
            Key = row.Key,
            HasValue = row.Value is not null,
            Value = row.Value,
        });
        if (chosen != IPartitioner.Any)
        {
            return chosen;
        }

        // The producer would keep to its sticky partition, even if that is the one without a leader.
        return online.Length == 0 ? 0 : online[Math.Abs(row.Id % online.Length)];
    }

    private async Task<Exception?> OutcomeAsync(Record record, CancellationToken cancellation)
    {
        try
        {
            await producer.SendAsync(record, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    /// <summary>Waits for the sends, or until one of their topics has lost a leader. Sends that are only slow are left to finish.</summary>
    private async Task<BatchFailure?> WatchLeadersAsync(Task sends, List<OutboxRow> batch, ClusterView before)
    {
        while (true)
        {
            await sends.WaitAsync(CheckInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sends.IsCompleted)
            {
                return null;
            }

            ClusterView now = producer.Cluster.View;
            foreach (TopicView topic in TopicsOf(batch, before))
            {
                foreach (int partition in OnlinePartitions(topic))
                {
                    if (now.FindTopic(topic.Name) is { } current && current.Find(partition) is not { LeaderId: >= 0 })
                    {
                        return new(NoLeader(new TopicPartition(topic.Name, partition)), []);
                    }
                }
            }

            producer.Cluster.RequestUpdate();
        }
    }

    /// <summary>A refusal also fails other records of its transaction, earlier ones included, so every outcome counts.</summary>
    private BatchFailure? FindSuspects(List<OutboxRow> batch, Exception?[] outcomes)
    {
        if (outcomes is [KafkaTimeoutException] && LacksPartition(batch[0], producer.Cluster.View))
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
            return new(refused[0].Error, refused.ConvertAll(static send => send.Row));
        }

        if (Array.Find(outcomes, static outcome => outcome is not null) is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return null;
    }
}
