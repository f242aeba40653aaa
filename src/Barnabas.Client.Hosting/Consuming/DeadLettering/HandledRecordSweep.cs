using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Deletes from retry and redrive topics what the group has handled, so that these copies do not outlive their source.
/// It deletes only below the group's stored position, so it never takes a record that the group would still get.
/// Thread-safe.
/// </summary>
internal sealed class HandledRecordSweep(FailureTopics topics, HandlingContext context)
{
    public static readonly TimeSpan UsualInterval = TimeSpan.FromSeconds(15);

    /// <summary>Each deletion is an entry in the cluster's log of changes, so a sweep is followed by this many intervals.</summary>
    private const int RestingIntervals = 20;

    /// <summary>The end of what this instance has received in each partition, until that is deleted.</summary>
    private readonly ConcurrentDictionary<TopicPartition, long> _received = [];

    /// <summary>The offset of each partition's last deletion. Owned by <see cref="RunAsync"/>.</summary>
    private readonly Dictionary<TopicPartition, long> _deleted = [];

    /// <summary>The topics in which an ACL or a rule forbids the deletion. Owned by <see cref="RunAsync"/>.</summary>
    private readonly HashSet<string> _refused = [];

    /// <summary>Whether the group is a share group.</summary>
    public bool IsOfQueue { get; init; }

    /// <summary>The service has received the record before this offset, and may not have handled it yet.</summary>
    public void OnReceived(TopicPartition partition, long end)
    {
        if (topics.IsRead(partition.Topic))
        {
            _received.AddOrUpdate(partition, static (_, end) => end, static (_, old, end) => Math.Max(old, end), end);
        }
    }

    /// <summary>Ends without an exception when the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        TimeSpan interval = context.Service.SweepInterval;
        TimeSpan wait = interval;
        while (!stopping.IsCancellationRequested)
        {
            // Taken before the wait, so that the records have time to be handled and committed.
            var due = _received.Where(mark => !_refused.Contains(mark.Key.Topic)).ToDictionary();
            try
            {
                await Task.Delay(wait, context.Time, stopping).ConfigureAwait(false);
                wait = due.Count > 0 ? interval * RestingIntervals : interval;
                if (due.Count > 0)
                {
                    await SweepAsync(due, stopping).ConfigureAwait(false);
                }
            }
            catch (Exception failure) when (failure is KafkaException || stopping.IsCancellationRequested)
            {
                ConsumerServiceLog.NotSwept(context.Logger, failure);
            }
        }
    }

    private async Task SweepAsync(Dictionary<TopicPartition, long> due, CancellationToken stopping)
    {
        AdminClient admin = SideClients.AdminLike(context.Client);
        await using (admin.ConfigureAwait(false))
        {
            TopicPartition[] allowed = await AllowedAsync(admin, due.Keys, stopping).ConfigureAwait(false);
            if (allowed.Length == 0)
            {
                return;
            }

            var deletions = (await PositionsAsync(admin, allowed, stopping).ConfigureAwait(false))
                .Select(stored => KeyValuePair.Create(stored.Key, Math.Min(stored.Value, due[stored.Key])))
                .Where(deletion => deletion.Value > 0 && deletion.Value != _deleted.GetValueOrDefault(deletion.Key))
                .ToDictionary();
            if (deletions.Count == 0)
            {
                return;
            }

            foreach (var (partition, outcome) in await admin.DeleteRecordsAsync(deletions, cancellation: stopping).ConfigureAwait(false))
            {
                OnDeleted(partition, deletions[partition], outcome.Error);
            }
        }
    }

    /// <summary>Asks first, because the brokers would report a denied deletion to the operator.</summary>
    private async Task<TopicPartition[]> AllowedAsync(
        AdminClient admin, IReadOnlyCollection<TopicPartition> partitions, CancellationToken stopping)
    {
        var names = partitions.Select(static partition => partition.Topic).Distinct();
        var found = await admin.DescribeTopicsAsync(names, new() { IncludeAuthorizedOperations = true }, stopping).ConfigureAwait(false);
        foreach (TopicPartition partition in partitions)
        {
            var topic = found[partition.Topic];
            if (topic.Error?.Code == ErrorCode.UnknownTopicOrPartition)
            {
                _received.TryRemove(partition, out _);
            }
            else if (topic.IsSuccess && topic.Value.AuthorizedOperations?.Contains(AclOperation.Delete) == false)
            {
                OnRefused(partition.Topic, "The service lacks the ACL Delete on that topic.");
            }
        }

        return [.. partitions.Where(partition => found[partition.Topic].IsSuccess && !_refused.Contains(partition.Topic))];
    }

    /// <summary>
    /// Where the group would go on reading. A queue's stored start trails the jobs that were settled last. Its lag would
    /// cover those too, but is only a count, and says nothing about a particular record.
    /// </summary>
    private async Task<Dictionary<TopicPartition, long>> PositionsAsync(
        AdminClient admin, TopicPartition[] partitions, CancellationToken stopping)
    {
        if (IsOfQueue)
        {
            var starts = await admin.ListShareGroupOffsetsAsync(context.Group, partitions, cancellation: stopping).ConfigureAwait(false);
            return starts.Where(static start => start.Value is { IsSuccess: true, Value: not null })
                .ToDictionary(static start => start.Key, static start => start.Value.Value!.StartOffset);
        }

        var commits = await admin.ListConsumerGroupOffsetsAsync(context.Group, partitions, cancellation: stopping).ConfigureAwait(false);
        return commits.Where(static commit => commit.Value is { IsSuccess: true, Value: not null })
            .ToDictionary(static commit => commit.Key, static commit => commit.Value.Value!.Offset);
    }

    private void OnDeleted(TopicPartition partition, long end, KafkaException? failure)
    {
        if (failure is null)
        {
            _deleted[partition] = end;
            _received.TryRemove(KeyValuePair.Create(partition, end));
        }
        else if (failure.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.PolicyViolation)
        {
            OnRefused(partition.Topic, failure.Message);
        }
        else
        {
            ConsumerServiceLog.NotSwept(context.Logger, failure);
        }
    }

    private void OnRefused(string topic, string reason)
    {
        if (_refused.Add(topic))
        {
            ConsumerServiceLog.SweepRefused(context.Logger, topic, reason);
        }
    }
}
