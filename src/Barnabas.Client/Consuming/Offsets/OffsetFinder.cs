using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Offsets;

/// <summary>
/// Looks up offsets at the partitions' leaders: by timestamp (-1 for the end, -2 for the beginning), or the end of a leader epoch. Each partition has a result
/// of its own. Thread-safe.
/// </summary>
internal sealed class OffsetFinder(ClusterClient cluster, ConsumerOptions options, Backoff backoff)
{
    private const int Consumer = -1;

    /// <summary>First version that consumers may use: if the broker has an authorizer, earlier ones are for brokers only.</summary>
    private const short FirstEpochEndsForConsumers = 3;

    /// <summary>Older brokers have no transactions, so all their records are committed.</summary>
    private const short FirstListWithIsolation = 2;

    /// <summary>The offset of each partition's first record at or after a timestamp. Retriable failures are retried until the token is cancelled.</summary>
    /// <exception cref="OperationCanceledException">Some partitions had no response in time.</exception>
    public async Task<Dictionary<TopicPartition, FoundOffset>> FindAsync(IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, FoundOffset> found = [];
        var left = timestamps.ToDictionary();
        for (int attempt = 1; ; attempt++)
        {
            string[] topics = [.. left.Keys.Select(static partition => partition.Topic).Distinct()];
            ClusterView view = await cluster.RequireTopicsAsync(topics, cancellation).ConfigureAwait(false);
            var byLeader = left.Where(pair => view.LeaderOf(pair.Key) is not null).GroupBy(pair => view.LeaderOf(pair.Key)!.Id);
            Dictionary<TopicPartition, FoundOffset>[] answers = await Task.WhenAll(byLeader.Select(group => ByTimestampAsync(group.Key, [.. group], view, cancellation))).ConfigureAwait(false);
            foreach (var (partition, answer) in answers.SelectMany(static answer => answer))
            {
                if (!answer.Error.IsRetriable)
                {
                    found[partition] = answer;
                    left.Remove(partition);
                }
            }

            foreach (TopicPartition partition in left.Keys.Where(partition => view.FindTopic(partition.Topic) is { Error: not ErrorCode.None }).ToArray())
            {
                found[partition] = new(view.FindTopic(partition.Topic)!.Error, -1, -1, null);
                left.Remove(partition);
            }

            if (left.Count == 0)
            {
                return found;
            }

            cluster.RequestUpdate();
            await Task.Delay(TimeSpan.FromMilliseconds(backoff.After(attempt)), options.Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Like <see cref="FindAsync"/>, but sends a single request to one broker. A failure is returned as the partition's error.</summary>
    public Task<Dictionary<TopicPartition, FoundOffset>> FindOnceAsync(int leader, IEnumerable<KeyValuePair<TopicPartition, long>> timestamps, ClusterView view, CancellationToken cancellation) =>
        OnceAsync(ByTimestampAsync(leader, [.. timestamps], view, cancellation));

    /// <summary>
    /// Like <see cref="FindOnceAsync"/>. A place at a fixed time falls back to the end that the partition had before the search,
    /// because a later end would skip the records that arrive in between.
    /// </summary>
    internal async Task<Dictionary<TopicPartition, FoundOffset>> FindPlacesOnceAsync(
        int leader, Dictionary<TopicPartition, AutoOffsetReset> places, ClusterView view, CancellationToken cancellation)
    {
        long nowMs = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var latest = places.Where(static place => place.Value.FromMs is not null)
            .ToDictionary(static place => place.Key, _ => AutoOffsetReset.Latest.Timestamp(nowMs));
        var ends = latest.Count == 0 ? [] : await FindOnceAsync(leader, latest, view, cancellation).ConfigureAwait(false);
        var times = places.Select(place => KeyValuePair.Create(place.Key, place.Value.Timestamp(nowMs)));
        var found = await FindOnceAsync(leader, times, view, cancellation).ConfigureAwait(false);
        foreach (var (partition, end) in ends)
        {
            if (found.GetValueOrDefault(partition) is { Error: ErrorCode.None, Offset: < 0 })
            {
                found[partition] = end;
            }
        }

        return found;
    }

    /// <summary>
    /// Returns the end offsets of leader epochs from one leader, without retries. The epoch of each result is the largest in the log that is not above the
    /// requested one.
    /// </summary>
    public Task<Dictionary<TopicPartition, FoundOffset>> FindEndsOnceAsync(int leader, IEnumerable<KeyValuePair<TopicPartition, long>> epochs, ClusterView view, CancellationToken cancellation) =>
        OnceAsync(ByEpochAsync(leader, [.. epochs], view, cancellation));

    private async Task<Dictionary<TopicPartition, FoundOffset>> OnceAsync(Task<Dictionary<TopicPartition, FoundOffset>> asking)
    {
        var found = await asking.ConfigureAwait(false);
        if (found.Values.Any(static offset => offset.Error.Facts.RefreshesMetadata))
        {
            cluster.RequestUpdate();
        }

        return found;
    }

    private static int EpochOf(ClusterView view, TopicPartition partition) => view.FindPartition(partition)?.LeaderEpoch ?? -1;

    private async Task<Dictionary<TopicPartition, FoundOffset>> ByTimestampAsync(
        int node, List<KeyValuePair<TopicPartition, long>> asked, ClusterView view, CancellationToken cancellation)
    {
        ListOffsetsRequest Request(short version) => new()
        {
            ReplicaId = Consumer,
            IsolationLevel = (sbyte)(version < FirstListWithIsolation ? IsolationLevel.ReadUncommitted : options.IsolationLevel),
            TimeoutMs = options.RequestTimeoutMs,
            Topics = [.. asked.GroupBy(static pair => pair.Key.Topic).Select(topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(pair => new ListOffsetsRequest.ListOffsetsPartition
                {
                    PartitionIndex = pair.Key.Partition,
                    CurrentLeaderEpoch = EpochOf(view, pair.Key),
                    Timestamp = pair.Value,
                })],
            })],
        };
        try
        {
            using IDisposable? watch = cluster.WatchLeader(node, view);
            using var listed = await cluster.AskPastFetchAsync(node, ApiKey.ListOffsets, Request, short.MaxValue, cancellation).ConfigureAwait(false);
            return listed.Response.Topics.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Name, partition))).ToDictionary(
                static answer => new TopicPartition(answer.Name, answer.partition.PartitionIndex),
                static answer => Read(answer.partition));
        }
        catch (KafkaException e) when (e is not KafkaAuthenticationException)
        {
            return Failed(asked, e.Code);
        }
    }

    /// <summary>Version 0 of the response has a list of offsets instead of a single one.</summary>
    private static FoundOffset Read(ListOffsetsResponse.ListOffsetsPartitionResponse partition) => new(
        partition.ErrorCode,
        partition.OldStyleOffsets is [var first, ..] ? first : partition.Offset,
        partition.Timestamp,
        partition.LeaderEpoch >= 0 ? partition.LeaderEpoch : null);

    private async Task<Dictionary<TopicPartition, FoundOffset>> ByEpochAsync(
        int node, List<KeyValuePair<TopicPartition, long>> asked, ClusterView view, CancellationToken cancellation)
    {
        OffsetForLeaderEpochRequest Request(short version) => version < FirstEpochEndsForConsumers ? throw new KafkaException(ErrorCode.UnsupportedVersion) : new()
        {
            ReplicaId = Consumer,
            Topics = [.. asked.GroupBy(static pair => pair.Key.Topic).Select(topic => new OffsetForLeaderEpochRequest.OffsetForLeaderTopic
            {
                Topic = topic.Key,
                Partitions = [.. topic.Select(pair => new OffsetForLeaderEpochRequest.OffsetForLeaderPartition
                {
                    Partition = pair.Key.Partition,
                    CurrentLeaderEpoch = EpochOf(view, pair.Key),
                    LeaderEpoch = (int)pair.Value,
                })],
            })],
        };
        try
        {
            using IDisposable? watch = cluster.WatchLeader(node, view);
            using var answer = await cluster.AskPastFetchAsync(node, ApiKey.OffsetForLeaderEpoch, Request, short.MaxValue, cancellation).ConfigureAwait(false);
            return answer.Response.Topics.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Topic, partition))).ToDictionary(
                static end => new TopicPartition(end.Topic, end.partition.Partition),
                static end => new FoundOffset(end.partition.ErrorCode, end.partition.EndOffset, -1, end.partition.LeaderEpoch >= 0 ? end.partition.LeaderEpoch : null));
        }
        catch (KafkaException e) when (e is not KafkaAuthenticationException)
        {
            return Failed(asked, e.Code);
        }
    }

    private static Dictionary<TopicPartition, FoundOffset> Failed(List<KeyValuePair<TopicPartition, long>> asked, ErrorCode error) =>
        asked.ToDictionary(static pair => pair.Key, _ => new FoundOffset(error, -1, -1, null));
}
