using System.Collections.Concurrent;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>Remembers when the current problems began, in Unix milliseconds, as far as this process has seen. Thread-safe.</summary>
internal sealed class Onsets(TimeProvider time)
{
    private const long Never = 0;

    private readonly ConcurrentDictionary<int, long> _brokers = new();

    /// <summary>By topic and index. The loss of a rack concerns all partitions, and an entry for each would cost ten times as much.</summary>
    private readonly ConcurrentDictionary<Guid, long[]> _partitions = new();

    private volatile Dictionary<string, long> _firstSeen = [];

    public IReadOnlyDictionary<int, long> OfBrokers => _brokers;

    public static bool LacksReplicas(PartitionRegistration partition) =>
        partition.Leader == PartitionRegistration.NoLeader || partition.Isr.Length < partition.Replicas.Length;

    /// <summary>When the partition last lost its leader or an in-sync replica.</summary>
    public long? Of(Guid topic, int index) =>
        _partitions.TryGetValue(topic, out long[]? times) && index < times.Length && times[index] != Never ? times[index] : null;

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
            OnChange(topic, change.Image.Topics, nowMs);
        }

        foreach (Guid deleted in change.Delta.Topics?.DeletedTopics.Keys ?? [])
        {
            _partitions.TryRemove(deleted, out _);
        }
    }

    private void OnChange(TopicDelta topic, TopicsImage after, long nowMs)
    {
        long[] times = _partitions.GetValueOrDefault(topic.Id, []);
        foreach (var (index, now) in topic.PartitionChanges)
        {
            if (!LacksReplicas(now))
            {
                if (index < times.Length)
                {
                    times[index] = Never;
                }
            }
            else if (HasWorsened(topic.Image?.Partition(index), now))
            {
                if (index >= times.Length)
                {
                    Array.Resize(ref times, after.Find(topic.Id)!.Partitions.Length);
                    _partitions[topic.Id] = times;
                }

                times[index] = nowMs;
            }
        }
    }

    private static bool HasWorsened(PartitionRegistration? old, PartitionRegistration now) =>
        old is null || now.Isr.Length < old.Isr.Length || (now.Leader < 0 && old.Leader >= 0);
}
