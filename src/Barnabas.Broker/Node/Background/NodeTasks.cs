using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Background;

/// <summary>
/// Owns the background work of one part of a node: starts it under a name, logs its failures, backs off, and waits for it
/// when the part ends. Work must end soon after <see cref="Stopping"/>, and may do so by throwing the cancellation. A name is
/// a phrase for the log, such as "checking the followers". Thread-safe.
/// </summary>
internal sealed partial class NodeTasks(Threads threads, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    /// <summary>A loop that has run this long without a failure starts again with the first backoff.</summary>
    private static readonly TimeSpan HealthyRun = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan SlowDrainInterval = TimeSpan.FromSeconds(10);

    /// <summary>Never disposed, because requests that outlive the part still read its token.</summary>
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();

    /// <summary>How many pieces of work are running, by name.</summary>
    private readonly Dictionary<string, int> _running = [];
    private Completion? _drained;

    public Threads Threads => threads;

    public TimeProvider Time => time;

    /// <summary>Cancelled when the part is about to be disposed.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public bool IsStopping => _stopping.IsCancellationRequested;

    /// <summary>
    /// Runs work once, on the calling thread up to its first wait. It also runs after the stop, so that it can answer a
    /// caller that waits for it.
    /// </summary>
    public void Start(string name, Func<Task> work) => _ = RunAsync(name, work);

    /// <summary>Like <see cref="Start"/>, for a caller that needs to know when the work has ended. Never fails.</summary>
    public async Task RunAsync(string name, Func<Task> work)
    {
        Enter(name);
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (!IsStop(failure))
            {
                LogFailed(failure, name);
            }
        }
        finally
        {
            Leave(name);
        }
    }

    /// <summary>Like <see cref="Start"/>, but starts the loop again after each failure, until it returns or the part stops.</summary>
    public void StartLoop(string name, Func<Task> loop) => Start(name, () => RetryAsync(name, loop));

    /// <summary>Runs a short step on a timer until the part stops. A step that is late may overlap with the next.</summary>
    public void Every(string name, TimeSpan period, Action step)
    {
        ITimer timer = time.CreateTimer(_ => Tick(name, step), null, period, period);
        Stopping.Register(timer.Dispose);
    }

    /// <summary>Runs one step at a time until the part stops. Each begins on a thread of their own, which may wait for a disk.</summary>
    public void EveryOnThread(string name, string threadName, TimeSpan period, Func<Task> step)
    {
        var timer = new PeriodicTimer(period, time);
        Stopping.Register(timer.Dispose);
        Start(name, () => threads.Run(threadName, Steps()));

        IEnumerable<Task> Steps()
        {
            while (true)
            {
                Task<bool> next = timer.WaitForNextTickAsync().AsTask();
                yield return next;
                if (!next.Result)
                {
                    yield break;
                }

                yield return RunAsync(name, step);
            }
        }
    }

    /// <summary>Runs one of several steps that are repeated anyway, so that its failure does not skip the others.</summary>
    public void Try(string name, Action step)
    {
        try
        {
            step();
        }
        catch (Exception failure)
        {
            LogRetrying(failure, name);
        }
    }

    /// <exception cref="OperationCanceledException">The part is stopping.</exception>
    public Task DelayAsync(TimeSpan delay) => threads.Delay(delay, time, Stopping);

    /// <summary>
    /// Waits for a call that another part serves, such as a request to the controller, but not beyond the stop of this part.
    /// The other part ends the call when its own turn comes.
    /// </summary>
    /// <exception cref="OperationCanceledException">The part is stopping.</exception>
    public Task<T> UntilStopping<T>(Task<T> call) => call.IsCompleted ? call : WaitAsync(call);

    /// <summary>Whether an exception only says that the part is stopping.</summary>
    public bool IsStop(Exception failure) => failure is OperationCanceledException && IsStopping;

    /// <summary>Cancels <see cref="Stopping"/>, which also ends the timers.</summary>
    public Task CancelAsync() => IsStopping ? Task.CompletedTask : threads.CancelAsync(_stopping);

    /// <summary>Cancels the work and waits for all of it. If that takes long, the log names what is still running.</summary>
    public async ValueTask DisposeAsync()
    {
        await CancelAsync().ConfigureAwait(false);
        Task drained;
        lock (_gate)
        {
            if (_running.Count == 0)
            {
                return;
            }

            _drained ??= new Completion(threads);
            drained = _drained.Value.Task;
        }

        using ITimer warnings = time.CreateTimer(_ => WarnOfRunning(), null, SlowDrainInterval, SlowDrainInterval);
        await drained.ConfigureAwait(false);
    }

    /// <summary>Marks the failure of a call as seen, or the runtime would report it to the program that embeds the broker.</summary>
    private static async Task IgnoreAsync(Task call) => await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<T> WaitAsync<T>(Task<T> call)
    {
        try
        {
            return await call.WaitAsync(Stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (IsStopping)
        {
            _ = IgnoreAsync(threads.Share(call));
            throw;
        }
    }

    private async Task RetryAsync(string name, Func<Task> loop)
    {
        int failures = 0;
        while (!IsStopping)
        {
            long began = time.GetTimestamp();
            try
            {
                await loop().ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (!IsStop(failure))
            {
                LogRetrying(failure, name);
            }

            failures = time.GetElapsedTime(began) < HealthyRun ? failures + 1 : 1;
            await DelayAsync(ExponentialBackoff.After(failures, FirstBackoff, MaxBackoff)).ConfigureAwait(false);
        }
    }

    private void Tick(string name, Action step)
    {
        // Counted before the check, so that a drain either waits for the step or keeps it from beginning.
        Enter(name);
        try
        {
            if (!IsStopping)
            {
                Try(name, step);
            }
        }
        finally
        {
            Leave(name);
        }
    }

    private void Enter(string name)
    {
        lock (_gate)
        {
            _running[name] = _running.GetValueOrDefault(name) + 1;
        }
    }

    private void Leave(string name)
    {
        lock (_gate)
        {
            if (--_running[name] == 0)
            {
                _running.Remove(name);
            }

            if (_running.Count == 0)
            {
                _drained?.Complete();
                _drained = null;
            }
        }
    }

    private void WarnOfRunning()
    {
        string[] names;
        lock (_gate)
        {
            names = [.. _running.Keys.Order(StringComparer.Ordinal)];
        }

        if (names.Length > 0)
        {
            LogSlowDrain(string.Join(", ", names));
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Background work failed: {Work}")]
    private partial void LogFailed(Exception failure, string work);

    [LoggerMessage(Level = LogLevel.Error, Message = "Background work failed and will be retried: {Work}")]
    private partial void LogRetrying(Exception failure, string work);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The node is stopping, and still waits for background work: {Work}")]
    private partial void LogSlowDrain(string work);
}
