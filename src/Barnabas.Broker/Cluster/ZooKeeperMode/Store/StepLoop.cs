using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Store;

/// <summary>
/// Repeats a step whenever something may have changed, and once a second. A step looks at the current state and does what is missing, so one that ZooKeeper
/// interrupts is simply repeated. Thread-safe.
/// </summary>
internal sealed class StepLoop(Threads threads, TimeProvider time, ILogger logger)
{
    /// <summary>Conflicts are normal, unless they keep happening.</summary>
    private const int QuickRetries = 5;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private Completion _wake = new(threads);
    private volatile bool _isStopped;

    public bool IsStopped => _isStopped;

    public void Wake()
    {
        lock (_gate)
        {
            _wake.Complete();
        }
    }

    /// <summary>Stops the loop after its current step.</summary>
    public void Stop()
    {
        _isStopped = true;
        Wake();
    }

    public async Task RunAsync(Func<Task> step)
    {
        using ITimer ticks = time.CreateTimer(_ => Wake(), null, Period, Period);
        for (int failures = 0; NextWake() is var woken && !_isStopped;)
        {
            try
            {
                await step().ConfigureAwait(false);
                failures = 0;
                await woken.ConfigureAwait(false);
            }
            catch (ZooKeeperException failure)
            {
                if (++failures == QuickRetries)
                {
                    logger.Interrupted(failure.Message);
                }

                await threads.Delay(failures < QuickRetries ? TimeSpan.Zero : RetryBackoff, time, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private Task NextWake()
    {
        lock (_gate)
        {
            _wake = new(threads);
            return _wake.Task;
        }
    }
}
