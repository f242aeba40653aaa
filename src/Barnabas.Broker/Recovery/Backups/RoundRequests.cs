using Barnabas.Broker.Background;
using Barnabas.Threading;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Lets a round begin before its time. All who request one before it begins share it. Its result is null on a broker
/// that makes no restore points. Thread-safe.
/// </summary>
internal sealed class RoundRequests(NodeTasks tasks)
{
    /// <summary>How many rounds clients may demand in quick succession, before <see cref="Spacing"/> applies.</summary>
    public const int MaxBurst = 10;

    /// <summary>Each round holds commits, and replaces an object that some stores let change only once a second.</summary>
    public static readonly TimeSpan Spacing = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly long _started = tasks.Time.GetTimestamp();
    private Completion _wanted = new(tasks.Threads);
    private Completion _urgent = new(tasks.Threads);
    private Completion<RoundResult?> _ended = new(tasks.Threads);
    private bool _isDemanded;

    /// <summary>When the whole burst is available again.</summary>
    private TimeSpan _restedAt;

    /// <summary>How long a demand would wait for the limit on the rate; not positive if it would not.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_gate)
            {
                return _restedAt - Now - ((MaxBurst - 1) * Spacing);
            }
        }
    }

    private TimeSpan Now => tasks.Time.GetElapsedTime(_started);

    /// <summary>For a stopping broker: returns the result of a round that begins after this call, without any limit.</summary>
    public Task<RoundResult?> RequestAsync()
    {
        lock (_gate)
        {
            _urgent.Complete();
            _wanted.Complete();
            return _ended.Task.WaitAsync(tasks.Stopping);
        }
    }

    /// <summary>For a client: returns the result of the first round after this call that the rate allows.</summary>
    public Task<RoundResult?> DemandAsync()
    {
        lock (_gate)
        {
            Demand();
            return _ended.Task;
        }
    }

    /// <summary>Like <see cref="DemandAsync"/>, for a caller that does not wait.</summary>
    public void Demand()
    {
        lock (_gate)
        {
            _isDemanded = true;
            _wanted.Complete();
        }
    }

    /// <summary>Waits until the next round is due or requested. Its leader, the only caller, completes the result.</summary>
    public async Task<Completion<RoundResult?>> NextAsync(TimeSpan dueIn)
    {
        TimeSpan dueAt = Now + dueIn;
        await WaitAsync(_wanted, dueIn).ConfigureAwait(false);
        if (Min(Delay, dueAt - Now) is { Ticks: > 0 } delay)
        {
            await WaitAsync(_urgent, delay).ConfigureAwait(false);
        }

        lock (_gate)
        {
            if (_isDemanded)
            {
                TimeSpan now = Now;
                _restedAt = Min((_restedAt > now ? _restedAt : now) + Spacing, now + (MaxBurst * Spacing));
            }

            Completion<RoundResult?> ended = _ended;
            _isDemanded = false;
            _wanted = new Completion(tasks.Threads);
            _urgent = new Completion(tasks.Threads);
            _ended = new Completion<RoundResult?>(tasks.Threads);
            return ended;
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private async Task WaitAsync(Completion signal, TimeSpan limit)
    {
        Task waiting = signal.Task.WaitAsync(limit > TimeSpan.Zero ? limit : TimeSpan.Zero, tasks.Time, tasks.Stopping);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await tasks.Threads.Yield().ConfigureAwait(false);
        tasks.Stopping.ThrowIfCancellationRequested();
    }
}
