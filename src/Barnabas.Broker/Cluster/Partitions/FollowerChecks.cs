using System.Collections.Concurrent;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The partitions whose ISR may have to change as time passes, because a follower lacks records or is about to join. The others need no check: a follower that
/// has everything stays in sync however long it is silent. Thread-safe.
/// </summary>
internal sealed class FollowerChecks
{
    private readonly ConcurrentQueue<Partition> _unsettled = new();

    public int Count => _unsettled.Count;

    public void Add(Partition partition) => _unsettled.Enqueue(partition);

    /// <summary>The partitions that have had traffic since their last check, or still lack a replica.</summary>
    public Partition[] Unsettled() => _unsettled.IsEmpty ? [] : [.. _unsettled];

    /// <summary>Checks each partition once. Those that need another check add themselves again.</summary>
    public void Run(Action<Partition, Exception> onFailure)
    {
        for (int left = _unsettled.Count; left > 0 && _unsettled.TryDequeue(out var partition); left--)
        {
            try
            {
                partition.CheckFollowers();
            }
            catch (Exception failure)
            {
                onFailure(partition, failure);
            }
        }
    }
}
