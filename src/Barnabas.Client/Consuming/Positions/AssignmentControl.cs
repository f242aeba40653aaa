namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// The assigned partitions as the application's calls see and change them. Every change wakes the consumer's loop through <paramref name="onChange"/>. For the
/// application's thread.
/// </summary>
internal sealed class AssignmentControl(Assignment assignment, IsolationLevel isolation, Action onChange)
{
    private bool _holdsBack;

    public IReadOnlySet<TopicPartition> Partitions
    {
        get
        {
            lock (assignment.Gate)
            {
                return assignment.Partitions.ToHashSet();
            }
        }
    }

    public bool IsEmpty
    {
        get
        {
            lock (assignment.Gate)
            {
                return assignment.Partitions.Count == 0;
            }
        }
    }

    public IReadOnlySet<TopicPartition> Paused
    {
        get
        {
            lock (assignment.Gate)
            {
                return assignment.All.Where(static state => state.IsPaused).Select(static state => state.Partition).ToHashSet();
            }
        }
    }

    /// <summary>Replaces the assignment; no position is looked up before the next <see cref="Ask()"/>.</summary>
    public void Replace(IReadOnlyCollection<TopicPartition> partitions)
    {
        lock (assignment.Gate)
        {
            assignment.Replace(partitions);
            foreach (PartitionState state in assignment.All)
            {
                state.IsHeldBack |= state is { Phase: PositionPhase.Unknown, IsInFlight: false };
            }
        }

        _holdsBack = true;
        onChange();
    }

    /// <summary>Resets partitions to an offset that a broker has to look up, which happens once the application asks for records.</summary>
    public void Reset(IReadOnlyCollection<TopicPartition> partitions, AutoOffsetReset place)
    {
        _holdsBack = true;
        Change(partitions, state =>
        {
            state.Reset(place);
            state.IsHeldBack = true;
            state.MayOvertake = true;
        });
    }

    /// <summary>The application asks for records: from here on, missing positions are looked up.</summary>
    public void Ask()
    {
        if (_holdsBack)
        {
            _holdsBack = false;
            Change(Partitions, static state => state.IsHeldBack = false);
        }
    }

    /// <summary>The application asks for the position of one partition: it is looked up if it is missing.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned to this consumer.</exception>
    public void Ask(TopicPartition partition) => Change([partition], static state => state.IsHeldBack = false);

    /// <summary>Suspends the partitions of topics that the subscription does not cover, and resumes those of topics that it covers again.</summary>
    public void Follow(Func<string, bool> isSubscribed)
    {
        IReadOnlySet<TopicPartition> partitions = Partitions;
        if (partitions.Count > 0)
        {
            HashSet<string> dropped = [.. partitions.Select(static partition => partition.Topic).Distinct().Where(topic => !isSubscribed(topic))];
            Change(partitions, state => state.IsUnsubscribed = dropped.Contains(state.Partition.Topic));
        }
    }

    /// <summary>Removes all partitions. If there are none, the loop is not woken, which would start it.</summary>
    public void Clear()
    {
        if (!IsEmpty)
        {
            Replace([]);
        }
    }

    /// <summary>Applies a change to all of these partitions, or to none if one of them is not assigned.</summary>
    /// <exception cref="InvalidOperationException">One of the partitions is not assigned to this consumer.</exception>
    public void Change(IEnumerable<TopicPartition> partitions, Action<PartitionState> change)
    {
        lock (assignment.Gate)
        {
            PartitionState[] states = [.. partitions.Select(assignment.Get)];
            foreach (PartitionState state in states)
            {
                change(state);
            }
        }

        onChange();
    }

    /// <summary>The offset of the next record for the application; null if it has not been found yet.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned to this consumer.</exception>
    public long? PositionOf(TopicPartition partition)
    {
        lock (assignment.Gate)
        {
            PartitionState state = assignment.Get(partition);
            return state.HasPosition ? state.Position.Offset : null;
        }
    }

    /// <summary>Number of records between the position and the end of the partition as of the last fetch; null before the first fetch.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned to this consumer.</exception>
    public long? LagOf(TopicPartition partition)
    {
        lock (assignment.Gate)
        {
            return assignment.Get(partition).LagFor(isolation);
        }
    }
}
