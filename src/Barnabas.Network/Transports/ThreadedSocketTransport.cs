using System.Net;
using System.Net.Sockets;

namespace Barnabas.Network.Transports;

/// <summary>
/// A plaintext TCP connection with a dedicated thread that blocks while receiving. The kernel wakes that thread directly, without .NET's polling thread and
/// thread pool in between, whose idle threads spin. This only works as long as the socket is never used asynchronously, so data is sent without waiting if the
/// socket's buffer has room. Once a send has to wait, everything still works, but costs more. Owns the socket. The thread rules of <see cref="Transport"/>
/// apply.
/// </summary>
internal sealed class ThreadedSocketTransport(Socket socket) : Transport
{
    public override EndPoint? LocalEndPoint { get; } = socket.LocalEndPoint;

    public override EndPoint? RemoteEndPoint { get; } = socket.RemoteEndPoint;

    internal override bool BlocksWhileReceiving => true;

    public override ValueTask<int> ReceiveAsync(Memory<byte> destination) => new(socket.Receive(destination.Span));

    public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more)
    {
        if (NativeSocket.IsAvailable)
        {
            int sent = NativeSocket.Send(socket.SafeHandle, bytes.Span, more);
            if (sent > 0)
            {
                CountSent(sent);
                if (sent == bytes.Length)
                {
                    return ValueTask.CompletedTask;
                }

                bytes = bytes[sent..];
            }

            // If the call failed, the send below fails as well, and reports the error.
        }

        return FinishAsync(bytes);
    }

    public override void Dispose()
    {
        try
        {
            // Interrupts the blocking receive on the connection's thread.
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Already disconnected.
        }

        socket.Dispose();
    }

    private async ValueTask FinishAsync(ReadOnlyMemory<byte> bytes) => CountSent(await socket.SendAsync(bytes, SocketFlags.None).ConfigureAwait(false));
}
