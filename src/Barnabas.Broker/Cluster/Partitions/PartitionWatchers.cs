using Barnabas.Threading;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The fetches and fetch sessions that watch one partition. Thread-safe, with one short lock, which is taken before that of a <see cref="FetchWatch"/> and is
/// never held while a long poll continues. The first few long polls continue on the thread that appended, which spares them a
/// detour. The others are spread over all processors, so that the producer's acknowledgement does not wait for them.
/// </summary>
internal sealed class PartitionWatchers(Threads threads)
{
    /// <summary>Satisfies any long poll.</summary>
    public const long Plenty = int.MaxValue;

    /// <summary>The number of long polls that one thread continues in a row.</summary>
    internal const int MaxWakeUpsInARow = 8;

    private readonly Lock _gate = new();
    private readonly List<PartitionWatch> _watches = [];
    private bool _isClosed;

    /// <summary>Returns false if the partition is gone, or another thread has subscribed the watch first.</summary>
    public bool TryAdd(PartitionWatch watch)
    {
        lock (_gate)
        {
            if (_isClosed || !watch.TryMove(null, this))
            {
                return false;
            }

            watch.Index = _watches.Count;
            _watches.Add(watch);
            return true;
        }
    }

    public void Remove(PartitionWatch watch)
    {
        lock (_gate)
        {
            if (watch.Index < _watches.Count && _watches[watch.Index] == watch)
            {
                RemoveAt(watch.Index);
            }
        }
    }

    /// <summary>Reports new readable bytes, and ends the long polls that now have enough.</summary>
    public void OnReadable(long bytes) => Notify(bytes, closes: false);

    /// <summary>Reports a change that cannot wait, such as a new leader, and ends all long polls so that they read again.</summary>
    public void OnChanged() => Notify(Plenty, closes: false);

    /// <summary>Reports that the partition is gone.</summary>
    public void Close() => Notify(Plenty, closes: true);

    /// <summary>Reports a change that can wait for the next response. It ends no long poll, so the caller may hold locks.</summary>
    public void MakeDue()
    {
        lock (_gate)
        {
            foreach (var watch in _watches)
            {
                watch.MakeDue();
            }
        }
    }

    private void Notify(long bytes, bool closes)
    {
        FetchWait? first = null;
        List<FetchWait>? more = null;
        lock (_gate)
        {
            _isClosed |= closes;
            for (int i = _watches.Count - 1; i >= 0; i--)
            {
                var watch = _watches[i];
                var satisfied = watch.Owner.OnReadable(watch, bytes, out bool isUnattended);
                if (closes || isUnattended)
                {
                    // The session of a client that has died must not cost anything. One that lives subscribes again when it reads.
                    RemoveAt(i);
                    satisfied = watch.Owner.OnReadable(watch, Plenty, out _) is { } late ? Keep(satisfied, late, ref more) : satisfied;
                }

                first = satisfied is null ? first : Keep(first, satisfied, ref more);
            }
        }

        if (first is not null)
        {
            Wake(first);
        }

        if (more is not null)
        {
            WakeFurther(more);
        }
    }

    private void WakeFurther(List<FetchWait> waits)
    {
        int here = Math.Min(waits.Count, MaxWakeUpsInARow - 1);
        for (int i = 0; i < here; i++)
        {
            Wake(waits[i]);
        }

        if (here < waits.Count)
        {
            WakeUps.Run(_ => HandOvers.Run(() => Offload(waits, here, waits.Count)), this);
        }
    }

    /// <summary>Each piece of work passes on half of its range, so that the caller pays for only one hand-over.</summary>
    private void Offload(List<FetchWait> waits, int from, int end) => threads.Post(() =>
    {
        while (end - from > MaxWakeUpsInARow)
        {
            int middle = (from + end) / 2;
            Offload(waits, middle, end);
            end = middle;
        }

        for (int i = from; i < end; i++)
        {
            waits[i].End();
        }
    });

    private static void Wake(FetchWait wait) => WakeUps.Run(static wait => ((FetchWait)wait).End(), wait);

    /// <summary>Collects waits without allocating for the first.</summary>
    private static FetchWait Keep(FetchWait? first, FetchWait next, ref List<FetchWait>? more)
    {
        if (first is not null)
        {
            (more ??= []).Add(next);
        }

        return first ?? next;
    }

    private void RemoveAt(int index)
    {
        var (removed, last) = (_watches[index], _watches[^1]);
        (_watches[index], last.Index) = (last, index);
        _watches.RemoveAt(_watches.Count - 1);
        removed.TryMove(this, null);
    }
}
