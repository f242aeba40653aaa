using System.Net.Sockets;
using System.Runtime.InteropServices;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Network.Transports;

/// <summary>
/// The Linux system calls that <see cref="Socket"/> does not offer: sendfile(2) without blocking, send(2) with MSG_DONTWAIT and MSG_MORE, and a TCP_QUICKACK
/// that does not throw. The sends return the number of bytes sent, or -1.
/// </summary>
internal static unsafe partial class NativeSocket
{
    private const int DontWait = 0x40;
    private const int NoSignal = 0x4000;
    private const int More = 0x8000;
    private const int TcpLevel = 6;
    private const int TcpQuickAck = 12;

    /// <summary>With an even value, the kernel sends the pending acknowledgement, and goes on delaying later ones.</summary>
    private const int QuickAckOnce = 2;

    public static bool IsAvailable { get; } = LinuxPaths.AreOn;

    /// <summary>Whether sendfile exists and takes a 64-bit position. The name sendfile64 is no alternative, because musl does not export it.</summary>
    public static bool HasSendFile { get; } = IsAvailable
        && Environment.Is64BitProcess
        && NativeLibrary.TryLoad("libc", typeof(NativeSocket).Assembly, null, out nint library)
        && NativeLibrary.TryGetExport(library, "sendfile", out _);

    /// <summary>Sends as much as fits into the socket's buffer, without blocking, even if the socket is in blocking mode.</summary>
    public static int Send(SafeSocketHandle socket, ReadOnlySpan<byte> bytes, bool more)
    {
        fixed (byte* start = bytes)
        {
            return (int)Send(socket, start, (nuint)bytes.Length, DontWait | NoSignal | (more ? More : 0));
        }
    }

    /// <summary>The socket must be in non-blocking mode. .NET switches it with the first asynchronous operation.</summary>
    public static int SendFile(SafeSocketHandle socket, SafeFileHandle file, long position, int count) =>
        (int)SendFile(socket, file, ref position, (nuint)count);

    /// <summary>A failure only leaves the acknowledgement to the kernel's timer, and the next receive reports a broken socket.</summary>
    public static void AcknowledgeNow(SafeSocketHandle socket) => _ = SetOption(socket, TcpLevel, TcpQuickAck, QuickAckOnce, sizeof(int));

    [LibraryImport("libc", EntryPoint = "setsockopt")]
    private static partial int SetOption(SafeSocketHandle socket, int level, int name, in int value, uint length);

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(SafeSocketHandle socket, byte* bytes, nuint count, int flags);

    [LibraryImport("libc", EntryPoint = "sendfile")]
    private static partial nint SendFile(SafeSocketHandle socket, SafeFileHandle file, ref long position, nuint count);
}
