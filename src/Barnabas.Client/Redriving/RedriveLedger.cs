using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Redriving;

/// <summary>Reads which dead letters of a topic have been put back, from the offsets of the redrive's group. Stateless.</summary>
internal sealed class RedriveLedger(IAdminClient admin, TimeProvider time, string topic)
{
    /// <summary>Whether the group of release 0.9 is asked too. Its tools may still run between two redrives of this release.</summary>
    public bool AsksEarlierGroup { get; init; } = true;

    /// <summary>The progress and the bounds of every partition. One whose leader cannot be reached is offline, and keeps its progress.</summary>
    /// <param name="described">The dead-letter topic.</param>
    /// <param name="isStable">Whether to wait for the offsets of an open transaction.</param>
    /// <param name="cancellation">Ends the call.</param>
    public async Task<DeadLetterPartition[]> FindAsync(TopicDescription described, bool isStable, CancellationToken cancellation)
    {
        RedriveProgress[] progresses = await ReadAsync(described.Partitions.Length, isStable, cancellation).ConfigureAwait(false);
        TopicPartition[] led = [.. progresses.Select(static one => one.Partition).Where(id => described.Partitions[id.Partition].Leader is not null)];
        var firsts = await ListAsync(led, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var ends = await ListAsync([.. firsts.Keys], OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        return Array.ConvertAll(progresses, progress =>
        {
            if (!ends.TryGetValue(progress.Partition, out long end))
            {
                return new DeadLetterPartition(First: 0, End: 0, progress, IsOffline: true);
            }

            progress.Add(0, firsts[progress.Partition]);
            return new DeadLetterPartition(firsts[progress.Partition], end, progress, IsOffline: false);
        });
    }

    /// <summary>The progress of each partition, by its number. Needs no leader of the topic.</summary>
    public async Task<RedriveProgress[]> ReadAsync(int partitionCount, bool isStable, CancellationToken cancellation)
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, partitionCount).Select(index => new TopicPartition(topic, index))];
        string group = DeadLetterNames.GroupOf(topic);
        var own = await CommittedAsync(group, partitions, isStable, cancellation).ConfigureAwait(false) ?? throw new KafkaException(
            ErrorCode.GroupAuthorizationFailed, $"A redrive needs the Read permission on the group {group}, which remembers its progress.");

        // A user who is refused the earlier group has not run a redrive with it.
        var earlier = AsksEarlierGroup
            ? await CommittedAsync(DeadLetterNames.EarlierGroupOf(topic), partitions, isStable, cancellation).ConfigureAwait(false)
            : null;
        long expiredMs = (time.GetUtcNow() - RedrivePlan.OffsetRetention).ToUnixTimeMilliseconds();
        return Array.ConvertAll(partitions, partition =>
        {
            OffsetAndMetadata? earlierOffset = earlier?.GetValueOrDefault(partition);
            RedriveProgress progress = (own.GetValueOrDefault(partition) ?? earlierOffset) is { } offset
                ? RedriveProgress.Of(partition, offset)
                : new RedriveProgress(partition) { UnknownBeforeMs = Math.Max(expiredMs, 0) };
            progress.Add(0, earlierOffset?.Offset ?? 0);
            return progress;
        });
    }

    /// <summary>Null if the user may not describe the group.</summary>
    private async Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata?>?> CommittedAsync(
        string group, TopicPartition[] partitions, bool isStable, CancellationToken cancellation)
    {
        try
        {
            var options = new ListGroupOffsetsOptions { RequireStable = isStable };
            return (await admin.ListConsumerGroupOffsetsAsync(group, partitions, options, cancellation).ConfigureAwait(false)).EnsureSuccess();
        }
        catch (KafkaException refused) when (refused.Code == ErrorCode.GroupAuthorizationFailed)
        {
            return null;
        }
    }

    /// <summary>Leaves out the partitions whose leaders do not respond.</summary>
    private async Task<Dictionary<TopicPartition, long>> ListAsync(TopicPartition[] partitions, OffsetSpec spec, CancellationToken cancellation)
    {
        if (partitions is [])
        {
            return [];
        }

        var options = new ListOffsetsOptions { IsolationLevel = IsolationLevel.ReadCommitted };
        var found = await admin.ListOffsetsAsync(partitions.ToDictionary(static id => id, _ => spec), options, cancellation).ConfigureAwait(false);
        return found.Where(static pair => pair.Value.Error is not { IsRetriable: true })
            .ToDictionary(static pair => pair.Key, static pair => pair.Value.Value.Offset);
    }
}
