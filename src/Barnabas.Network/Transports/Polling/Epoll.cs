using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Barnabas.Network.Transports.Polling;

/// <summary>An epoll(7) instance of Linux, and the events of its last wait. It lives as long as the process. One thread waits at a time.</summary>
internal sealed unsafe partial class Epoll
{
    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int Interrupted = 4;
    private const SocketEvents Interest =
        SocketEvents.Readable | SocketEvents.Urgent | SocketEvents.Writable | SocketEvents.PeerFinished;
    private const uint EdgeTriggered = 1u << 31;
    private const int MaxEvents = 256;

    /// <summary>struct epoll_event has 32 bits of flags and a 64-bit key. Only x86 has no padding between them.</summary>
    private static readonly int KeyOffset = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 4 : 8;
    private static readonly int EventSize = KeyOffset + sizeof(long);

    private readonly byte[] _events = new byte[MaxEvents * EventSize];
    private readonly int _descriptor;

    /// <exception cref="IOException">The process has no file descriptor left.</exception>
    public Epoll()
    {
        _descriptor = Create(CloseOnExec);
        if (_descriptor < 0)
        {
            throw Failure("epoll_create1");
        }
    }

    /// <summary>Reports whenever a socket becomes readable or writable, until it is closed.</summary>
    /// <exception cref="IOException">The system is out of memory, or has reached <c>fs.epoll.max_user_watches</c>.</exception>
    public void Add(SafeSocketHandle socket, long key)
    {
        Span<byte> interest = stackalloc byte[EventSize];
        MemoryMarshal.Write(interest, (uint)Interest | EdgeTriggered);
        MemoryMarshal.Write(interest[KeyOffset..], key);
        fixed (byte* start = interest)
        {
            if (Control(_descriptor, AddOperation, socket, start) != 0)
            {
                throw Failure("epoll_ctl");
            }
        }
    }

    /// <summary>Waits for events, and returns their number. That is 0 if a signal interrupted the wait.</summary>
    public int Wait()
    {
        fixed (byte* start = _events)
        {
            int count = Wait(_descriptor, start, MaxEvents, Timeout.Infinite);
            return count >= 0 || Marshal.GetLastPInvokeError() == Interrupted ? Math.Max(count, 0) : throw Failure("epoll_wait");
        }
    }

    /// <summary>Returns an event of the last wait.</summary>
    public (long Key, SocketEvents Events) EventAt(int index)
    {
        ReadOnlySpan<byte> entry = _events.AsSpan(index * EventSize, EventSize);
        return (MemoryMarshal.Read<long>(entry[KeyOffset..]), MemoryMarshal.Read<SocketEvents>(entry));
    }

    private static IOException Failure(string call) => new($"Cannot poll sockets: {call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int descriptor, int operation, SafeSocketHandle socket, byte* interest);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(int descriptor, byte* events, int maxEvents, int timeoutMs);
}
