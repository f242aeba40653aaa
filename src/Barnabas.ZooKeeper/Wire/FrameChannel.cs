using System.Net.Sockets;
using Barnabas.Network.Frames;
using Barnabas.Network.Tls;
using Barnabas.Network.Transports;
using Barnabas.Threading;

namespace Barnabas.ZooKeeper.Wire;

/// <summary>
/// Frames over a transport, which it owns. Sending never waits and never calls back, so it is allowed under a lock; frames that pile up go out together.
/// Thread-safe, with one receiver.
/// </summary>
internal sealed class FrameChannel(Transport transport, Threads threads) : IDisposable
{
    private static readonly FramePool Pool = new(maxIdleBytes: 4 << 20);

    private readonly FrameReader _reader = new(transport, Pool, stageSize: 4096);
    private readonly Lock _lock = new();
    private JuteWriter? _queued;
    private long _unsent;
    private bool _isClosing;
    private volatile Exception? _sendDefect;

    /// <summary>The bytes that the transport has not accepted yet.</summary>
    public long Unsent => Volatile.Read(ref _unsent);

    /// <summary>Called whenever the transport has accepted some bytes.</summary>
    public Action? Sent { get; set; }

    /// <summary>Called if sending fails, which an owner that is not receiving would not notice.</summary>
    public Action? Lost { get; set; }

    /// <summary>Whether an exception means that the connection is gone, or that the peer speaks another protocol.</summary>
    public static bool IsLoss(Exception failure) => failure is IOException or SocketException or ObjectDisposedException or InvalidDataException or InvalidFrameException
        or OperationCanceledException or System.Security.Authentication.AuthenticationException;

    /// <summary>Connects, and performs the TLS handshake if TLS is configured.</summary>
    public static async Task<FrameChannel> OpenAsync(Dial dial, TlsClient? tls, string host, int port, Threads threads, CancellationToken cancellation)
    {
        Transport plain = await dial(host, port, cancellation).ConfigureAwait(false);
        if (tls is null)
        {
            return new(plain, threads);
        }

        var secured = new TlsTransport(plain);
        try
        {
            using CancellationTokenRegistration drop = cancellation.Register(secured.Dispose);
            await tls.ConnectAsync(secured, host, port).ConfigureAwait(false);
            return new(secured, threads);
        }
        catch
        {
            secured.Dispose();
            throw;
        }
    }

    /// <summary>Returns the length that the next frame claims, without consuming it.</summary>
    public async ValueTask<int> PeekLengthAsync()
    {
        try
        {
            return await _reader.ReadLengthAsync().ConfigureAwait(false) is >= 0 and var length ? length : throw new EndOfStreamException("The peer closed the connection.");
        }
        catch (Exception) when (_sendDefect is { } defect)
        {
            throw new InvalidOperationException($"Sending failed: {defect.Message}", defect);
        }
    }

    /// <summary>Receives the next frame. <paramref name="setting"/> is the key that sets the limit, if there is one.</summary>
    public async ValueTask<JuteReader> ReceiveAsync(int maxBytes, string? setting = null)
    {
        int length = await PeekLengthAsync().ConfigureAwait(false);
        if (length > maxBytes)
        {
            string advice = setting is null ? "check that the peer speaks ZooKeeper's protocol, and that both sides use TLS or neither does" : $"send less, or raise {setting}";
            throw new InvalidDataException($"A frame claims {length} bytes, and the limit is {maxBytes}: {advice}.");
        }

        byte[] pooled = await _reader.ReadBodyAsync(length).ConfigureAwait(false);
        var frame = new JuteReader(pooled[..length]);
        Pool.Return(pooled);
        return frame;
    }

    public void Send(ReadOnlySpan<byte> frame)
    {
        lock (_lock)
        {
            if (_isClosing)
            {
                return;
            }

            (_queued ??= new()).Int(frame.Length).Raw(frame);
            if (_unsent == 0)
            {
                _ = threads.Run(PumpAsync);
            }

            _unsent += FrameReader.LengthSize + frame.Length;
        }
    }

    /// <summary>Closes the connection once everything queued is sent.</summary>
    public void Finish()
    {
        lock (_lock)
        {
            _isClosing = true;
            if (_unsent == 0)
            {
                Dispose();
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isClosing = true;
        }

        threads.Post(transport.Dispose);
    }

    private async Task PumpAsync()
    {
        try
        {
            for (ReadOnlyMemory<byte> bytes = Next(0); !bytes.IsEmpty;)
            {
                await transport.SendAsync(bytes, more: false).ConfigureAwait(false);
                bytes = Next(bytes.Length);
                Sent?.Invoke();
            }
        }
        catch (Exception e)
        {
            // The receiver reports it.
            _sendDefect = IsLoss(e) ? null : e;
            Dispose();
            Lost?.Invoke();
        }
    }

    private ReadOnlyMemory<byte> Next(int sent)
    {
        lock (_lock)
        {
            _unsent -= sent;
            if (_unsent == 0 && _isClosing)
            {
                Dispose();
            }

            (JuteWriter? next, _queued) = (_queued, null);
            return next?.Written ?? default;
        }
    }
}
