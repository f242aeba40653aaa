using System.Security.Authentication;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Brokers;

/// <summary>
/// Keeps the connection of a <see cref="BrokerLink"/>: connects on demand, logs in, and reconnects after a backoff if the
/// connection is lost. Holds one connection at a time. Thread-safe.
/// </summary>
internal sealed class LinkConnector : IAsyncDisposable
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

    // Guarded by _gate.
    private Task<BrokerSession>? _connecting;
    private KafkaConnection? _connection;
    private int _failures;
    private long _notBeforeMs = long.MinValue;
    private long _lastUsedMs;
    private long? _refusedSinceMs;
    private bool _closed;

    /// <summary>Completes when all connections so far have ended.</summary>
    private Task _ending = Task.CompletedTask;

    /// <summary>Whether a request waits for the connection, as opposed to <see cref="BeginConnecting"/>.</summary>
    private bool _isRequested;

    /// <summary>Why the last connection attempt was refused; null if it was not.</summary>
    private AuthenticationException? _refusal;

    // A listener that disconnects on a client's first request and has never responded may require a login.
    private volatile bool _hasHungUp;
    private long _responses;

    public LinkConnector(BrokerNode node, BrokerLinkOptions options, Random random)
    {
        Node = node;
        _options = options;
        _backoff = new(options.ReconnectBackoffMs, options.ReconnectBackoffMaxMs, random);
        _connectTimes = new((int)options.Connection.ConnectTimeout.TotalMilliseconds, options.ConnectTimeoutMaxMs, random);
    }

    /// <summary>The owner may set it when it learns which broker is at the link's address.</summary>
    public BrokerNode Node { get; set; }

    /// <summary>How many calls of <see cref="OnResponse"/> there have been.</summary>
    public long Responses => Interlocked.Read(ref _responses);

    /// <summary>Cancelled by the disposal.</summary>
    public CancellationToken Closing => _closing.Token;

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

    /// <summary>Returns the session; connects first if necessary.</summary>
    public Task<BrokerSession> ConnectedAsync(CancellationToken cancellation)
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

    /// <summary>Returns the session for a request; null if the link is not connected.</summary>
    public BrokerSession? UseIfConnected()
    {
        lock (_gate)
        {
            BackOffIfFailed();
            CloseIfIdle();
            if (_closed || _connecting is not { IsCompletedSuccessfully: true } connecting)
            {
                return null;
            }

            _lastUsedMs = Now;
            return connecting.Result;
        }
    }

    public void OnResponse() => Interlocked.Increment(ref _responses);

    /// <summary>The connection was lost before the response to a request.</summary>
    public void OnLost(ApiKey key) => _hasHungUp |= key is ApiKey.Metadata or ApiKey.DescribeCluster;

    /// <summary>Takes the result of <see cref="BrokerLinkOptions.IsMisdirected"/>.</summary>
    public void ReconnectIfRefusalsLast(bool isRefusal)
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

    public Exception Closed() => Failure($"The connection to {Node} was closed.");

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

    private Exception Failure(string message, Exception? cause = null) => _options.Failure(ErrorCode.NetworkException, message, cause);
}
