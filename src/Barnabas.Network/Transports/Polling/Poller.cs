using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Barnabas.Network.Transports.Polling;

#pragma warning disable RS0030 // These threads serve real sockets, which no simulation has.

/// <summary>
/// Polls a share of the sockets, and runs what waits for them on the polling thread. If that thread gets stuck in the work for one socket, a new thread takes
/// over all other events, and the old one exits when its work returns. Thread-safe.
/// </summary>
internal sealed class Poller
{
    /// <summary>The limit of stuck threads that are left behind. Each holds a connection, so the limit matters only if nothing keeps new ones from getting stuck.</summary>
    private const int MaxReplacedThreads = 64;

    private readonly Epoll _epoll;
    private readonly ConcurrentDictionary<long, PolledSocket> _sockets = [];
    private readonly Action _onWoken;
    private long _lastKey;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private Thread _thread;
    private int _eventCount;
    private int _nextEvent;
    private bool _isWorking;
    private long _eventsTaken;
    private long _eventsTakenAtCheck;
    private int _replacedThreads;

    /// <param name="epoll">Belongs to this poller from now on.</param>
    /// <param name="onWoken">Called on the polling thread before it begins the work for new events.</param>
    public Poller(Epoll epoll, Action onWoken)
    {
        _epoll = epoll;
        _onWoken = onWoken;
        lock (_gate)
        {
            _thread = StartThread();
        }
    }

    /// <summary>Takes a socket that has never been used asynchronously.</summary>
    /// <exception cref="IOException">The system cannot poll another socket.</exception>
    public PolledSocket Add(Socket socket)
    {
        long key = Interlocked.Increment(ref _lastKey);
        socket.Blocking = false;

        // Listed first, because the event that the peer has finished comes only once.
        var polled = new PolledSocket(socket, () => _sockets.TryRemove(key, out _));
        _sockets[key] = polled;
        try
        {
            _epoll.Add(socket.SafeHandle, key);
            return polled;
        }
        catch
        {
            _sockets.TryRemove(key, out _);
            throw;
        }
    }

    /// <summary>Replaces the thread if it is still in the same work as at the last call. Returns false if it has been idle since then.</summary>
    public bool ReplaceIfStuck()
    {
        lock (_gate)
        {
            bool hasMoved = _eventsTaken != _eventsTakenAtCheck;
            _eventsTakenAtCheck = _eventsTaken;
            if (_isWorking && !hasMoved && _replacedThreads < MaxReplacedThreads)
            {
                Replace();
            }

            return hasMoved || _isWorking || _nextEvent < _eventCount;
        }
    }

    private void Replace()
    {
        try
        {
            _thread = StartThread();
        }
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            // The process is at its thread limit. The next check tries again.
            return;
        }

        _isWorking = false;
        _replacedThreads++;
    }

    private Thread StartThread()
    {
        var thread = new Thread(Run) { IsBackground = true, Name = "sockets" };
        thread.UnsafeStart();
        return thread;
    }

    private void Run()
    {
        while (TryTake(out var ready))
        {
            if (ready is not var (key, events))
            {
                WaitForEvents();
            }
            else if (_sockets.TryGetValue(key, out PolledSocket? socket))
            {
                socket.OnReady(events);
            }
        }
    }

    /// <summary>Takes the next event, or null if there is none. Returns false if this thread has been replaced.</summary>
    private bool TryTake(out (long Key, SocketEvents Events)? ready)
    {
        ready = null;
        lock (_gate)
        {
            if (_thread != Thread.CurrentThread)
            {
                _replacedThreads--;
                return false;
            }

            _isWorking = _nextEvent < _eventCount;
            if (_isWorking)
            {
                ready = _epoll.EventAt(_nextEvent++);
                _eventsTaken++;
            }

            return true;
        }
    }

    /// <summary>A thread is replaced only while it works, so no other one uses the events meanwhile.</summary>
    private void WaitForEvents()
    {
        int count = _epoll.Wait();
        lock (_gate)
        {
            _eventCount = count;
            _nextEvent = 0;
        }

        _onWoken();
    }
}
