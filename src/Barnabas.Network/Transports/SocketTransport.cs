using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Transports.Polling;
using Barnabas.Protocol.Records;

namespace Barnabas.Network.Transports;

/// <summary>
/// A plaintext TCP connection. On Linux, file ranges are sent with sendfile(2) until the socket's buffer is full. Then one chunk goes out with an ordinary
/// awaited send, whose completion signals that there is room again. Owns the socket. The thread rules of <see cref="Transport"/> apply.
/// </summary>
internal sealed class SocketTransport : Transport
{
    /// <summary>
    /// Bytes sent by copying when the socket's buffer is full. Kept small, because that send only serves to wait until sendfile can continue.
    /// </summary>
    private const int ChunkAfterFull = 4 * 1024;

    /// <summary>The runtime reports only the end of a send, so a longer one would hide the progress of a slow peer.</summary>
    private const int MaxUnpolledSend = 256 * 1024;

    private readonly Socket _socket;
    private readonly PolledSocket? _polled;

    public SocketTransport(Socket socket)
        : this(socket, reportsIPv4Loopback: false)
    {
    }

    /// <param name="socket">A connected socket.</param>
    /// <param name="reportsIPv4Loopback">Whether ::1 is reported as 127.0.0.1.</param>
    /// <param name="pollers">Poll the socket instead of the runtime, or null.</param>
    internal SocketTransport(Socket socket, bool reportsIPv4Loopback, Pollers? pollers = null)
    {
        _socket = socket;
        LocalEndPoint = Canonical(socket.LocalEndPoint, reportsIPv4Loopback);
        RemoteEndPoint = Canonical(socket.RemoteEndPoint, reportsIPv4Loopback);
        _polled = pollers?.Add(socket);
    }

    public override EndPoint? LocalEndPoint { get; }

    public override EndPoint? RemoteEndPoint { get; }

    /// <summary>If false, file ranges are copied.</summary>
    internal bool UsesSendFile { get; init; } = NativeSocket.HasSendFile;

    internal override long SendProgress => BytesSent + (_polled?.PartlySent ?? 0);

    internal override int SendBufferBytes => UsesSendFile ? ChunkAfterFull : base.SendBufferBytes;

    internal override int SmallSendBufferBytes => UsesSendFile ? ChunkAfterFull : base.SmallSendBufferBytes;

    public override ValueTask<int> ReceiveAsync(Memory<byte> destination) =>
        _polled?.ReceiveAsync(destination) ?? _socket.ReceiveAsync(destination, SocketFlags.None);

    internal override void AcknowledgeNow()
    {
        try
        {
            if (NativeSocket.IsAvailable)
            {
                NativeSocket.AcknowledgeNow(_socket.SafeHandle);
            }
        }
        catch (ObjectDisposedException)
        {
            // The pending receive reports the close. Until it ends, the caller must not give up the buffer that it writes to.
        }
    }

    public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more)
    {
        if (more && NativeSocket.IsAvailable)
        {
            int sent = NativeSocket.Send(_socket.SafeHandle, bytes.Span, more: true);
            if (sent > 0)
            {
                CountSent(sent);
                if (sent == bytes.Length)
                {
                    return ValueTask.CompletedTask;
                }

                bytes = bytes[sent..];
            }

            // If the call failed, the ordinary send below fails as well, and reports the error properly.
        }

        if (_polled is null && bytes.Length > MaxUnpolledSend)
        {
            return SendInPiecesAsync(bytes);
        }

        ValueTask<int> send = _polled?.SendAsync(bytes) ?? _socket.SendAsync(bytes, SocketFlags.None);
        if (!send.IsCompletedSuccessfully)
        {
            return FinishAsync(send);
        }

        CountSent(send.Result);
        return ValueTask.CompletedTask;
    }

    public override ValueTask SendAsync(FileRegionSource region)
    {
        if (!UsesSendFile || region.Handle is null)
        {
            return base.SendAsync(region);
        }

        int offset = 0;
        ValueTask<int> preparing = region.PrepareAsync(0);
        if (!preparing.IsCompletedSuccessfully)
        {
            return SendFileAsync(region, offset, 0, preparing);
        }

        int ready = preparing.Result;
        return TrySendFile(region, ref offset, ready) && ready == region.Length ? ValueTask.CompletedTask : SendFileAsync(region, offset, ready, default);
    }

    public override void Dispose()
    {
        try
        {
            // Closing a socket with a receive pending resets the connection, which can lose the last bytes sent. Shutting down the sending side first prevents
            // that.
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Already disconnected.
        }

        _socket.Dispose();
        _polled?.OnClosed();
    }

    /// <summary>Turns the IPv4-mapped address that a dual-stack listener reports into plain IPv4, the form that quotas and access rules use.</summary>
    private static EndPoint? Canonical(EndPoint? end, bool reportsIPv4Loopback) => end switch
    {
        IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped => new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port),
        IPEndPoint local when reportsIPv4Loopback && local.Address.Equals(IPAddress.IPv6Loopback) => new IPEndPoint(IPAddress.Loopback, local.Port),
        _ => end,
    };

    private async ValueTask SendInPiecesAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int sent = await _socket.SendAsync(bytes[..Math.Min(bytes.Length, MaxUnpolledSend)], SocketFlags.None).ConfigureAwait(false);
            CountSent(sent);
            bytes = bytes[sent..];
        }
    }

    private async ValueTask FinishAsync(ValueTask<int> send) => CountSent(await send.ConfigureAwait(false));

    /// <summary>
    /// Sends the rest of a file range whose bytes below <paramref name="ready"/> are in memory. If the peer reads slowly, the system may evict them again; that
    /// is rare, and costs this thread one wait for the disk.
    /// </summary>
    private async ValueTask SendFileAsync(FileRegionSource region, int offset, int ready, ValueTask<int> preparing)
    {
        if (ready == 0)
        {
            ready = await preparing.ConfigureAwait(false);
            TrySendFile(region, ref offset, ready);
        }

        while (true)
        {
            while (offset < ready)
            {
                int chunk = Math.Min(ChunkAfterFull, ready - offset);
                await CopyAsync(region, offset, chunk).ConfigureAwait(false);
                offset += chunk;
                TrySendFile(region, ref offset, ready);
            }

            if (offset == region.Length)
            {
                return;
            }

            ready += await region.PrepareAsync(offset).ConfigureAwait(false);
            TrySendFile(region, ref offset, ready);
        }
    }

    /// <summary>
    /// Returns true if the range is sent up to <paramref name="end"/>, and false if the socket's buffer is full or the call failed. A failure occurs again when
    /// the next chunk is read and sent, and is reported there.
    /// </summary>
    private bool TrySendFile(FileRegionSource region, ref int offset, int end)
    {
        while (offset < end)
        {
            int sent = NativeSocket.SendFile(_socket.SafeHandle, region.Handle!, region.Position + offset, end - offset);
            if (sent < 0)
            {
                return false;
            }

            if (sent == 0)
            {
                throw FileTooShort(region, offset);
            }

            offset += sent;
            CountSent(sent);
        }

        return true;
    }
}
