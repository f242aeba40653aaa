namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// The partitions that a member holds, and the pending change that the application has to apply. There is one change at a time, but it is replaced if the group
/// removes the member. Guarded by the lock of the membership that owns it.
/// </summary>
internal sealed class HeldPartitions
{
    private readonly HashSet<TopicPartition> _held = [];

    /// <summary>The partitions that the application has.</summary>
    public IReadOnlyCollection<TopicPartition> All => _held;

    /// <summary>The same, and those of the pending change, which the application may apply at any time.</summary>
    public IEnumerable<TopicPartition> AllSoon => _held.Union(Pending?.Assigned ?? []);

    /// <summary>The change that the application has to apply; null if there is none.</summary>
    public Rebalance? Pending { get; private set; }

    /// <summary>Some partitions have to be given up before the new assignment is known.</summary>
    public void GiveUp(IReadOnlyList<TopicPartition> partitions) => Pending = new(partitions, [], null);

    /// <summary>All partitions are lost, because the member is out of the group.</summary>
    public void Lose() => Pending = new([], [.. _held], null);

    /// <summary>The group has assigned exactly these partitions.</summary>
    public void MoveTo(IReadOnlyCollection<TopicPartition> target) => Pending = new([.. _held.Except(target)], [], [.. target.Except(_held)]);

    /// <summary>
    /// The application has applied a change. Returns false if the member was removed from the group meanwhile: then the revoked partitions are still removed,
    /// the assigned ones are ignored, and the application's remaining partitions are lost.
    /// </summary>
    public bool Complete(Rebalance rebalance)
    {
        _held.ExceptWith(rebalance.Revoked);
        _held.ExceptWith(rebalance.Lost);
        if (!ReferenceEquals(rebalance, Pending))
        {
            Pending = Pending is null ? null : new([], [.. _held], null);
            return false;
        }

        _held.UnionWith(rebalance.Assigned ?? []);
        Pending = null;
        return true;
    }

    /// <summary>The application has given up all partitions on its own initiative.</summary>
    public void Clear()
    {
        _held.Clear();
        Pending = null;
    }
}
