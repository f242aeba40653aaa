using System.Security.Authentication;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Brokers;

/// <summary>
/// Manages the connection to one broker: connects on the first request, logs in, and reconnects after a backoff if the connection is lost. Holds one connection
/// at a time, and sends requests in the order of the calls. Thread-safe.
/// </summary>
internal sealed class BrokerLink : IAsyncDisposable
{
    /// <summary>A caller that still wants a broker tries again within this time.</summary>
    private const long WantedMs = 10_000;

    /// <summary>Longer than the right node takes to learn of an election, and shorter than a broker's session.</summary>
    private const long MaxRefusedMs = 3000;

    private readonly BrokerLinkOptions _options;
    private readonly Backoff _backoff;
    private readonly Backoff _connectTimes;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();

    /// <summary>Held by the caller that sends next, until its request is in the connection's queue: keeps requests in order.</summary>
    private readonly Turn _turn;

    // Guarded by _gate.
    private Task<BrokerSession>? _connecting;
    private KafkaConnection? _connection;
    private int _failures;
    private long _notBeforeMs = long.MinValue;
    private long _throttledUntilMs = long.MinValue;
    private long _lastUsedMs;
    private long? _refusedSinceMs;
    private bool _closed;

    /// <summary>Completes when all connections so far have ended.</summary>
    private Task _ending = Task.CompletedTask;

    /// <summary>Whether a request waits for the connection, as opposed to <see cref="BeginConnecting"/>.</summary>
    private bool _isRequested;

    private int _inFlight;
    private int _held;

    /// <summary>Why the last connection attempt was refused; null if it was not.</summary>
    private AuthenticationException? _refusal;

    // A listener that disconnects on a client's first request and has never responded may require a login.
    private volatile bool _hasHungUp;
    private long _responses;

    /// <summary>Links may share <paramref name="options"/>, but not <paramref name="random"/>, which provides the jitter.</summary>
    public BrokerLink(BrokerNode node, BrokerLinkOptions options, Random random)
    {
        Node = node;
        _options = options;
        _turn = new(options.Connection.Threads);
        _backoff = new(options.ReconnectBackoffMs, options.ReconnectBackoffMaxMs, random);
        _connectTimes = new((int)options.Connection.ConnectTimeout.TotalMilliseconds, options.ConnectTimeoutMaxMs, random);
    }

    /// <summary>The owner may set it when it learns which broker is at the link's address.</summary>
    public BrokerNode Node { get; set; }

    /// <summary>The number of requests in flight.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Whether a request is in flight that the broker may hold (Fetch, JoinGroup, SyncGroup), which delays the responses to all later requests.</summary>
    public bool IsHeld => Volatile.Read(ref _held) > 0;

    /// <summary>How many calls of <see cref="AskAsync"/> have had a response.</summary>
    public long Responses => Interlocked.Read(ref _responses);

    public LinkState State
    {
        get
        {
            lock (_gate)
            {
                BackOffIfFailed();
                return _closed ? LinkState.Paused
                    : _connection is not null ? LinkState.Connected
                    : _connecting is not null ? LinkState.Connecting
                    : _notBeforeMs > Now ? LinkState.Paused
                    : LinkState.Idle;
            }
        }
    }

    /// <summary>Whether the broker is wanted, and attempts to connect keep failing. One failure says nothing, because brokers close idle connections.</summary>
    public bool IsUnreachable
    {
        get
        {
            lock (_gate)
            {
                return _failures > 1 && (_connecting is not null || Now - _lastUsedMs < WantedMs);
            }
        }
    }

    private long Now => _options.Time.MonotonicMs;

    /// <summary>Whether the link is connected, and its broker supports an API.</summary>
    public bool Offers(ApiKey key)
    {
        lock (_gate)
        {
            return !_closed && _connection is { HasFailed: false }
                && _connecting is { IsCompletedSuccessfully: true } session && session.Result.Versions.Find(key) is not null;
        }
    }

    /// <summary>Returns the API versions that the broker supports; connects first if necessary.</summary>
    public async ValueTask<SupportedVersions> VersionsAsync(CancellationToken cancellation) => (await ConnectedAsync(cancellation).ConfigureAwait(false)).Versions;

    /// <summary>Starts to connect, unless the link is connected or in its backoff. A failure is not reported, unless a request has come meanwhile.</summary>
    public void BeginConnecting()
    {
        lock (_gate)
        {
            if (State == LinkState.Idle)
            {
                _lastUsedMs = Now;
                _isRequested = false;
                _connecting = ConnectInOwnContextAsync();
                _ = ObserveAsync(_options.Connection.Threads.Share((Task)_connecting));
            }
        }
    }

    /// <summary>
    /// Sends a request in the highest version that the broker and this client share, and returns the response, which the caller must dispose.
    /// </summary>
    /// <param name="key">The API of the request.</param>
    /// <param name="request">Builds the request for a version.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <param name="highestVersion">The highest version that the caller can handle.</param>
    /// <param name="timeout">Replaces <see cref="KafkaConnectionOptions.RequestTimeout"/>, for a request whose response the broker may hold back.</param>
    /// <param name="isDirect">Whether the caller continues on the thread that receives the response: see <see cref="DirectAnswer"/>.</param>
    /// <exception cref="BrokerLinkException">
    /// <see cref="ErrorCode.NetworkException"/>: connecting failed, or the connection was lost; <see cref="ErrorCode.UnsupportedVersion"/>. The owner may have
    /// chosen another type: see <see cref="BrokerLinkOptions.Failure"/>.
    /// </exception>
    public async Task<BrokerAnswer<TResponse>> AskAsync<TResponse>(
        ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation, short highestVersion = short.MaxValue, TimeSpan? timeout = null, bool isDirect = false)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        int held = timeout is not null || key == ApiKey.Fetch ? 1 : 0;
        Interlocked.Add(ref _held, held);
        try
        {
            return await ExchangeAsync(key, request, highestVersion, timeout ?? _options.Connection.RequestTimeout, isDirect, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _held, -held);
        }
    }

    /// <summary>
    /// Sends a request immediately, and passes its response to a receiver. Returns false if the broker is not connected. Ignores throttling, which is up to the
    /// caller. The request is encoded before this method returns; <paramref name="sizeHint"/> is its approximate size in bytes.
    /// </summary>
    /// <exception cref="BrokerLinkException"><see cref="ErrorCode.UnsupportedVersion"/></exception>
    public bool TrySend(ApiKey key, IVersionedRequest request, int sizeHint, IResponseReceiver receiver)
    {
        BrokerSession session;
        lock (_gate)
        {
            BackOffIfFailed();
            CloseIfIdle();
            if (_closed || _connecting is not { IsCompletedSuccessfully: true } connecting)
            {
                return false;
            }

            _lastUsedMs = Now;
            session = connecting.Result;
        }

        short version = Choose(session, key, request.HighestVersion);
        session.Send(Encode(request.In(version), version, sizeHint), receiver);
        return true;
    }

    /// <summary>Sends a request that has no response (Produce with acks=0).</summary>
    public async Task TellAsync(ApiKey key, Func<short, IRequest> request, CancellationToken cancellation)
    {
        Task sending;
        await _turn.TakeAsync(cancellation).ConfigureAwait(false);
        try
        {
            BrokerSession session = await ReadyAsync(cancellation).ConfigureAwait(false);
            short version = Choose(session, key);
            sending = session.SendWithoutResponseAsync(Encode(request(version), version), cancellation);
        }
        finally
        {
            _turn.Pass();
        }

        try
        {
            await sending.ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw Lost(e);
        }
    }

    /// <summary>Closes the connection if nothing has been sent on it for this long. The next request opens another one without a backoff.</summary>
    public void CloseIfIdleFor(long ms)
    {
        lock (_gate)
        {
            if (_connection is { IsQuiet: true } && Now - _lastUsedMs >= ms)
            {
                Reconnect();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task<BrokerSession>? connecting;
        lock (_gate)
        {
            if (_closed)
            {
                return;
            }

            _closed = true;
            connecting = _connecting;
        }

        await _options.Connection.Threads.CancelAsync(_closing).ConfigureAwait(false);
        if (connecting is not null)
        {
            await _options.Connection.Threads.Share((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (connecting.IsCompletedSuccessfully)
            {
                await connecting.Result.Connection.DisposeAsync().ConfigureAwait(false);
            }
        }

        await Volatile.Read(ref _ending).ConfigureAwait(false);
    }

    private async Task<BrokerAnswer<TResponse>> ExchangeAsync<TResponse>(
        ApiKey key, Func<short, IRequest<TResponse>> request, short highestVersion, TimeSpan timeout, bool isDirect, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        Task<ResponseFrame> sending;
        short version;
        await _turn.TakeAsync(cancellation).ConfigureAwait(false);
        try
        {
            BrokerSession session = await ReadyAsync(cancellation).ConfigureAwait(false);
            version = Choose(session, key, highestVersion);
            MessageWriter frame = Encode(request(version), version);
            if (isDirect)
            {
                var direct = new DirectAnswer(_options.Connection.Threads);
                session.Send(frame, direct);
                sending = direct.WaitAsync(cancellation);
            }
            else
            {
                sending = session.SendAsync(frame, timeout, cancellation);
            }
        }
        finally
        {
            _turn.Pass();
        }

        var answer = await AnswerAsync<TResponse>(sending, key, version).ConfigureAwait(false);
        if (_options.IsMisdirected?.Invoke(answer.Response) is { } isRefusal)
        {
            ReconnectIfRefusalsLast(isRefusal);
        }

        if (answer.Response is IThrottledResponse { ThrottleTimeMs: > 0 } throttled)
        {
            lock (_gate)
            {
                _throttledUntilMs = Math.Max(_throttledUntilMs, Now + throttled.ThrottleTimeMs);
            }
        }

        return answer;
    }

    /// <summary>Waits until the broker is connected and its throttle time is over.</summary>
    private async ValueTask<BrokerSession> ReadyAsync(CancellationToken cancellation)
    {
        while (true)
        {
            BrokerSession session = await ConnectedAsync(cancellation).ConfigureAwait(false);
            long backoff;
            lock (_gate)
            {
                long now = Now;
                backoff = _throttledUntilMs > now ? _throttledUntilMs - now : 0;
            }

            if (backoff <= 0)
            {
                return session;
            }

            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closing.Token);
            try
            {
                await _options.Connection.Threads.Delay(TimeSpan.FromMilliseconds(backoff), _options.Time, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw Closed();
            }
        }
    }

    private Task<BrokerSession> ConnectedAsync(CancellationToken cancellation)
    {
        Task<BrokerSession> connecting;
        lock (_gate)
        {
            if (_closed)
            {
                throw Closed();
            }

            BackOffIfFailed();
            CloseIfIdle();
            long now = Now;
            _lastUsedMs = now;
            _isRequested = true;
            if (_connecting is null)
            {
                if (_notBeforeMs > now)
                {
                    throw Failure(_refusal?.Message ?? $"The connection to {Node} failed a moment ago; the next attempt is in {_notBeforeMs - now} ms.", _refusal);
                }

                _connecting = ConnectInOwnContextAsync();
            }

            connecting = _connecting;
        }

        return connecting.IsCompletedSuccessfully ? connecting : connecting.WaitAsync(cancellation);
    }

    private static async Task ObserveAsync(Task connecting) => await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>The connection, its timer and its receiving loop outlive the caller, so they must not get its log scopes.</summary>
    private Task<BrokerSession> ConnectInOwnContextAsync()
    {
        using (ExecutionContext.SuppressFlow())
        {
            return ConnectAsync();
        }
    }

    private async Task<BrokerSession> ConnectAsync()
    {
        // The caller holds _gate, and none of the code below may run under it.
        await _options.Connection.Threads.Yield().ConfigureAwait(false);
        try
        {
            // The timeout grows with each attempt, in case the network is only slow (KIP-601).
            TimeSpan connectTime = TimeSpan.FromMilliseconds(_connectTimes.After(Volatile.Read(ref _failures) + 1));
            // Probe only once per disconnect, because a broker may disconnect on the probe too.
            bool suspectsSasl = Interlocked.Exchange(ref _hasHungUp, false) && Responses == 0;
            var session = await BrokerSession.OpenAsync(Node, _options, connectTime, suspectsSasl, _closing.Token).ConfigureAwait(false);
            lock (_gate)
            {
                _connection = session.Connection;
                _failures = 0;
                _refusal = null;
                _refusedSinceMs = null;
            }

            _options.Connected?.Invoke();
            AwaitAtDisposal(ForgetWhenEndedAsync(session.Connection));
            return session;
        }
        catch (Exception e)
        {
            AuthenticationException? refusal = AuthenticationFailure.In(e);
            if (refusal is null && TryForgetUnrequestedAttempt())
            {
                BrokerLinkLog.CannotConnect(_options.Logger, LogLevel.Debug, Node, e.Message);
                throw Failure($"No connection to {Node}: {e.Message}", e);
            }

            bool isNews = Interlocked.Exchange(ref _refusal, refusal)?.Message != refusal?.Message;
            BackOff();
            if (_closing.IsCancellationRequested)
            {
                throw Closed();
            }

            if (refusal is null && _options.ExplainFailure?.Invoke(e.Message) is { } explanation)
            {
                BrokerLinkLog.CannotConnect(_options.Logger, LogLevel.Debug, Node, e.Message);
                throw Failure(explanation, e);
            }

            BrokerLinkLog.CannotConnect(_options.Logger, refusal is null ? _options.FailureLevel : isNews ? _options.RefusalLevel : LogLevel.Debug, Node, (refusal ?? e).Message);
            throw Failure(refusal?.Message ?? $"No connection to {Node}: {e.Message}", e);
        }
    }

    /// <summary>No backoff follows, so the first request makes its own attempt, and gets the reason for its failure.</summary>
    private bool TryForgetUnrequestedAttempt()
    {
        lock (_gate)
        {
            if (!_isRequested)
            {
                _connecting = null;
            }

            return !_isRequested;
        }
    }

    /// <summary>Drops a connection that has failed: it may take a while to close, and must not be used in the meantime. Called under the lock.</summary>
    private void BackOffIfFailed()
    {
        if (_connection is { HasFailed: true })
        {
            BackOff();
        }
    }

    /// <summary>
    /// Closes a connection that has been idle for too long: a firewall may have dropped it silently, and then a request would never get a response. Called
    /// under the lock.
    /// </summary>
    private void CloseIfIdle()
    {
        if (_connection is { IsQuiet: true } && _options.MaxIdleMs >= 0 && Now - _lastUsedMs > _options.MaxIdleMs)
        {
            Reconnect();
        }
    }

    private void ReconnectIfRefusalsLast(bool isRefusal)
    {
        lock (_gate)
        {
            _refusedSinceMs = isRefusal ? _refusedSinceMs ?? Now : null;
            if (isRefusal && Now - _refusedSinceMs >= MaxRefusedMs)
            {
                Reconnect();
            }
        }
    }

    /// <summary>Closes the connection, so that the next request resolves the name again. Called under the lock.</summary>
    private void Reconnect()
    {
        if (_connection is { } open && !_closed)
        {
            _connecting = null;
            _connection = null;
            AwaitAtDisposal(open.DisposeAsync().AsTask());
        }
    }

    private void AwaitAtDisposal(Task ending)
    {
        lock (_gate)
        {
            _ending = Task.WhenAll(_ending, ending);
        }
    }

    private async Task ForgetWhenEndedAsync(KafkaConnection connection)
    {
        await connection.Ended.ConfigureAwait(false);
        lock (_gate)
        {
            if (_connection != connection)
            {
                return;
            }
        }

        BackOff();
    }

    /// <summary>Forgets the connection, and starts the backoff before the next attempt.</summary>
    private void BackOff()
    {
        lock (_gate)
        {
            _connecting = null;
            _connection = null;
            _notBeforeMs = Now + _backoff.After(++_failures);
        }
    }

    private async Task<BrokerAnswer<TResponse>> AnswerAsync<TResponse>(Task<ResponseFrame> sending, ApiKey key, short version)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        Interlocked.Increment(ref _inFlight);
        long sentMs = Now;
        ResponseFrame frame;
        try
        {
            frame = await sending.ConfigureAwait(false);
            Interlocked.Increment(ref _responses);
            BrokerLinkLog.Answered(_options.Logger, key, version, Node, Now - sentMs);
        }
        catch (IOException e)
        {
            _hasHungUp |= key is ApiKey.Metadata or ApiKey.DescribeCluster;
            BrokerLinkLog.NotAnswered(_options.Logger, key, version, Node, Now - sentMs, e.Message);
            throw Lost(e);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }

        try
        {
            return new(ResponseBody.Decode<TResponse>(frame.Bytes, key, version), version, frame);
        }
        catch (Exception e)
        {
            frame.Dispose();
            throw _options.Failure(ErrorCode.UnknownServerError, $"The response from {Node} to {key} version {version} cannot be read: {e.Message}", e);
        }
    }

    private short Choose(BrokerSession session, ApiKey key, short highest = short.MaxValue) => session.Versions.Choose(key, highest, _options.Failure);

    private MessageWriter Encode(IRequest request, short version, int sizeHint = RequestFrame.UsualSize)
    {
        try
        {
            return RequestFrame.Encode(request, version, _options.ClientId, sizeHint);
        }
        catch (ProtocolException e) when (e.Failure == ProtocolFailure.LengthTooLarge)
        {
            throw _options.Failure(ErrorCode.InvalidRequest, $"The {request.ApiKey} request was not sent: {e.Message}", e);
        }
        catch (ProtocolException e)
        {
            throw _options.Failure(
                ErrorCode.UnsupportedVersion, $"The broker supports {request.ApiKey} only up to version {version}, which cannot express this request: {e.Message}", e);
        }
    }

    private Exception Closed() => Failure($"The connection to {Node} was closed.");

    private Exception Lost(IOException e) => Failure($"The connection to {Node} was lost before the response: {e.Message}", e);

    private Exception Failure(string message, Exception? cause = null) => _options.Failure(ErrorCode.NetworkException, message, cause);
}
