using Barnabas.Broker.Background;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Loads the share partitions in which an earlier leader has left dead letters, so that these do not wait for a
/// consumer. It makes one call at a time, and none unless a group names a dead-letter topic. Thread-safe.
/// </summary>
internal sealed class DeadLetterRecovery(int brokerId, SharePartitions leaders, SharingContext context, NodeTasks tasks)
    : IMetadataPublisher
{
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private HashSet<(Guid Topic, int Index)> _pending = [];
    private bool _isRunning;

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Topics is not { } delta || change.Image.Topics.Find(TopicName.ShareGroupState) is null)
        {
            return;
        }

        (Guid, int)[] elected =
        [
            .. from topic in delta.ChangedTopics.Values
               from partition in topic.PartitionChanges
               where partition.Value.Leader == brokerId
               where partition.Value.LeaderEpoch != topic.Image?.Partition(partition.Key)?.LeaderEpoch
               select (topic.Id, partition.Key),
        ];
        if (elected.Length == 0 || !DeadLetterSettings.GroupsIn(change.Image).Any())
        {
            return;
        }

        lock (_gate)
        {
            _pending.UnionWith(elected);
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        tasks.StartLoop("resuming dead letters", RunAsync);
    }

    private async Task RunAsync()
    {
        HashSet<(Guid Topic, int Index)> left = [];
        while (TakePending(left) is { Count: > 0 } round)
        {
            left = [];
            await tasks.DelayAsync(Backoff).ConfigureAwait(false);
            foreach (string group in DeadLetterSettings.GroupsIn(context.Image()).Order(StringComparer.Ordinal))
            {
                foreach (var topic in round.GroupBy(static one => one.Topic, static one => one.Index))
                {
                    if (!await TryResumeAsync(group, topic.Key, [.. topic.Order()]).ConfigureAwait(false))
                    {
                        left.UnionWith(topic.Select(index => (topic.Key, index)));
                    }
                }
            }
        }
    }

    private HashSet<(Guid Topic, int Index)> TakePending(HashSet<(Guid, int)> left)
    {
        lock (_gate)
        {
            var round = _pending;
            round.UnionWith(left);
            _pending = [];
            _isRunning = round.Count > 0;
            return round;
        }
    }

    /// <summary>Returns false if the topic needs another look.</summary>
    private async Task<bool> TryResumeAsync(string group, Guid topic, int[] indexes)
    {
        // Most groups do not read most topics, which one call shows.
        var first = new SharePartitionKey(group, topic, indexes[0]);
        var summary = await tasks.UntilStopping(context.Store.SummarizeAsync(first)).ConfigureAwait(false);
        if (summary.Error != ErrorCode.None || summary is { StateEpoch: <= 0, StartOffset: < 0 })
        {
            return summary.Error != ErrorCode.CoordinatorNotAvailable;
        }

        bool isDone = true;
        foreach (int index in indexes)
        {
            if (context.Partitions.Find(topic, index, out var partition) != ErrorCode.None)
            {
                isDone &= context.Image().Topics.Partition(topic, index)?.Leader != brokerId;
                continue;
            }

            var key = new SharePartitionKey(group, topic, index);
            var stored = await tasks.UntilStopping(context.Store.ReadAsync(key, partition!.LeaderEpoch)).ConfigureAwait(false);
            isDone &= stored.Batches.Any(static batch => batch.DeliveryState == (sbyte)RecordState.Archiving)
                ? leaders.Resume(key, partition)
                : stored.Error != ErrorCode.CoordinatorNotAvailable;
        }

        return isDone;
    }
}
