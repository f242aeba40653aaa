using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Network.Transports;

/// <summary>
/// The two Linux system calls that <see cref="Socket"/> does not offer: sendfile(2) without blocking, and send(2) with MSG_DONTWAIT and MSG_MORE. Both return
/// the number of bytes sent, or -1.
/// </summary>
internal static unsafe partial class NativeSocket
{
    private const int DontWait = 0x40;
    private const int NoSignal = 0x4000;
    private const int More = 0x8000;

    public static bool IsAvailable { get; } = OperatingSystem.IsLinux();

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

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(SafeSocketHandle socket, byte* bytes, nuint count, int flags);

    [LibraryImport("libc", EntryPoint = "sendfile")]
    private static partial nint SendFile(SafeSocketHandle socket, SafeFileHandle file, ref long position, nuint count);
}
