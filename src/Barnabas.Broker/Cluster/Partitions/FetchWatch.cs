using Barnabas.Threading;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Knows which partitions of a fetch session, or of a fetch without one, have to be read. A partition becomes quiet when a read finds nothing to send, and due
/// again when it changes or a request names it. Thread-safe, with one short lock, under which no other is taken.
/// </summary>
internal sealed class FetchWatch
{
    private readonly Lock _gate = new();
    private readonly List<PartitionWatch> _due = [];
    private FetchWait? _wait;
    private long _orders;
    private long _changes;
    private long _changesAtLastRead;
    private long _bytes;
    private long _lastFetchMs = Follower.Never;
    private bool _isClosed;

    public int DueCount
    {
        get
        {
            lock (_gate)
            {
                return _due.Count;
            }
        }
    }

    /// <summary>Adds partitions as due, after all others. Those that it has already are skipped.</summary>
    public void Add(params ReadOnlySpan<FetchedPartition> partitions)
    {
        lock (_gate)
        {
            _due.EnsureCapacity(_due.Count + partitions.Length);
            foreach (var partition in partitions)
            {
                if (partition.Watch?.Owner != this)
                {
                    partition.Watch = new(this, partition) { Order = _orders++, IsDue = true, ChangedAt = ++_changes };
                    _due.Add(partition.Watch);
                }
            }
        }
    }

    public void MoveToEnd(PartitionWatch partition)
    {
        lock (_gate)
        {
            partition.Order = _orders++;
        }
    }

    /// <summary>Notes a follower's request, which stands for a fetch of every quiet partition. Make the partitions that it changes due first.</summary>
    public void OnFetch(long nowMs)
    {
        lock (_gate)
        {
            _lastFetchMs = nowMs;
        }
    }

    /// <summary>Returns the time of the last request that found a partition quiet.</summary>
    public long LastQuietFetchOf(PartitionWatch partition)
    {
        lock (_gate)
        {
            return partition.IsDue ? partition.QuietUntilMs : _lastFetchMs;
        }
    }

    public void MakeDue(PartitionWatch partition)
    {
        lock (_gate)
        {
            Change(partition);
        }
    }

    /// <summary>Makes a partition due, and returns the long poll if it now has enough bytes. The caller ends it.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="bytes">How many more bytes it has to read.</param>
    /// <param name="isUnattended">Whether nobody waits, and nobody has read the partition since its previous change.</param>
    public FetchWait? OnReadable(PartitionWatch partition, long bytes, out bool isUnattended)
    {
        lock (_gate)
        {
            isUnattended = _wait is null && partition.ChangedAt > _changesAtLastRead;
            Change(partition);
            _bytes += bytes;
            var satisfied = _wait?.Gain(bytes) == true ? _wait : null;
            _wait = satisfied is null ? _wait : null;
            return satisfied;
        }
    }

    /// <summary>Adds the partitions to read to a list. They stay due until <see cref="EndRead"/>, so a read that fails loses nothing.</summary>
    public FetchRound BeginRead(List<FetchedPartition> partitions)
    {
        lock (_gate)
        {
            if (!IsInOrder())
            {
                _due.Sort(static (one, other) => one.Order.CompareTo(other.Order));
            }

            partitions.EnsureCapacity(_due.Count);
            foreach (var partition in _due)
            {
                if (!partition.IsClosed)
                {
                    partitions.Add(partition.Asked);
                }
            }

            return new(_changesAtLastRead = _changes, _bytes);
        }
    }

    /// <summary>Makes the partitions quiet that have nothing to send, unless they have changed since the read began.</summary>
    /// <param name="round">The read.</param>
    /// <param name="results">Its results.</param>
    /// <param name="keepsResults">Whether the caller keeps these results for the response. If not, a partition with a new high watermark stays due.</param>
    public void EndRead(in FetchRound round, List<(FetchedPartition Partition, FetchPartitionResult Result)> results, bool keepsResults)
    {
        lock (_gate)
        {
            foreach (var (asked, result) in results)
            {
                var partition = asked.Watch!;
                if (!result.IsAtEnd || (!keepsResults && asked.HasNews(result, remember: false)))
                {
                    // An overlapping request of the session may have made it quiet.
                    Enlist(partition);
                }
                else if (partition.ChangedAt <= round.Changes && !partition.IsClosed)
                {
                    partition.IsDue = false;
                }
            }

            _due.RemoveAll(static partition => !partition.IsDue || partition.IsClosed);
        }
    }

    /// <summary>Lets a long poll wait for more bytes than a read has found. Ends it at once if they have arrived since that read began.</summary>
    public void Await(FetchWait wait, in FetchRound round)
    {
        FetchWait? ended = null;
        bool isSatisfied;
        lock (_gate)
        {
            isSatisfied = wait.Gain(_bytes - round.Bytes);
            if (!isSatisfied)
            {
                (ended, _wait) = _isClosed ? (wait, null) : (_wait, wait);
            }
        }

        // The session is closed, or a client has sent its next request without waiting for the response.
        ended?.Expire();
        if (isSatisfied)
        {
            wait.End();
        }
    }

    public void Forget(FetchWait wait)
    {
        lock (_gate)
        {
            _wait = _wait == wait ? null : _wait;
        }
    }

    /// <summary>Ends the long poll of a session that has been closed, because no partition will wake it any more.</summary>
    public void Close()
    {
        FetchWait? waiting;
        lock (_gate)
        {
            (_isClosed, waiting, _wait) = (true, _wait, null);
        }

        if (waiting is not null)
        {
            WakeUps.Run(static wait => ((FetchWait)wait).Expire(), waiting);
        }
    }

    private void Change(PartitionWatch partition)
    {
        partition.ChangedAt = ++_changes;
        Enlist(partition);
    }

    private void Enlist(PartitionWatch partition)
    {
        if (!partition.IsDue)
        {
            (partition.IsDue, partition.QuietUntilMs) = (true, _lastFetchMs);
            _due.Add(partition);
        }
    }

    private bool IsInOrder()
    {
        for (int i = 1; i < _due.Count; i++)
        {
            if (_due[i - 1].Order > _due[i].Order)
            {
                return false;
            }
        }

        return true;
    }
}
