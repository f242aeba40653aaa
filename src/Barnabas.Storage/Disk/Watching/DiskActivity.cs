namespace Barnabas.Storage.Disk.Watching;

/// <summary>
/// The calls in progress to the disk of one log directory. A call is overdue once two samples in a row have seen it. Counting samples instead of time keeps the
/// clock out of each call, and a process that was paused does not blame its disks. Thread-safe.
/// </summary>
/// <param name="directory">The full path of the log directory.</param>
/// <param name="time">For the <see cref="Pace"/> and the <see cref="Syncs"/>.</param>
internal sealed class DiskActivity(string directory, TimeProvider time)
{
    /// <summary>Further calls are not watched. If the disk hangs, these show it.</summary>
    private const int MaxCalls = 128;

    // The age of a slot. Each sample adds one to that of a call.
    private const int Free = 0;
    private const int Begun = 1;
    private const int Overdue = Begun + 2;

    private readonly Slot[] _slots = new Slot[MaxCalls];

    // Guards the changes of the fields below.
    private readonly Lock _gate = new();
    private volatile int _overdue;
    private volatile int _overdueWrites;
    private volatile int _overdueReads;
    private volatile DiskStall? _stall;

    /// <summary>Raised when writes no longer hang, on the thread of the last of them, which may hold locks.</summary>
    public event Action? WritesResumed;

    public string Directory => directory;

    public SyncSteps Steps { get; } = new(time);

    /// <summary>Times the appends of leaders.</summary>
    public WritePace Pace { get; } = new(time);

    /// <summary>Times the appends of followers.</summary>
    public WritePace CopyPace { get; } = new(time);

    /// <summary>Times the flushes that records wait for.</summary>
    public WritePace FlushPace { get; } = new(time);

    /// <summary>The times of the syncs of files and directories that have returned.</summary>
    public DurationTotals Syncs { get; } = new();

    /// <summary>Judged by the rounds of the journal.</summary>
    public SyncSpeed Speed { get; } = new();

    /// <summary>The times from asking for a log's flush until the flush was done.</summary>
    public DurationTotals FlushWaits { get; } = new();

    /// <summary>Whether any call is overdue, even a flush.</summary>
    public bool IsOverdue => _overdue > 0;

    /// <summary>Whether a thread that writes here, or takes the append lock of a log here, is likely to get stuck.</summary>
    public bool WritesHang => _overdueWrites > 0;

    /// <summary>Whether a thread that reads here what is not in memory is likely to get stuck.</summary>
    public bool ReadsHang => _overdueReads > 0;

    /// <summary>Whether reads or writes hang.</summary>
    public bool IsStalled => WritesHang || ReadsHang;

    /// <summary>The oldest overdue call of the last sample, or null.</summary>
    public DiskStall? Stall => IsOverdue ? _stall : null;

    /// <summary>Watches a call until the result is disposed.</summary>
    public Scope Begin(DiskCall call, string path)
    {
        // Threads begin at slots that are far enough apart not to share a cache line.
        int first = Environment.CurrentManagedThreadId * 5 & int.MaxValue;
        for (int i = 0; i < MaxCalls; i++)
        {
            int index = (first + i) % MaxCalls;
            ref Slot slot = ref _slots[index];
            if (Interlocked.CompareExchange(ref slot.Age, Begun, Free) == Free)
            {
                slot.Call = call;
                slot.Path = path;
                return new Scope(this, index);
            }
        }

        return default;
    }

    /// <summary>Watches and times a sync until the result is disposed.</summary>
    public SyncScope BeginSync(string path) => new(Begin(DiskCall.Sync, path), Syncs, time);

    /// <summary>Called once for each shared flush of a log. Takes no lock and allocates nothing.</summary>
    /// <param name="wait">The time from the first request for the flush until the flush was done.</param>
    public void OnFlushWaited(TimeSpan wait) => FlushWaits.Add(wait);

    /// <summary>Called once a second.</summary>
    public void Sample()
    {
        lock (_gate)
        {
            DiskStall? oldest = null;
            foreach (ref Slot slot in _slots.AsSpan())
            {
                if (Volatile.Read(ref slot.Age) is var age and not Free && TryAge(ref slot, age, age + 1) && age + 1 >= Overdue)
                {
                    int seconds = age - Begun;
                    oldest = oldest?.Seconds >= seconds ? oldest : new DiskStall(slot.Counted!, slot.Path ?? directory, seconds);
                }
            }

            _stall = oldest;
        }
    }

    /// <summary>Makes the calls of one kind overdue without waiting for the samples.</summary>
    public void GiveUpOn(DiskCall call)
    {
        lock (_gate)
        {
            foreach (ref Slot slot in _slots.AsSpan())
            {
                if (Volatile.Read(ref slot.Age) is var age and not Free and < Overdue && ReferenceEquals(slot.Call, call))
                {
                    TryAge(ref slot, age, Overdue);
                }
            }
        }
    }

    /// <summary>Returns false if the call has returned meanwhile. Called under the lock, without which an overdue call cannot end.</summary>
    private bool TryAge(ref Slot slot, int from, int to)
    {
        if (Interlocked.CompareExchange(ref slot.Age, to, from) != from)
        {
            return false;
        }

        if (from < Overdue && to >= Overdue)
        {
            // A thread that was suspended inside Begin has not said yet what it does.
            slot.Counted = slot.Call ?? DiskCall.LookUp;
            Count(slot.Counted, 1);
        }

        return true;
    }

    private void End(int index)
    {
        ref Slot slot = ref _slots[index];
        for (int age = Volatile.Read(ref slot.Age); age < Overdue; age = Volatile.Read(ref slot.Age))
        {
            if (Interlocked.CompareExchange(ref slot.Age, Free, age) == age)
            {
                return;
            }
        }

        bool hasResumed;
        lock (_gate)
        {
            Count(slot.Counted!, -1);
            hasResumed = slot.Counted!.StopsWrites && !WritesHang;
            Volatile.Write(ref slot.Age, Free);
        }

        if (hasResumed)
        {
            WritesResumed?.Invoke();
        }
    }

    private void Count(DiskCall call, int more)
    {
        _overdue += more;
        _overdueWrites += call.StopsWrites ? more : 0;
        _overdueReads += call.StopsReads ? more : 0;
    }

    public readonly struct Scope(DiskActivity? activity, int index) : IDisposable
    {
        public void Dispose() => activity?.End(index);
    }

    public readonly struct SyncScope(Scope call, DurationTotals syncs, TimeProvider time) : IDisposable
    {
        private readonly long _began = time.GetTimestamp();

        public void Dispose()
        {
            syncs.Add(time.GetElapsedTime(_began));
            call.Dispose();
        }
    }

    private struct Slot
    {
        public int Age;
        public DiskCall? Call;
        public string? Path;

        /// <summary>The kind as which an overdue call was counted.</summary>
        public DiskCall? Counted;
    }
}
