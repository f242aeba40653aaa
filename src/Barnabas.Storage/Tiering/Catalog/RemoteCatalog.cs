using System.Collections.Concurrent;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// What this broker knows about the remote segments of all partitions. It may lag behind the leader that uploads them. Logs
/// look themselves up, so nothing has to be handed to a log when its segments or its history change. Thread-safe.
/// </summary>
internal sealed class RemoteCatalog
{
    private readonly ConcurrentDictionary<(Guid TopicId, int Partition), RemoteLog> _logs = new();

    /// <summary>For each topic, how many of its partitions have segments.</summary>
    private readonly ConcurrentDictionary<Guid, int> _topics = new();
    private readonly Lock _gate = new();

    public bool HasSegments => !_topics.IsEmpty;

    /// <summary>Tells whether all segments that a partition had when the broker started are known.</summary>
    public Func<Guid, int, bool> IsLoaded { get; set; } = static (_, _) => true;

    /// <summary>Returns null until the partition's segments are loaded, because unknown is not the same as none.</summary>
    public RemoteLog? Find(Guid topicId, int partition) =>
        IsLoaded(topicId, partition) ? _logs.GetValueOrDefault((topicId, partition), RemoteLog.Empty) : null;

    public bool HasSegmentsOf(Guid topicId) => _topics.ContainsKey(topicId);

    public void Set(Guid topicId, int partition, RemoteLog log)
    {
        lock (_gate)
        {
            RemoteLog before = _logs.GetValueOrDefault((topicId, partition), RemoteLog.Empty);
            _logs[(topicId, partition)] = log;
            if (before.IsEmpty != log.IsEmpty && _topics.AddOrUpdate(topicId, 1, (_, count) => log.IsEmpty ? count - 1 : count + 1) == 0)
            {
                _topics.TryRemove(topicId, out _);
            }
        }
    }

    public void Remove(Guid topicId, int partition) => Set(topicId, partition, RemoteLog.Empty);
}
