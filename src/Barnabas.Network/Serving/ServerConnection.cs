using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Barnabas.Memory;
using Barnabas.Network.Frames;
using Barnabas.Network.Tls;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Apis;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

/// <summary>
/// An accepted connection: the loop that receives requests and hands them to the processor, and the queue that sends the responses. It lives until the peer
/// disconnects, breaks the protocol or idles too long, or until the server stops. The receive loop owns the reading side; closing is thread-safe.
/// </summary>
internal sealed class ServerConnection
{
    /// <summary>Frames handled in a row without waiting before the loop yields, so that other connections on the same thread get their turn.</summary>
    private const int FramesBeforeYield = 64;

    /// <summary>The same limit in bytes. A producer of large requests may never let its socket run empty, and 64 of them take a tenth of a second.</summary>
    private const int BytesBeforeYield = 256 * 1024;

    /// <summary>A wake-up is postponed for at most this many requests, so that followers and consumers work while a long burst is being handled.</summary>
    private const int FramesBeforeWakeUps = 16;

    /// <summary>Responses are not held back for a request larger than this, because it takes too long to arrive.</summary>
    private const int MaxRequestToHoldFor = 32 * 1024;

    /// <summary>More produce requests of up to this size may be in progress, because they hold little memory.</summary>
    private const int MaxSmallWrite = 16 * 1024;

    /// <summary>The maximum time that a refused connection stays open.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    /// <summary>How long a connection beyond its address's limit has to show that it comes from a node.</summary>
    private static readonly TimeSpan FirstRequestTimeout = TimeSpan.FromSeconds(2);

    private readonly SocketServer _server;
    private readonly Threads _threads;
    private readonly Transport _transport;
    private readonly FramePool _pool;
    private readonly FrameReader _reader;
    private readonly CancellationTokenSource _closed = new();
    private readonly Completion _ended;
    private readonly WakeUps _wakeUps = new();
    private readonly ILogger _logger;
    private readonly bool _isOverRate;
    private readonly ConnectionMemory _memory;
    private long _framesReceived;
    private int _framesWithoutWait;
    private long _bytesWithoutWait;
    private int _framesSinceWakeUp;
    private int _isClosed;
    private volatile bool _stopping;
    private volatile bool _hasSpoken;

    /// <summary>The memory of the request that the receive loop has not handed over yet.</summary>
    private RequestMemory? _arriving;

    /// <summary>The latest request that later ones may have to wait for.</summary>
    private ApiKey? _lastAwaited;

    /// <summary>The size of the frame that the peer is sending, or 0.</summary>
    private volatile int _awaitedFrame;
    private PeerProgress _peer;

    // Used by the idle sweep only.
    private long _progressSeen = -1;
    private long _progressSeenAt;

    public ServerConnection(SocketServer server, long index, ListenerEndpoint listener, Transport transport, ILogger logger)
    {
        _server = server;
        _threads = server.Options.Threads;
        _ended = new(_threads);
        _transport = transport = listener.SecurityProtocol.HasTls ? new TlsTransport(transport) : transport;
        _logger = logger;
        _pool = server.Pools.For(index);
        _reader = new FrameReader(transport, _pool, server.Options.StageBytes, BeforeWait) { AcknowledgesPartialFrames = true };
        _isOverRate = transport.RemoteEndPoint is IPEndPoint peer && !server.Rates.TryAdmit(peer.Address);
        Index = index;
        Context = new ConnectionContext(index, listener, transport.LocalEndPoint, transport.RemoteEndPoint, _closed.Token);
        _memory = new ConnectionMemory(server.Memory, Context);
        var sender = new FrameSender(transport, _pool, server.Options.CopiedRegionBytes)
        {
            TryReserveBuffers = _memory.TryReserveSendBuffers,
        };
        Responses = new ResponseQueue(sender, server.Options, server.Metrics, Close);
    }

    public long Index { get; }

    public ConnectionContext Context { get; }

    public ResponseQueue Responses { get; }

    /// <summary>Whether the connection was accepted into the <see cref="ConnectionReserve"/>.</summary>
    public bool StartsInReserve { get; init; }

    /// <summary>Whether that happened because of max.connections.per.ip.</summary>
    public bool ExceedsAddressLimit { get; init; }

    public bool IsClosed => Volatile.Read(ref _isClosed) != 0;

    /// <summary>Runs until the connection is closed. Never throws.</summary>
    public async Task RunAsync()
    {
        using ITimer? loginLimit = Context.Listener.SecurityProtocol == SecurityProtocol.Plaintext
            ? null
            : _server.Time.CreateTimer(static connection => ((ServerConnection)connection!).CloseIfUnauthenticated(), this, _server.Options.LoginTimeout, Timeout.InfiniteTimeSpan);
        using ITimer? silenceLimit = ExceedsAddressLimit
            ? _server.Time.CreateTimer(static connection => ((ServerConnection)connection!).CloseIfSilent(), this, FirstRequestTimeout, Timeout.InfiniteTimeSpan)
            : null;
        try
        {
            if (await AdmitAsync().ConfigureAwait(false))
            {
                try
                {
                    await ReceiveAsync().ConfigureAwait(false);
                }
                finally
                {
                    _arriving?.Dispose();
                    _wakeUps.Release();
                }
            }

            // The peer may have closed only its sending side and still wait for responses.
            Responses.Release();
            await Responses.DrainAsync().ConfigureAwait(false);
            Close(_stopping ? CloseCause.Stopped : CloseCause.Peer, "closed", null);
        }
        catch (TlsRefusalException e)
        {
            // Logged first, so that the reason is there when the client tells its user to look for it.
            _logger.ConnectionRefused(Context.Id, Context.Listener.Name, e.Message);
            if (!e.FinalMessage.IsEmpty)
            {
                await _transport.RejectAsync(e.FinalMessage).WaitAsync(Linger, _server.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            Close(CloseCause.TlsRefused, e.Message, null);
        }
        catch (InvalidFrameException e)
        {
            Responses.Release();
            Close(CloseCause.InvalidFrame, e.Message, null);
        }
        catch (MemoryLimitException e)
        {
            Responses.Release();
            Close(CloseCause.Memory, e.Message, null);
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            Close(CloseCause.ConnectionLost, e.Message, null);
        }
        catch (Exception e)
        {
            Close(CloseCause.ConnectionLost, e.Message, e);
        }

        _server.Ended(this);
        _ended.Complete();
    }

    public bool IsStopping => _stopping;

    /// <summary>Starts no further requests, and closes the connection when those in progress are complete.</summary>
    public async Task StopAsync()
    {
        _stopping = true;
        await Responses.DrainAsync().ConfigureAwait(false);
        Close(CloseCause.Stopped, "the server has stopped serving it", null);
        // Another thread may have closed the connection first, and the receive loop may still hold a request.
        await _ended.Task.ConfigureAwait(false);
    }

    /// <summary>Closes the connection at once. Only the first call has an effect, and its cause is logged.</summary>
    public void Close(CloseCause cause, string reason, Exception? exception)
    {
        if (Interlocked.Exchange(ref _isClosed, 1) != 0)
        {
            return;
        }

        // Timers close connections too, and an exception in their callbacks would stop the process.
        Attempt(_transport.Dispose);
        Attempt(Responses.Abort);
        Attempt(() => _server.Closed(this, cause));
        Log(cause, reason, exception);
        _ = CancelRequestsAsync(cause);

        void Attempt(Action step)
        {
            try
            {
                step();
            }
            catch (Exception failure)
            {
                _logger.ConnectionFailed(failure, Context.Id, Context.Listener.Name, cause, failure.Message);
            }
        }
    }

    /// <summary>
    /// Whether, for at least <paramref name="limit"/>, no complete frame was received, nothing was sent and no request was in progress. Called by the idle
    /// sweep only.
    /// </summary>
    public bool IsIdle(TimeProvider time, TimeSpan limit)
    {
        // Bytes that trickle in but never complete a frame do not count as progress.
        long progress = Volatile.Read(ref _framesReceived) + _transport.SendProgress;
        if (progress == _progressSeen && !Responses.IsProcessing)
        {
            return time.GetElapsedTime(_progressSeenAt) >= limit;
        }

        _progressSeen = progress;
        _progressSeenAt = time.GetTimestamp();
        return false;
    }

    /// <summary>The memory that the peer holds without making progress, or 0. Called once at each shortage.</summary>
    public long StalledBytes(bool onlyRemoteRecords)
    {
        long held = onlyRemoteRecords ? Responses.UnreadSourceBytes : _awaitedFrame + Responses.UnreadBytes;
        bool isAwaited = held > (onlyRemoteRecords ? 0 : ConnectionMemory.Allowance);
        long transferred = _reader.BodyBytesReceived + _transport.SendProgress;
        return _peer.HasStalled(isAwaited, transferred, _server.Memory, _server.Time) ? held : 0;
    }

    public void ReturnBuffer(byte[] buffer) => _pool.Return(buffer);

    /// <summary>Returns a request's share to the server's budgets.</summary>
    public void ReturnQueueShare(int length)
    {
        _server.RequestBytes.Return(length);
        _server.Requests.Return(1);
    }

    /// <summary>Applies the quota of the peer's address, and performs the TLS handshake. Returns whether requests may follow.</summary>
    private async ValueTask<bool> AdmitAsync()
    {
        if (_isOverRate)
        {
            // A peer that is disconnected immediately would reconnect immediately.
            await _threads.Delay(Linger, _server.Time, _closed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Close(CloseCause.ConnectionRate, "its address connects more often than its quota connection_creation_rate allows", null);
            return false;
        }

        if (_transport is TlsTransport tls)
        {
            Context.Principal = await _server.Options.Tls!(Context.Listener.Name).AcceptAsync(tls, _server.HandshakeThreads).ConfigureAwait(false);
        }

        return true;
    }

    private async Task ReceiveAsync()
    {
        while (true)
        {
            int length = await _reader.ReadLengthAsync().ConfigureAwait(false);
            if (length < 0)
            {
                Context.OnPeerFinished();
                return;
            }

            CheckLength(length);
            if (StartsInReserve && !_hasSpoken)
            {
                _hasSpoken = true;
                if (!await _server.Reserve.AdmitAsync(this, _reader.StagedBody).ConfigureAwait(false))
                {
                    CloseForAddress();
                    return;
                }
            }

            while (Context.Pause is { IsCompleted: false } pause)
            {
                BeforeWait();
                await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (length > MaxRequestToHoldFor)
            {
                Release();
            }

            bool isSmallWrite = length <= MaxSmallWrite && KeyOf(_reader.StagedBody) == ApiKey.Produce;
            if (Responses.WaitForRoom(isSmallWrite) is { } room)
            {
                Release();
                await room.ConfigureAwait(false);
            }

            if (_server.RequestBytes.Take(length) is { } bytes)
            {
                await WaitForBudgetAsync(bytes).ConfigureAwait(false);
            }

            byte[] buffer;
            try
            {
                await ReserveAsync(length).ConfigureAwait(false);
                _awaitedFrame = length;
                buffer = await _reader.ReadBodyAsync(length).ConfigureAwait(false);
                _awaitedFrame = 0;
            }
            catch
            {
                _server.RequestBytes.Return(length);
                throw;
            }

            // Before the request counts towards queued.max.requests: the earlier ones may be waiting for a follower's fetch.
            ApiKey? key = KeyOf(buffer.AsSpan(0, length));
            if (WaitForTurn(key) is { } turn)
            {
                BeforeWait();
                await turn.ConfigureAwait(false);
            }

            if (_server.Requests.Take(1) is { } request)
            {
                await WaitForBudgetAsync(request).ConfigureAwait(false);
            }

            if (_stopping || IsClosed)
            {
                ReturnBuffer(buffer);
                ReturnQueueShare(length);
                return;
            }

            _arriving!.Key = key;
            var received = new InboundRequest(this, buffer, length, _arriving);
            _arriving = null;

            // The variable outlives the waits below, by when the frame's room may have gone to another request.
            buffer = [];
            Process(received);
            if (received.Ahead is { } ahead)
            {
                BeforeWait();
                await _threads.Share(ahead).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                // This may be the thread that did the work, and it must not be kept busy by this connection.
                await _threads.Yield().ConfigureAwait(false);
            }

            _bytesWithoutWait += length;
            if (++_framesWithoutWait >= FramesBeforeYield || _bytesWithoutWait >= BytesBeforeYield)
            {
                BeforeWait();
                await _threads.Yield().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns null if the request may begin, otherwise a task that completes when it may.</summary>
    private Task? WaitForTurn(ApiKey? key)
    {
        if ((key == ApiKey.Produce && _lastAwaited == ApiKey.Produce) || !_server.Options.OrdersRequests)
        {
            return null;
        }

        bool mustWait = RequestOrder.MustWait(_lastAwaited, key);
        if (RequestOrder.IsAwaited(key))
        {
            _lastAwaited = key;
        }

        return mustWait ? Responses.WaitForAwaited() : null;
    }

    private Task ReserveAsync(int length)
    {
        _arriving = new RequestMemory(_memory) { Key = KeyOf(_reader.StagedBody) };
        Task admitted = _arriving.AdmitAsync(length, Context.Closed);
        if (!admitted.IsCompleted)
        {
            BeforeWait();
        }

        return admitted;
    }

    /// <summary>Cancels asynchronously, because the processor's callbacks could do anything on this thread.</summary>
    private async Task CancelRequestsAsync(CloseCause cause)
    {
        try
        {
            await _threads.CancelAsync(_closed).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _logger.ConnectionFailed(failure, Context.Id, Context.Listener.Name, cause, failure.Message);
        }
    }

    private void CheckLength(int length)
    {
        if (_framesReceived == 0 && TlsRecords.IsMistakenFor(length) && _transport is not TlsTransport)
        {
            throw new TlsRefusalException("The client speaks TLS, and this listener does not: correct the client's security.protocol or its port.", TlsRecords.NoTlsHere);
        }

        if (length > _server.Options.SocketRequestMaxBytes)
        {
            throw new InvalidFrameException($"frame of {length} bytes exceeds socket.request.max.bytes ({_server.Options.SocketRequestMaxBytes})");
        }

        if (length > _server.Options.SaslServerMaxReceiveSize && Context.AwaitsLogin)
        {
            throw new InvalidFrameException($"frame of {length} bytes before the login exceeds sasl.server.max.receive.size ({_server.Options.SaslServerMaxReceiveSize})");
        }
    }

    private void CloseIfUnauthenticated()
    {
        if (Context.AwaitsLogin || _transport is TlsTransport { IsHandshaking: true })
        {
            Close(CloseCause.LoginTimeout, $"not authenticated after {_server.Options.LoginTimeout.TotalSeconds} s", null);
        }
    }

    private void CloseIfSilent()
    {
        if (!_hasSpoken)
        {
            CloseForAddress();
        }
    }

    private void CloseForAddress() =>
        Close(CloseCause.ConnectionLimit, "its address already has as many connections as max.connections.per.ip allows", null);

    private void Process(InboundRequest request)
    {
        Volatile.Write(ref _framesReceived, _framesReceived + 1);
        _server.Metrics.Received(request.Frame.Length);
        Responses.Enqueue(request);
        try
        {
            using var gathering = _wakeUps.Gather();
            _server.Processor.Process(request);
        }
        catch (Exception e)
        {
            Close(CloseCause.ProcessorFailed, e.Message, e);
            request.Release();
            request.Memory.Dispose();
        }

        _framesSinceWakeUp = _wakeUps.IsEmpty ? 0 : _framesSinceWakeUp + 1;
        if (_framesSinceWakeUp >= FramesBeforeWakeUps)
        {
            _framesSinceWakeUp = 0;
            _wakeUps.Release();
        }
    }

    private Task WaitForBudgetAsync(Task granted)
    {
        Release();
        _server.BudgetExhausted();
        return granted;
    }

    private void BeforeWait()
    {
        (_framesWithoutWait, _bytesWithoutWait) = (0, 0);
        Release();
    }

    /// <summary>Ends a burst of requests: wakes whoever waits for their effects, and sends the responses that were held back.</summary>
    private void Release()
    {
        using var handOvers = HandOvers.Postpone();
        _framesSinceWakeUp = 0;
        _wakeUps.Release();
        Responses.Release();
    }

    private void Log(CloseCause cause, string reason, Exception? exception)
    {
        switch (cause)
        {
            case CloseCause.InvalidFrame:
                _logger.FrameRefused(Context.Id, Context.Listener.Name, reason);
                break;
            case CloseCause.Processor or CloseCause.ConnectionRate or CloseCause.Memory or CloseCause.ConnectionLimit:
                _logger.ConnectionRefused(Context.Id, Context.Listener.Name, reason);
                break;
            case CloseCause.SendFailed when IsCausedByPeer(exception):
            case CloseCause.Peer or CloseCause.Idle or CloseCause.LoginTimeout or CloseCause.TlsRefused or CloseCause.SentAway or CloseCause.Stopped:
            case CloseCause.ConnectionLost when exception is null:
                _logger.ConnectionClosed(Context.Id, Context.Listener.Name, cause, reason);
                break;
            default:
                _logger.ConnectionFailed(exception, Context.Id, Context.Listener.Name, cause, reason);
                break;
        }
    }

    private static ApiKey? KeyOf(ReadOnlySpan<byte> frame) =>
        BinaryPrimitives.TryReadInt16BigEndian(frame, out short key) ? (ApiKey)key : null;

    private static bool IsCausedByPeer(Exception? exception) =>
        exception is SocketException or ObjectDisposedException or IOException { InnerException: SocketException };
}
