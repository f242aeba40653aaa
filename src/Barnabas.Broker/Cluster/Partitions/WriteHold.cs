using Barnabas.Threading;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Makes writes wait while a stopping broker hands their partitions over. A write that was never appended can be sent to the
/// successor without being doubled. Begins and ends at most once. Thread-safe.
/// </summary>
internal sealed class WriteHold(Threads threads)
{
    private readonly Lock _gate = new();

    /// <summary>The partitions for which writes have waited. Guarded by the lock.</summary>
    private readonly Dictionary<Partition, Completion> _releases = [];

    private volatile bool _hasBegun;
    private volatile bool _hasEnded;
    private int _slowAppends;

    /// <summary>Stays true after the end.</summary>
    public bool HasBegun => _hasBegun;

    public bool IsOn => _hasBegun && !_hasEnded;

    /// <summary>Whether writes from before the hold have yet to reach their logs.</summary>
    public bool HasSlowAppends => Volatile.Read(ref _slowAppends) > 0;

    public void Begin()
    {
        _hasBegun = true;

        // An append that the caller does not find in its log must see that the hold has begun.
        Interlocked.MemoryBarrier();
    }

    /// <summary>Lets all writes go on.</summary>
    public void End()
    {
        lock (_gate)
        {
            _hasEnded = true;
            foreach (Completion release in _releases.Values)
            {
                release.Complete();
            }
        }
    }

    /// <summary>Counts a write that waits for a thread, a disk or its validation, until the result is disposed.</summary>
    public SlowAppend CountSlowAppend()
    {
        if (_hasBegun)
        {
            return default;
        }

        Interlocked.Increment(ref _slowAppends);
        return new SlowAppend(this);
    }

    /// <summary>Waits until another broker leads a partition, or the hold has ended.</summary>
    public Task WaitAsync(Partition partition)
    {
        lock (_gate)
        {
            if (_hasEnded)
            {
                return Task.CompletedTask;
            }

            if (!_releases.TryGetValue(partition, out Completion release))
            {
                release = new Completion(threads);
                _releases.Add(partition, release);
                partition.RoleOrStartChanged += ReleaseIfMoved;
                ReleaseIfMoved();
            }

            return release.Task;

            void ReleaseIfMoved()
            {
                if (!partition.IsHandingOver)
                {
                    release.Complete();
                }
            }
        }
    }

    /// <summary>The default value counts nothing.</summary>
    public readonly struct SlowAppend(WriteHold? hold) : IDisposable
    {
        public void Dispose()
        {
            if (hold is not null)
            {
                Interlocked.Decrement(ref hold._slowAppends);
            }
        }
    }
}
