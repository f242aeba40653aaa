using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Network.Brokers;

/// <summary>
/// Sends requests to one broker in the order of the calls, and observes its throttle times. Its
/// <see cref="LinkConnector"/> connects on the first request, and again after a failure. Thread-safe.
/// </summary>
internal sealed class BrokerLink : IAsyncDisposable
{
    private readonly BrokerLinkOptions _options;
    private readonly LinkConnector _connector;
    private readonly Lock _throttleGate = new();

    /// <summary>Held by the caller that sends next, until its request is in the connection's queue: keeps requests in order.</summary>
    private readonly Turn _turn;

    private long _throttledUntilMs = long.MinValue;
    private int _inFlight;
    private int _held;

    /// <summary>Links may share <paramref name="options"/>, but not <paramref name="random"/>, which provides the jitter.</summary>
    public BrokerLink(BrokerNode node, BrokerLinkOptions options, Random random)
    {
        _options = options;
        _connector = new(node, options, random);
        _turn = new(options.Connection.Threads);
    }

    /// <inheritdoc cref="LinkConnector.Node"/>
    public BrokerNode Node
    {
        get => _connector.Node;
        set => _connector.Node = value;
    }

    /// <summary>The number of requests in flight.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Whether a request is in flight that the broker may hold (Fetch, JoinGroup, SyncGroup), which delays the responses to all later requests.</summary>
    public bool IsHeld => Volatile.Read(ref _held) > 0;

    /// <summary>How many calls of <see cref="AskAsync"/> have had a response.</summary>
    public long Responses => _connector.Responses;

    public LinkState State => _connector.State;

    /// <inheritdoc cref="LinkConnector.IsUnreachable"/>
    public bool IsUnreachable => _connector.IsUnreachable;

    /// <summary>When the last throttle time that the broker has imposed ends.</summary>
    public long ThrottledUntilMs => Volatile.Read(ref _throttledUntilMs);

    private long Now => _options.Time.MonotonicMs;

    /// <inheritdoc cref="LinkConnector.Offers"/>
    public bool Offers(ApiKey key) => _connector.Offers(key);

    /// <summary>Returns the API versions that the broker supports; connects first if necessary.</summary>
    public async ValueTask<SupportedVersions> VersionsAsync(CancellationToken cancellation) =>
        (await _connector.ConnectedAsync(cancellation).ConfigureAwait(false)).Versions;

    /// <inheritdoc cref="LinkConnector.BeginConnecting"/>
    public void BeginConnecting() => _connector.BeginConnecting();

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
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        Decode<TResponse>(await ExchangeAsync(key, request, highestVersion, timeout, isDirect, cancellation).ConfigureAwait(false));

    /// <summary>
    /// The part of <see cref="AskAsync"/> that waits. It is not generic, because the runtime loads a state machine anew
    /// for each type of response, which slows a client's start.
    /// </summary>
    public async Task<EncodedAnswer> ExchangeAsync(
        ApiKey key, Func<short, IRequest> request, short highestVersion, TimeSpan? timeout, bool isDirect, CancellationToken cancellation)
    {
        int held = timeout is not null || key == ApiKey.Fetch ? 1 : 0;
        Interlocked.Add(ref _held, held);
        try
        {
            Task<ResponseFrame> sending;
            short version;
            await _turn.TakeAsync(cancellation).ConfigureAwait(false);
            try
            {
                BrokerSession session = await ReadyAsync(cancellation).ConfigureAwait(false);
                version = Choose(session, key, highestVersion);
                sending = SendAsync(session, Encode(request(version), version), timeout, isDirect, cancellation);
            }
            finally
            {
                _turn.Pass();
            }

            Interlocked.Increment(ref _inFlight);
            long sentMs = Now;
            try
            {
                await new PoolAvoidance(_options.Connection.Threads, sending);
                ResponseFrame frame = await sending.ConfigureAwait(false);
                _connector.OnResponse();
                BrokerLinkLog.Answered(_options.Logger, key, version, Node, Now - sentMs);
                return new EncodedAnswer(key, version, frame);
            }
            catch (IOException e)
            {
                _connector.OnLost(key);
                BrokerLinkLog.NotAnswered(_options.Logger, key, version, Node, Now - sentMs, e.Message);
                throw Lost(e);
            }
            finally
            {
                Interlocked.Decrement(ref _inFlight);
            }
        }
        finally
        {
            Interlocked.Add(ref _held, -held);
        }
    }

    /// <summary>The part of <see cref="AskAsync"/> that follows <see cref="ExchangeAsync"/>.</summary>
    public BrokerAnswer<TResponse> Decode<TResponse>(EncodedAnswer answer)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        TResponse response;
        try
        {
            response = ResponseBody.Decode<TResponse>(answer.Frame.Bytes, answer.Key, answer.Version);
        }
        catch (Exception e)
        {
            answer.Frame.Dispose();
            string message = $"The response from {Node} to {answer.Key} version {answer.Version} cannot be read: {e.Message}";
            throw _options.Failure(ErrorCode.UnknownServerError, message, e);
        }

        if (_options.IsMisdirected?.Invoke(response) is { } isRefusal)
        {
            _connector.ReconnectIfRefusalsLast(isRefusal);
        }

        if (response is IThrottledResponse { ThrottleTimeMs: > 0 } throttled)
        {
            Throttle(throttled.ThrottleTimeMs);
        }

        return new(response, answer.Version, answer.Frame);
    }

    /// <summary>Delays later requests by the throttle time of a response.</summary>
    public void Throttle(int ms)
    {
        lock (_throttleGate)
        {
            Volatile.Write(ref _throttledUntilMs, Math.Max(_throttledUntilMs, Now + ms));
        }
    }

    /// <summary>
    /// Sends a request immediately, and passes its response to a receiver. Returns false if the broker is not connected. Ignores throttling, which is up to the
    /// caller. The request is encoded before this method returns; <paramref name="sizeHint"/> is its approximate size in bytes.
    /// </summary>
    /// <exception cref="BrokerLinkException"><see cref="ErrorCode.UnsupportedVersion"/></exception>
    public bool TrySend(ApiKey key, IVersionedRequest request, int sizeHint, IResponseReceiver receiver)
    {
        if (_connector.UseIfConnected() is not { } session)
        {
            return false;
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

    /// <summary>
    /// Sends a request that has no response, and that must not wait for one that the broker is holding. Drops the request if
    /// the broker is not connected.
    /// </summary>
    /// <exception cref="BrokerLinkException">As for <see cref="AskAsync"/>.</exception>
    public async Task TellIfConnectedAsync(ApiKey key, IRequest request)
    {
        if (_connector.UseIfConnected() is not { } session)
        {
            return;
        }

        try
        {
            await session.SendBesideHeldAsync(Encode(request, Choose(session, key))).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw Lost(e);
        }
    }

    /// <inheritdoc cref="LinkConnector.CloseIfIdleFor"/>
    public void CloseIfIdleFor(long ms) => _connector.CloseIfIdleFor(ms);

    public ValueTask DisposeAsync() => _connector.DisposeAsync();

    private Task<ResponseFrame> SendAsync(
        BrokerSession session, MessageWriter frame, TimeSpan? timeout, bool isDirect, CancellationToken cancellation)
    {
        if (!isDirect)
        {
            return session.SendAsync(frame, timeout ?? _options.Connection.RequestTimeout, cancellation);
        }

        var direct = new DirectAnswer(_options.Connection.Threads);
        session.Send(frame, direct);
        return direct.WaitAsync(cancellation);
    }

    /// <summary>Waits until the broker is connected and its throttle time is over.</summary>
    private async ValueTask<BrokerSession> ReadyAsync(CancellationToken cancellation)
    {
        while (true)
        {
            BrokerSession session = await _connector.ConnectedAsync(cancellation).ConfigureAwait(false);
            long now = Now;
            long backoff = Math.Max(ThrottledUntilMs, now) - now;
            if (backoff <= 0)
            {
                return session;
            }

            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _connector.Closing);
            try
            {
                await _options.Connection.Threads.Delay(TimeSpan.FromMilliseconds(backoff), _options.Time, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw _connector.Closed();
            }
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

    private Exception Lost(IOException e) =>
        _options.Failure(ErrorCode.NetworkException, $"The connection to {Node} was lost before the response: {e.Message}", e);
}
