using System.Net.Sockets;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Network.Transports.Polling;

#pragma warning disable RS0030 // These threads serve real sockets, which no simulation has.

/// <summary>
/// The threads that serve accepted connections on Linux, and a watchdog that replaces one that is stuck. The runtime's own polling threads cannot be replaced,
/// so a write to a frozen disk would silence every connection of its thread. Started on demand, and never stopped. Thread-safe.
/// </summary>
/// <param name="count">The number of threads.</param>
internal sealed class Pollers(int count)
{
    /// <summary>A thread is replaced after one to two of these intervals in the same work.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Poller?[] _pollers = new Poller?[count];

    // Guards the fields below and the creation of pollers, and is what the watchdog waits on.
    private readonly object _gate = new();
    private Thread? _watchdog;
    private Epoll? _unusedEpoll;
    private int _next;
    private volatile bool _isWatchdogAsleep;

    /// <summary>
    /// The pollers of this process, if it has asked the runtime to complete socket operations on polling threads. Otherwise null: its connections are served on
    /// the thread pool, which adds threads when some are stuck.
    /// </summary>
    public static Pollers? OfProcess { get; } =
        LinuxPaths.AreOn && Environment.GetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS") == "1"
            ? new Pollers(Environment.ProcessorCount)
            : null;

    /// <inheritdoc cref="Poller.Add"/>
    public PolledSocket Add(Socket socket) => NextPoller().Add(socket);

    private Poller NextPoller()
    {
        lock (_gate)
        {
            if (_watchdog is null)
            {
                var watchdog = new Thread(Watch) { IsBackground = true, Name = "socket watchdog" };
                watchdog.UnsafeStart();
                _watchdog = watchdog;
            }

            _next = (_next + 1) % _pollers.Length;
            if (_pollers[_next] is { } running)
            {
                return running;
            }

            try
            {
                // Kept for the next attempt if the thread cannot be started.
                _unusedEpoll ??= new Epoll();
                var poller = new Poller(_unusedEpoll, WakeWatchdog);
                _unusedEpoll = null;
                return _pollers[_next] = poller;
            }
            catch (Exception failure) when (failure is IOException or OutOfMemoryException or ThreadStartException && _pollers.Any(static other => other is not null))
            {
                // The process is at its limit of files or threads, which is no reason to turn a client away.
                return _pollers.First(static other => other is not null)!;
            }
        }
    }

    private void WakeWatchdog()
    {
        // Pairs with the barrier in Watch: either this thread sees the flag, or the watchdog sees the new events.
        Interlocked.MemoryBarrier();
        if (_isWatchdogAsleep)
        {
            lock (_gate)
            {
                _isWatchdogAsleep = false;
                Monitor.Pulse(_gate);
            }
        }
    }

    /// <summary>Sleeps while all pollers are idle, so that an idle broker spends no CPU on it.</summary>
    private void Watch()
    {
        while (true)
        {
            Thread.Sleep(CheckInterval);
            lock (_gate)
            {
                _isWatchdogAsleep = true;
                Interlocked.MemoryBarrier();
                bool isActive = false;
                foreach (Poller? poller in _pollers)
                {
                    isActive |= poller?.ReplaceIfStuck() == true;
                }

                if (isActive)
                {
                    _isWatchdogAsleep = false;
                }
                else
                {
                    Monitor.Wait(_gate);
                }
            }
        }
    }
}
