using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Threading;

/// <summary>
/// Threads for work that may wait for the disk, so that it blocks neither the network threads nor the thread pool. Started on demand, at most
/// <paramref name="limit"/> at a time, and stopped after a few seconds without work. Work is queued while all threads are busy. Thread-safe.
/// </summary>
/// <param name="name">The name of the threads in debuggers and <c>top</c>.</param>
/// <param name="limit">Called for each piece of work, so that the limit can change.</param>
internal sealed class WorkerThreads(string name, Func<int> limit)
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);

    // Also the lock for all fields below, and what idle threads wait on.
    private readonly Queue<Action> _work = new();
    private int _threads;
    private int _idle;

    /// <summary>The threads that have been started, and have not looked for work yet.</summary>
    private int _starting;

    /// <summary>Starts a thread. Tests replace it with one that fails.</summary>
    public Action<Thread> Start { get; init; } = static thread => thread.UnsafeStart();

    private int Limit => Math.Max(limit(), 1);

    /// <summary>Queues work for one of the threads.</summary>
    public void Post(Action work)
    {
        lock (_work)
        {
            _work.Enqueue(work);
            if (_idle >= _work.Count)
            {
                Monitor.Pulse(_work);
                return;
            }
        }

        StartIfNeeded();
    }

    /// <summary>Starts a thread if queued work has none, and the limit allows that.</summary>
    private void StartIfNeeded()
    {
        lock (_work)
        {
            if (_work.Count <= _idle + _starting || _threads >= Limit)
            {
                return;
            }

            _threads++;
            _starting++;
        }

        try
        {
            Start(new Thread(Work) { IsBackground = true, Name = name });
        }
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            // The process is at its thread limit. The work is queued and the thread is counted, so one from the pool has to stand in.
            ThreadPool.UnsafeQueueUserWorkItem(static threads => threads.Work(), this, preferLocal: false);
        }
    }

    private void Work()
    {
        bool isNew = true;
        while (TryTake(isNew, out Action? work, out bool hasBacklog))
        {
            if (hasBacklog)
            {
                // The limit may have risen since that work was queued.
                StartIfNeeded();
            }

            work();
            isNew = false;
        }
    }

    /// <summary>Takes the next piece of work. Returns false if this thread must exit.</summary>
    private bool TryTake(bool isNew, [NotNullWhen(true)] out Action? work, out bool hasBacklog)
    {
        lock (_work)
        {
            _starting -= isNew ? 1 : 0;
            while (_threads <= Limit)
            {
                if (_work.TryDequeue(out work))
                {
                    hasBacklog = _work.Count > _idle + _starting;
                    return true;
                }

                _idle++;
                bool woken = Monitor.Wait(_work, IdleTime);
                _idle--;
                if (!woken && _work.Count == 0)
                {
                    break;
                }
            }

            // Wake another thread, because this one may have been woken for work that it does not take.
            Monitor.Pulse(_work);
            _threads--;
            work = null;
            hasBacklog = false;
            return false;
        }
    }
}
