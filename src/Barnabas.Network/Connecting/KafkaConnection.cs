using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Barnabas.Network.Frames;
using Barnabas.Network.Tls;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Network.Connecting;

/// <summary>
/// A client connection to a broker. It numbers the requests, sends them in call order without waiting for earlier responses, and hands each response to its
/// caller. The first failure (the peer closes, a response is late or does not match the oldest request) closes the connection: all pending and later requests
/// then fail with an <see cref="IOException"/>, and the caller has to open a new connection. Thread-safe.
/// </summary>
internal sealed class KafkaConnection : IAsyncDisposable
{
    /// <summary>The correlation id follows the frame length, the API key and the API version.</summary>
    private const int CorrelationIdPosition = 8;
    private const int StageBytes = 8 * 1024;

    /// <summary>How long a failed send waits for a TLS alert. No alert comes if only sending has failed.</summary>
    private static readonly TimeSpan AlertTimeout = TimeSpan.FromSeconds(1);

    private readonly Transport _transport;
    private readonly KafkaConnectionOptions _options;
    private readonly TimeProvider _time;
    private readonly FramePool _pool;
    private readonly FrameSender _sender;
    private readonly FrameReader _reader;
    private readonly ITimer _timer;
    private readonly Completion _ended;
    private readonly Lock _gate = new();
    private bool _hasResponded;

    // The lock guards everything below except the two batch lists, which belong to the current sender.
    private readonly Queue<OutboundRequest> _unsent = new();
    private readonly Queue<OutboundRequest> _unanswered = new();
    private readonly List<OutboundRequest> _batch = [];
    private readonly List<MessageWriter> _frames = [];
    private int _nextCorrelationId;
    private long _timerDue = long.MaxValue;
    private long _batchDeadline = long.MaxValue;
    private int _inFlight;
    private bool _sending;
    private IOException? _failure;

    /// <summary>Takes ownership of a connected transport and starts receiving.</summary>
    public KafkaConnection(Transport transport, KafkaConnectionOptions options, TimeProvider time)
    {
        _transport = transport = options.Handshake is null ? transport : new TlsTransport(transport);
        _options = options;
        _pool = options.Pool ?? new();
        _ended = new(options.Threads);
        _time = time;
        _sender = new FrameSender(transport, _pool, copiedRegionBytes: 0);
        _reader = new FrameReader(transport, _pool, StageBytes);
        _timer = time.CreateTimer(static connection => ((KafkaConnection)connection!).FailIfLate(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (options.Handshake is { } handshake)
        {
            Secured = HandshakeAsync(() => handshake((TlsTransport)transport));
        }
        else
        {
            StartReceiving();
        }
    }

    /// <summary>The host name that was resolved to reach the broker, which its certificate must match; null if the transport was connected elsewhere.</summary>
    public string? Host { get; private init; }

    /// <summary>Whether the connection has failed: every further request then fails at once.</summary>
    public bool HasFailed => Volatile.Read(ref _failure) is not null;

    /// <summary>Whether no request is in flight.</summary>
    public bool IsQuiet => Volatile.Read(ref _inFlight) == 0;

    /// <summary>Completes without an error when the connection has closed, for whatever reason.</summary>
    public Task Ended => _ended.Task;

    /// <summary>The TLS handshake, which must complete before anything is sent; null without TLS.</summary>
    internal Task? Secured { get; }

    /// <exception cref="SocketException">Nothing listens at that address, or the host name is unknown.</exception>
    /// <exception cref="TimeoutException">The peer did not respond in time.</exception>
    public static Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, TimeProvider time, CancellationToken cancellationToken = default) =>
        ConnectAsync(host, new DnsEndPoint(host, port), options, time, cancellationToken);

    /// <summary>Connects to one address of a host. <paramref name="host"/> is the name that resolved to the address: see <see cref="Host"/>.</summary>
    /// <exception cref="SocketException">Nothing listens at that address.</exception>
    /// <exception cref="TimeoutException">The peer did not respond in time.</exception>
    public static async Task<KafkaConnection> ConnectAsync(string host, EndPoint endPoint, KafkaConnectionOptions options, TimeProvider time, CancellationToken cancellationToken = default)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (options.SendBufferBytes >= 0)
            {
                socket.SendBufferSize = options.SendBufferBytes;
            }

            if (options.ReceiveBufferBytes >= 0)
            {
                socket.ReceiveBufferSize = options.ReceiveBufferBytes;
            }

            // An asynchronous connect would tie the socket to .NET's polling thread permanently.
            Task connecting = options.HasOwnThread
                ? options.Threads.Run("Kafka connection", () => socket.Connect(endPoint))
                : socket.ConnectAsync(endPoint, cancellationToken).AsTask();
            await connecting.WaitAsync(options.ConnectTimeout, time, cancellationToken).ConfigureAwait(false);

            // Set last, because on Unix a socket with options that .NET does not track cannot try the several addresses of a name.
            KeepAlive.TurnOn(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return new KafkaConnection(options.HasOwnThread ? new ThreadedSocketTransport(socket) : new SocketTransport(socket), options, time) { Host = host };
    }

    /// <summary>
    /// Sends a request: four bytes for the frame length, the request header and the body. This method fills in the length and the correlation id, and takes
    /// ownership of the writer. The caller disposes the response. A cancelled request may still have been sent; its response is then dropped.
    /// </summary>
    public Task<ResponseFrame> SendAsync(MessageWriter request, CancellationToken cancellationToken = default) =>
        SendAsync(request, _options.RequestTimeout, cancellationToken);

    /// <summary>Sends a request that the broker may hold (a long poll), with <paramref name="timeout"/> instead of request.timeout.ms.</summary>
    public Task<ResponseFrame> SendAsync(MessageWriter request, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        SendAsync(request, expectsResponse: true, timeout, cancellationToken)!;

    /// <summary>
    /// Sends a request like <see cref="SendAsync(MessageWriter, CancellationToken)"/>, but hands the response to a receiver, without a task in between.
    /// </summary>
    public void Send(MessageWriter request, IResponseReceiver receiver)
    {
        FrameSender.SetLength(request);
        Enqueue(new OutboundRequest(request, expectsResponse: true, TicksOf(_options.RequestTimeout), _options.Threads, receiver));
    }

    /// <summary>Sends a request that has no response (Produce with acks=0). Completes when the transport has accepted the request.</summary>
    public Task SendWithoutResponseAsync(MessageWriter request, CancellationToken cancellationToken = default) =>
        SendAsync(request, expectsResponse: false, _options.RequestTimeout, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        Fail(new IOException("The connection was closed."));
        await _timer.DisposeAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(false);
    }

    private async Task<ResponseFrame?> SendAsync(MessageWriter frame, bool expectsResponse, TimeSpan timeout, CancellationToken cancellationToken)
    {
        OutboundRequest request;
        try
        {
            FrameSender.SetLength(frame);
            request = new OutboundRequest(frame, expectsResponse, TicksOf(timeout), _options.Threads);
        }
        catch
        {
            frame.Dispose();
            throw;
        }

        Enqueue(request);
        try
        {
            Task<ResponseFrame?> answer = request.Answer!.Value.Task.WaitAsync(cancellationToken);
            await new PoolAvoidance(_options.Threads, answer);
            return await answer.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            request.IsAbandoned = true;
            _ = DropAsync(request);
            throw;
        }
    }

    private static async Task DropAsync(OutboundRequest request)
    {
        Task<ResponseFrame?> answer = request.Answer!.Value.Task;
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (answer.IsCompletedSuccessfully)
        {
            answer.Result?.Dispose();
        }
    }

    private void Enqueue(OutboundRequest request)
    {
        IOException? failure;
        bool mustSend = false;
        lock (_gate)
        {
            failure = _failure;
            if (failure is null)
            {
                _unsent.Enqueue(request);
                mustSend = TryBeginSending();
            }
        }

        if (failure is not null)
        {
            request.Frame.Dispose();
            request.Fail(failure);
        }
        else if (mustSend)
        {
            _ = SendUnsentAsync();
        }
    }

    /// <summary>Returns true if the caller must start sending. Call under the lock.</summary>
    private bool TryBeginSending()
    {
        bool mustSend = !_sending && _unsent.Count > 0 && _inFlight < _options.MaxInFlight;
        _sending |= mustSend;
        return mustSend;
    }

    private async Task SendUnsentAsync()
    {
        try
        {
            while (TakeUnsent())
            {
                await _sender.SendAsync(_frames).ConfigureAwait(false);
                DisposeBatch(null);
            }
        }
        catch (Exception e)
        {
            // In TLS 1.3, a broker refuses a certificate after the handshake. Sending may then fail first, but only the receiver learns why.
            if (Secured is not null && !_hasResponded)
            {
                await Ended.WaitAsync(AlertTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            IOException failure = Volatile.Read(ref _failure) ?? new("The request could not be sent: " + e.Message, e);
            DisposeBatch(failure);
            Fail(failure);
        }
    }

    /// <summary>
    /// Moves as many requests into the batch as may be in flight. Their timeout starts here, so the time spent waiting for earlier responses does not count.
    /// </summary>
    private bool TakeUnsent()
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            _batchDeadline = long.MaxValue;
            while (_inFlight < _options.MaxInFlight && _unsent.TryDequeue(out OutboundRequest? request))
            {
                if (request.IsAbandoned)
                {
                    request.Frame.Dispose();
                    request.Fail(new IOException("The request was cancelled before it was sent."));
                    continue;
                }

                request.CorrelationId = _nextCorrelationId++;
                request.Frame.PatchInt32(CorrelationIdPosition, request.CorrelationId);
                request.Deadline = now + request.Timeout;
                _batchDeadline = Math.Min(_batchDeadline, request.Deadline);
                _inFlight++;
                _batch.Add(request);
                _frames.Add(request.Frame);
                // Queued before it is sent, because the response may arrive before the send returns.
                if (request.ExpectsResponse)
                {
                    _unanswered.Enqueue(request);
                }
            }

            if (_batchDeadline < _timerDue)
            {
                SetTimer(_batchDeadline);
            }

            return _sending = _batch.Count > 0;
        }
    }

    private void DisposeBatch(IOException? failure)
    {
        foreach (OutboundRequest request in _batch)
        {
            request.Frame.Dispose();
            if (!request.ExpectsResponse)
            {
                Finish(request, null, failure);
            }
        }

        _batch.Clear();
        _frames.Clear();
    }

    private async Task HandshakeAsync(Func<Task> handshake)
    {
        try
        {
            await (_transport.BlocksWhileReceiving ? _options.Threads.Run("tls handshake", () => handshake().GetAwaiter().GetResult()) : handshake()).ConfigureAwait(false);
            StartReceiving();
        }
        catch
        {
            _ended.Complete();
            throw;
        }
    }

    private void StartReceiving()
    {
        if (_transport.BlocksWhileReceiving)
        {
            _ = _options.Threads.Run("Kafka connection", () => _ = ReceiveAsync());
        }
        else
        {
            _ = ReceiveAsync();
        }
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                int length = await _reader.ReadLengthAsync().ConfigureAwait(false);
                if (length < 0)
                {
                    // Not thrown, because this is how connections normally end.
                    Fail(new EndOfStreamException("The broker closed the connection."));
                    return;
                }

                if (length < sizeof(int) || length > _options.MaxResponseBytes)
                {
                    throw TlsRecords.IsMistakenFor(length)
                        ? new AuthenticationException("The broker's listener speaks TLS: set security.protocol to SSL or SASL_SSL, or connect to another listener.")
                        : new InvalidFrameException($"response of {length} bytes");
                }

                byte[] buffer = await _reader.ReadBodyAsync(length).ConfigureAwait(false);
                Deliver(new ResponseFrame(_pool, buffer, length));
            }
        }
        catch (Exception e)
        {
            Fail(e as IOException ?? new IOException("The connection failed: " + e.Message, e));
        }
        finally
        {
            _ended.Complete();
        }
    }

    private void Deliver(ResponseFrame response)
    {
        int correlationId = BinaryPrimitives.ReadInt32BigEndian(response.Bytes.Span);
        OutboundRequest? request;
        lock (_gate)
        {
            if (_unanswered.TryPeek(out request) && request.CorrelationId == correlationId)
            {
                _unanswered.Dequeue();
            }
            else
            {
                request = null;
            }
        }

        if (request is null)
        {
            response.Dispose();
            throw new InvalidFrameException($"response with correlation id {correlationId}, which is not that of the oldest request");
        }

        if (!_hasResponded)
        {
            _hasResponded = true;
            _options.OnFirstResponse?.Invoke();
        }

        Finish(request, response, null);
    }

    private void Finish(OutboundRequest request, ResponseFrame? response, IOException? failure)
    {
        bool mustSend;
        lock (_gate)
        {
            _inFlight--;
            mustSend = TryBeginSending();
        }

        if (failure is not null)
        {
            request.Fail(failure);
        }
        else
        {
            request.Complete(response);
        }

        if (mustSend)
        {
            _ = SendUnsentAsync();
        }
    }

    /// <summary>A timer throws if it is set for more than 49 days, so longer timeouts are capped at 48.</summary>
    private long TicksOf(TimeSpan timeout) => (long)(Math.Min(timeout.TotalSeconds, 48 * TimeSpan.SecondsPerDay) * _time.TimestampFrequency);

    private void FailIfLate()
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            long earliest = _batchDeadline;
            foreach (OutboundRequest request in _unanswered)
            {
                earliest = Math.Min(earliest, request.Deadline);
            }

            if (earliest > now)
            {
                SetTimer(earliest);
                return;
            }
        }

        if (!HasFailed)
        {
            // Before the request fails, because its caller may retry on another connection at once.
            _options.OnTimeout?.Invoke();
        }

        Fail(new IOException("A request timed out waiting for its response.", new TimeoutException()));
    }

    private void SetTimer(long due)
    {
        _timerDue = due;
        if (due == long.MaxValue)
        {
            return;
        }

        // The deadline may have passed already, and a timer takes a negative time as "never" or as an error.
        TimeSpan left = _time.GetElapsedTime(_time.GetTimestamp(), due);
        _timer.Change((left > TimeSpan.Zero ? left : TimeSpan.Zero) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
    }

    private void Fail(IOException failure)
    {
        OutboundRequest[] unsent;
        OutboundRequest[] unanswered;
        lock (_gate)
        {
            if (_failure is not null)
            {
                return;
            }

            _failure = failure;
            unsent = [.. _unsent];
            unanswered = [.. _unanswered];
            _unsent.Clear();
            _unanswered.Clear();
        }

        _transport.Dispose();
        foreach (OutboundRequest request in unanswered)
        {
            Finish(request, null, failure);
        }

        foreach (OutboundRequest request in unsent)
        {
            request.Frame.Dispose();
            request.Fail(failure);
        }
    }
}
