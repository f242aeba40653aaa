using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Declaring;

/// <summary>Reads the topics of a <see cref="ClusterState"/>, which needs no right on the cluster. Used once.</summary>
internal sealed class TopicReading(IAdminClient admin, CancellationToken cancellation)
{
    private const int TopicsPerRequest = 500;

    private readonly ClusterState _state = new();

    /// <summary>The topics with a replica that is not in sync. Only those can be moving.</summary>
    private readonly List<TopicDescription> _unsettled = [];

    private readonly Lock _lock = new();

    /// <param name="choose">Gets the names of all topics, and returns those to read, which need not exist.</param>
    /// <exception cref="KafkaException">A topic cannot be read.</exception>
    public async Task<ClusterState> ReadAsync(Func<string[], IEnumerable<string>> choose)
    {
        var listed = await admin.ListTopicsAsync(null, cancellation).ConfigureAwait(false);
        string[] names = [.. listed.Select(static topic => topic.Name)];
        await Task.WhenAll(choose(names).Chunk(TopicsPerRequest).Select(ReadSomeAsync)).ConfigureAwait(false);
        if (_unsettled.Count > 0)
        {
            await CountMovingReplicasAsync().ConfigureAwait(false);
        }

        return _state with { TopicNames = names };
    }

    private static TopicShape ShapeOf(TopicDescription topic, ConfigDescription config)
    {
        var own = config.Entries.Values.Where(static entry => entry is { Source: ConfigSource.DynamicTopic, Value: not null });
        return new TopicShape(
            topic.Name,
            topic.Partitions.Length,
            topic.Partitions.Min(static partition => partition.Replicas.Length),
            own.ToDictionary(static entry => entry.Name, static entry => entry.Value!))
        {
            Defaults = key => config.Find(key) is { Source: not ConfigSource.DynamicTopic } entry ? entry.Value : null,
        };
    }

    private async Task ReadSomeAsync(string[] names)
    {
        var topics = await admin.DescribeTopicsAsync(names, null, cancellation).ConfigureAwait(false);
        var configs = await admin.DescribeConfigsAsync(names.Select(ConfigResource.Topic), null, cancellation).ConfigureAwait(false);
        lock (_lock)
        {
            foreach (string name in names)
            {
                Add(name, topics[name], configs[ConfigResource.Topic(name)]);
            }
        }
    }

    private void Add(string name, Outcome<TopicDescription> topic, Outcome<ConfigDescription> config)
    {
        if (topic.Error?.Code == ErrorCode.TopicAuthorizationFailed)
        {
            _state.HiddenTopics.Add(name);
        }
        else if ((topic.Error ?? config.Error)?.Code != ErrorCode.UnknownTopicOrPartition)
        {
            _state.Topics[name] = ShapeOf(topic.Value, config.Value);
            if (topic.Value.Partitions.Any(static partition => partition.InSyncReplicas.Length < partition.Replicas.Length))
            {
                _unsettled.Add(topic.Value);
            }
        }
    }

    /// <summary>A moving partition lists its old and new replicas together. As in <c>topics --describe</c>, the old ones count.</summary>
    private async Task CountMovingReplicasAsync()
    {
        ImmutableDictionary<TopicPartition, PartitionReassignment> moves;
        try
        {
            moves = await admin.ListPartitionReassignmentsAsync(null, null, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            _unsettled.ForEach(AllowForMoves);
            return;
        }

        // A move may have ended since the first description.
        var again = await admin.DescribeTopicsAsync(_unsettled.Select(static topic => topic.Name), null, cancellation).ConfigureAwait(false);
        foreach (TopicDescription topic in _unsettled)
        {
            TopicDescription latest = again[topic.Name].IsSuccess ? again[topic.Name].Value : topic;
            int before = int.MaxValue;
            int after = int.MaxValue;
            foreach (var (first, second) in topic.Partitions.Zip(latest.Partitions))
            {
                PartitionReassignment? move = moves.GetValueOrDefault(new TopicPartition(topic.Name, first.Partition));
                int replicas = move?.Replicas.Length ?? Math.Min(first.Replicas.Length, second.Replicas.Length);
                before = Math.Min(before, replicas - (move?.Adding.Length ?? 0));
                after = Math.Min(after, replicas - (move?.Removing.Length ?? 0));
            }

            _state.Topics[topic.Name] = _state.Topics[topic.Name] with { Replicas = before };
            _state.ReplicasAfterMoves[topic.Name] = [after];
        }
    }

    /// <summary>To a caller who may not list the moves, each replica that is not in sync could be a new one.</summary>
    private void AllowForMoves(TopicDescription topic)
    {
        int listed = _state.Topics[topic.Name].Replicas;
        int inSync = topic.Partitions.Max(static partition => partition.InSyncReplicas.Length);
        if (inSync < listed)
        {
            _state.ReplicasAfterMoves[topic.Name] = [.. Enumerable.Range(inSync, listed - inSync)];
        }
    }
}
