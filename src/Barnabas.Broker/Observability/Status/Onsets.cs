using System.Collections.Concurrent;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>Remembers when the current problems began, in Unix milliseconds, as far as this process has seen. Thread-safe.</summary>
internal sealed class Onsets(TimeProvider time)
{
    private readonly ConcurrentDictionary<int, long> _brokers = new();
    private readonly ConcurrentDictionary<(Guid Topic, int Index), long> _partitions = new();
    private volatile Dictionary<string, long> _firstSeen = [];

    public IReadOnlyDictionary<int, long> OfBrokers => _brokers;

    public static bool LacksReplicas(PartitionRegistration partition) =>
        partition.Leader == PartitionRegistration.NoLeader || partition.Isr.Length < partition.Replicas.Length;

    /// <summary>When the partition last lost its leader or an in-sync replica.</summary>
    public long? Of(Guid topic, int index) => _partitions.TryGetValue((topic, index), out long sinceMs) ? sinceMs : null;

    /// <summary>Gives each undated problem the time of the first of the consecutive inspections that have found it.</summary>
    public List<Problem> Date(List<Problem> problems, long nowMs)
    {
        Dictionary<string, long> earlier = _firstSeen;
        var seen = problems.ToDictionary(static problem => problem.Text, problem => earlier.GetValueOrDefault(problem.Text, nowMs));
        _firstSeen = seen;
        return problems.ConvertAll(problem => problem with { SinceMs = problem.SinceMs ?? seen[problem.Text] });
    }

    public void OnChange(MetadataChange change)
    {
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (int id in change.Delta.Cluster?.ChangedBrokers.Keys ?? [])
        {
            if (change.Image.Cluster.Broker(id) is { Fenced: false })
            {
                _brokers.TryRemove(id, out _);
            }
            else
            {
                _brokers.TryAdd(id, nowMs);
            }
        }

        foreach (var topic in change.Delta.Topics?.ChangedTopics.Values ?? [])
        {
            foreach (var (index, now) in topic.PartitionChanges)
            {
                OnChange((topic.Id, index), topic.Image?.Partition(index), now, nowMs);
            }
        }

        foreach (var topic in change.Delta.Topics?.DeletedTopics.Values ?? [])
        {
            for (int index = 0; index < topic.Partitions.Length; index++)
            {
                _partitions.TryRemove((topic.Id, index), out _);
            }
        }
    }

    private void OnChange((Guid, int) key, PartitionRegistration? old, PartitionRegistration now, long nowMs)
    {
        if (!LacksReplicas(now))
        {
            _partitions.TryRemove(key, out _);
        }
        else if (old is null || now.Isr.Length < old.Isr.Length || (now.Leader < 0 && old.Leader >= 0))
        {
            _partitions[key] = nowMs;
        }
    }
}
