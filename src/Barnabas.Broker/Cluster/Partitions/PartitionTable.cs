using System.Collections.Concurrent;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The partitions that this broker hosts, by topic name and by topic id. Only the metadata publisher writes it; all handlers read it without a lock (at most
/// two lookups, no allocation).
/// </summary>
internal sealed class PartitionTable
{
    private readonly ConcurrentDictionary<string, HostedTopic> _byName = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Guid, HostedTopic> _byId = new();

    /// <summary>Raised after <see cref="Depose"/>, with the successor's leader epoch.</summary>
    internal event Action<Partition, int>? Deposed;

    /// <summary>Ordered by the hashes of the topic ids, which, unlike those of names, are the same in every process.</summary>
    internal IEnumerable<HostedTopic> Topics => _byId.Values;

    /// <summary>
    /// Whether a partition that is not hosted here exists on other brokers. Clients that look for it here have stale metadata, and should refresh it.
    /// </summary>
    internal Func<string?, Guid, int, bool> IsElsewhere { get; set; } = static (_, _, _) => false;

    /// <summary>Whether this broker is known to lead nothing, although the metadata publisher has yet to say so.</summary>
    internal bool AreRolesOutdated
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Finds a partition that this broker leads, or returns the error for a request that names it.</summary>
    public ErrorCode Find(string topic, int index, out Partition? partition) => RequireLeader(FindReplica(topic, index, out partition), ref partition);

    /// <summary>Finds a partition that this broker leads, or returns the error for a request that names it.</summary>
    public ErrorCode Find(Guid topicId, int index, out Partition? partition) => RequireLeader(FindReplica(topicId, index, out partition), ref partition);

    /// <summary>Finds a partition whether this broker leads it or not.</summary>
    internal ErrorCode FindReplica(string topic, int index, out Partition? partition)
    {
        var error = Find(_byName.GetValueOrDefault(topic), index, ErrorCode.UnknownTopicOrPartition, out partition);
        return error == ErrorCode.UnknownTopicOrPartition && IsElsewhere(topic, Guid.Empty, index) ? ErrorCode.NotLeaderOrFollower : error;
    }

    /// <summary>Finds a partition whether this broker leads it or not.</summary>
    internal ErrorCode FindReplica(Guid topicId, int index, out Partition? partition)
    {
        var error = Find(_byId.GetValueOrDefault(topicId), index, ErrorCode.UnknownTopicId, out partition);
        return error is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId && IsElsewhere(null, topicId, index) ? ErrorCode.NotLeaderOrFollower : error;
    }

    /// <summary>Finds a topic by its id or, if that is empty, by its name.</summary>
    internal HostedTopic? FindTopic(string name, Guid id) => id == Guid.Empty ? _byName.GetValueOrDefault(name) : _byId.GetValueOrDefault(id);

    /// <summary>Finds a partition, and checks the leader epoch that the client knows (-1 if it does not send one).</summary>
    public ErrorCode FindLeader(string topic, int index, int knownLeaderEpoch, out Partition? partition)
    {
        var error = Find(topic, index, out partition);
        return partition?.CheckLeaderEpoch(knownLeaderEpoch) ?? error;
    }

    /// <summary>
    /// Adds partitions of one topic. Offline partitions are assigned to this broker, but have no usable log. Called by the metadata publisher only.
    /// </summary>
    internal void Put(string topic, Guid topicId, IReadOnlyCollection<Partition> hosted, IReadOnlyCollection<int> offline) =>
        Put((_byId.GetValueOrDefault(topicId) ?? new HostedTopic(topic, topicId, [], [])).With(hosted, offline));

    /// <summary>Removes partitions of one topic, and returns those that were hosted. Called by the metadata publisher only.</summary>
    internal IReadOnlyCollection<Partition> Remove(Guid topicId, IReadOnlyCollection<int> indexes)
    {
        if (_byId.GetValueOrDefault(topicId) is not { } topic)
        {
            return [];
        }

        var rest = topic.Without(indexes);
        if (rest.IsEmpty)
        {
            _byId.TryRemove(topicId, out _);
            _byName.TryRemove(KeyValuePair.Create(topic.Name, topic));
        }
        else
        {
            Put(rest);
        }

        return [.. indexes.Select(topic.Find).OfType<Partition>()];
    }

    /// <inheritdoc cref="Partition.Depose"/>
    internal void Depose(Guid topicId, int index, int successorEpoch)
    {
        if (_byId.GetValueOrDefault(topicId)?.Find(index) is { } partition)
        {
            partition.Depose(successorEpoch);
            Deposed?.Invoke(partition, successorEpoch);
        }
    }

    private void Put(HostedTopic topic)
    {
        _byId[topic.Id] = topic;
        _byName[topic.Name] = topic;
    }

    private ErrorCode RequireLeader(ErrorCode error, ref Partition? partition)
    {
        if (partition is not null && (!partition.Role.IsLeader || partition.IsDeposed || AreRolesOutdated))
        {
            partition = null;
            return ErrorCode.NotLeaderOrFollower;
        }

        return error;
    }

    private static ErrorCode Find(HostedTopic? topic, int index, ErrorCode unknown, out Partition? partition)
    {
        partition = topic?.Find(index);
        if (partition is { Log.IsFailed: true })
        {
            partition = null;
            return ErrorCode.KafkaStorageError;
        }

        return partition is not null ? ErrorCode.None
            : topic is null ? unknown
            : topic.ErrorOf(index);
    }
}
