using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Clusters;

/// <summary>
/// A client's access to a cluster: finds the brokers, keeps the metadata fresh, caches coordinators, and sends requests to the right broker. One loop refreshes
/// the metadata; everything else runs on the caller's thread. Thread-safe. Nothing is retried here, because only the caller knows its deadline.
/// </summary>
internal sealed class ClusterClient : IAsyncDisposable
{
    private readonly BrokerLinks _links;
    private readonly MetadataLoop _metadata;
    private readonly FencedBrokerDetector _fencing;
    private readonly SilentBrokers _silent;
    private readonly HedgedRequests _hedged;
    private readonly CoordinatorCache _coordinators = new();
    private readonly CoordinatorLookup _lookup;

    /// <param name="options">The client's settings.</param>
    /// <param name="random">For jitter and for the choice among equal brokers; the client owns it from here on.</param>
    /// <param name="allowAutoCreation">Whether metadata requests may create missing topics (if the broker has <c>auto.create.topics.enable</c>).</param>
    /// <param name="maxInFlight"><c>max.in.flight.requests.per.connection</c></param>
    /// <param name="isUnused">Picks the topics to drop from the metadata; called before each metadata request. Null keeps all topics.</param>
    /// <param name="asksControllers">Whether the bootstrap addresses, and so all nodes that the client talks to, are controllers (KIP-919).</param>
    public ClusterClient(
        ClientOptions options, Random random, bool allowAutoCreation = false, int maxInFlight = 5, Predicate<string>? isUnused = null, bool asksControllers = false)
    {
        AsksControllers = asksControllers;
        ILogger logger = options.Logging.CreateLogger<ClusterClient>();
        _links = new(options, maxInFlight, new Random(random.Next()), logger)
        {
            Check = options is { MetadataClusterCheckEnable: true, MetadataRecoveryStrategy: MetadataRecoveryStrategy.Rebootstrap }
                ? new(() => View.ClusterId, () => _metadata!.Rebootstrap())
                : null,
        };
        var tracker = new MetadataTracker(options.MetadataMaxAgeMs, new Backoff(options.RetryBackoffMs, options.RetryBackoffMaxMs, random), allowAutoCreation)
        {
            IsDeclared = options.IsDeclaredTopic is { } isDeclared ? topic => isDeclared(options, topic) : null,
        };
        _metadata = new(options, _links, tracker, isUnused, asksControllers, logger);
        _fencing = new(_links, _metadata, options.Time, logger);
        _silent = new(options, _links, _metadata, logger);
        _hedged = new(options, _links);
        _lookup = new(this, _links, _coordinators);
    }

    /// <summary>Raised after a metadata response has produced a newer view, on the thread that received the response.</summary>
    internal event Action? Updated
    {
        add => _metadata.Updated += value;
        remove => _metadata.Updated -= value;
    }

    /// <inheritdoc cref="MetadataLoop.Refused"/>
    internal event Action? Refused
    {
        add => _metadata.Refused += value;
        remove => _metadata.Refused -= value;
    }

    /// <summary>The current view of the cluster; empty before the first metadata response.</summary>
    public ClusterView View => _metadata.View;

    /// <summary>Why metadata requests fail, for the message of a caller that timed out; null while they succeed.</summary>
    internal string? LastMetadataError => _metadata.LastMetadataError;

    /// <summary>Whether the view's nodes are controllers, not brokers (<c>bootstrap.controllers</c>).</summary>
    public bool AsksControllers { get; }

    /// <inheritdoc cref="BrokerLinks.Opened"/>
    internal long ConnectionsOpened => _links.Opened;

    /// <inheritdoc cref="BrokerLinks.Responses"/>
    internal long Responses => _links.Responses;

    /// <inheritdoc cref="BrokerLinks.Connected"/>
    internal BrokerLink? ConnectedLink(ApiKey key, BrokerLink? preferred) => _links.Connected(key, preferred);

    /// <inheritdoc cref="MetadataLoop.TakeRefusal"/>
    internal KafkaException? TakeRefusal() => _metadata.TakeRefusal();

    /// <summary>Requests a metadata refresh soon, because the caller found the metadata to be out of date.</summary>
    public void RequestUpdate() => _metadata.RequestUpdate();

    /// <summary>Sends the next metadata request to a different broker, because this one may have lost the leadership of its partitions.</summary>
    internal void Suspect(int broker) => _metadata.Suspect(broker);

    /// <inheritdoc cref="BrokerLinks.MarkSilent"/>
    internal void MarkSilent(int broker) => _links.MarkSilent(broker);

    /// <inheritdoc cref="SilentBrokers.WatchLeader"/>
    internal IDisposable? WatchLeader(int broker, ClusterView view, long heldMs = 0) => _silent.WatchLeader(broker, view, heldMs);

    /// <inheritdoc cref="SilentBrokers.WatchSession"/>
    internal IDisposable? WatchSession(int broker, ClusterView view, long heldMs) => _silent.WatchSession(broker, view, heldMs);

    /// <summary>Notes the throttle time in a response to <see cref="TrySend"/>, during which the broker reads no request.</summary>
    internal void Throttle(int broker, int ms)
    {
        if (View.Brokers.TryGetValue(broker, out BrokerNode? node))
        {
            _links.Get(node).Throttle(ms);
        }
    }

    /// <inheritdoc cref="FencedBrokerDetector.CheckIfDue"/>
    internal Task? CheckFencingIfDue(CancellationToken cancellation) => _fencing.CheckIfDue(cancellation);

    /// <summary>Opens the first connection before the first call needs it.</summary>
    internal void BeginBootstrap() => _links.LeastLoaded(View)?.BeginConnecting();

    /// <summary>Opens connections that the caller is about to need.</summary>
    internal void BeginConnecting(IEnumerable<BrokerNode> brokers)
    {
        foreach (BrokerNode broker in brokers)
        {
            _links.Get(broker).BeginConnecting();
        }
    }

    /// <summary>Opens the connection that <see cref="AskAsync"/> takes for coordination.</summary>
    internal void BeginConnectingForCoordination(BrokerNode broker) => _links.Get(broker, LinkUse.Coordination).BeginConnecting();

    /// <summary>Closes the connection to a broker that does not respond. Requests that wait for it fail.</summary>
    internal void Abandon(int broker) => _links.Abandon(broker);

    /// <inheritdoc cref="BrokerLinks.IsUnreachable"/>
    internal bool IsUnreachable(int broker) => _links.IsUnreachable(broker);

    /// <summary>Adds topics to those that the metadata covers.</summary>
    public void AddTopics(IEnumerable<string> topics) => _metadata.AddTopics(topics);

    /// <summary>Switches between metadata for all topics of the cluster, which pattern subscriptions need, and for the added topics only.</summary>
    public void WantAllTopics(bool all) => _metadata.WantAllTopics(all);

    /// <summary>
    /// Applies leader changes that a broker reported in the response to another request, if they are newer than the known leaders (KIP-951).
    /// </summary>
    public void Learn(IReadOnlyCollection<LeaderHint> hints, IReadOnlyDictionary<int, BrokerNode> nodes) => _metadata.Learn(hints, nodes);

    /// <summary>Requests a metadata refresh, and returns the next view.</summary>
    public Task<ClusterView> RefreshAsync(CancellationToken cancellation) => _metadata.RefreshAsync(cancellation);

    /// <summary>
    /// Returns a view that includes these topics, and keeps them in the metadata. If a topic is unknown or has no leader yet, waits for it until the token is
    /// cancelled. A topic that the broker refuses is in the view with its error.
    /// </summary>
    public ValueTask<ClusterView> RequireTopicsAsync(IReadOnlyCollection<string> topics, CancellationToken cancellation) => _metadata.RequireTopicsAsync(topics, cancellation);

    /// <summary>Returns a view that names at least one broker; waits for it if necessary.</summary>
    public ValueTask<ClusterView> RequireBrokersAsync(CancellationToken cancellation) => _metadata.RequireBrokersAsync(cancellation);

    /// <summary>Sends a request to one broker. The byte fields of the response are valid until it is disposed.</summary>
    /// <param name="broker">The broker's id.</param>
    /// <param name="key">The API of the request.</param>
    /// <param name="request">Builds the request for the highest version that the broker and this client share.</param>
    /// <param name="cancellation">Cancels the wait; the request may still have been sent.</param>
    /// <param name="highestVersion">The highest version that the caller can handle.</param>
    /// <param name="timeout">For a request whose response the broker may hold back. If the response takes longer, the connection is closed. Null for
    /// <c>request.timeout.ms</c>.</param>
    /// <param name="isCoordination">Whether to use a connection separate from that for fetches and metadata. A broker responds in the order of the requests, so
    /// a JoinGroup would hold up fetches, and a fetch would delay a heartbeat.</param>
    /// <exception cref="KafkaException">
    /// The broker is unknown or cannot be reached, the connection was lost, or the broker and this client share no version.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The client is closed.</exception>
    public Task<BrokerAnswer<TResponse>> AskAsync<TResponse>(
        int broker,
        ApiKey key,
        Func<short, IRequest<TResponse>> request,
        CancellationToken cancellation,
        short highestVersion = short.MaxValue,
        TimeSpan? timeout = null,
        bool isCoordination = false)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        ExchangeAsync<TResponse>(
            broker,
            () => LinkFor(broker, isCoordination, isHeld: timeout is not null),
            link => link.ExchangeAsync(key, request, highestVersion, timeout, isDirect: false, cancellation));

    /// <summary>
    /// Like <see cref="AskAsync"/>, but the caller continues on the thread that receives the response, so it must be quick and must not block.
    /// </summary>
    internal Task<BrokerAnswer<TResponse>> AskDirectlyAsync<TResponse>(int broker, ApiKey key, Func<short, IRequest<TResponse>> request, short highestVersion, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        ExchangeAsync<TResponse>(
            broker,
            () => _links.Get(broker, View),
            link => link.ExchangeAsync(key, request, highestVersion, timeout: null, isDirect: true, cancellation));

    /// <summary>Like <see cref="AskAsync"/>, but takes a second connection if the broker may be holding a fetch on the ordinary one.</summary>
    internal Task<BrokerAnswer<TResponse>> AskPastFetchAsync<TResponse>(
        int broker, ApiKey key, Func<short, IRequest<TResponse>> request, short highestVersion, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        ExchangeAsync<TResponse>(
            broker,
            () => LinkPastFetch(broker),
            link => link.ExchangeAsync(key, request, highestVersion, timeout: null, isDirect: false, cancellation));

    /// <summary>Sends a request to one broker, for a response without byte or record fields.</summary>
    public async Task<TResponse> SendAsync<TResponse>(int broker, IRequest<TResponse> request, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        using var answer = await AskAsync(broker, request.ApiKey, _ => request, cancellation).ConfigureAwait(false);
        return answer.Response;
    }

    /// <summary>Sends a request to a broker immediately, and passes its response to a receiver; returns false if the broker is not connected.</summary>
    internal bool TrySend(int broker, ApiKey key, IVersionedRequest request, int sizeHint, IResponseReceiver receiver) =>
        _links.Get(broker, View).TrySend(key, request, sizeHint, receiver);

    /// <summary>Sends a request that has no response.</summary>
    public Task TellAsync(int broker, ApiKey key, Func<short, IRequest> request, CancellationToken cancellation) => OrRefreshAsync(
        async () =>
        {
            await _links.Get(broker, View).TellAsync(key, request, cancellation).ConfigureAwait(false);
            return true;
        },
        broker);

    /// <summary>Sends a request to the least loaded broker.</summary>
    public Task<BrokerAnswer<TResponse>> AskAnyAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        OrRefreshAsync(() => Idlest().AskAsync(key, request, cancellation));

    /// <summary>Like <see cref="AskAnyAsync"/>, for a request that may be sent twice: see <see cref="HedgedRequests"/>.</summary>
    internal Task<BrokerAnswer<TResponse>> AskHedgedAsync<TResponse>(
        ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        OrRefreshAsync(() => _hedged.AskAsync(Idlest(), View, key, request, cancellation));

    /// <summary>Sends a request to the least loaded broker, for a response without byte or record fields.</summary>
    public async Task<TResponse> SendToAnyAsync<TResponse>(IRequest<TResponse> request, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        using var answer = await AskAnyAsync(request.ApiKey, _ => request, cancellation).ConfigureAwait(false);
        return answer.Response;
    }

    /// <summary>Returns the id of the broker that <see cref="AskAnyAsync"/> would pick.</summary>
    /// <exception cref="KafkaException"><see cref="ErrorCode.NetworkException"/>: all brokers are in back-off.</exception>
    public int LeastLoaded() => LeastLoaded(suspect: null);

    /// <summary>Like <see cref="LeastLoaded()"/>, but picks the suspect only if no other broker can be reached.</summary>
    internal int LeastLoaded(int? suspect)
    {
        try
        {
            return Idlest(suspect).Node.Id;
        }
        catch (KafkaException)
        {
            RequestUpdate();
            throw;
        }
    }

    /// <summary>Returns the API versions that a broker supports.</summary>
    public async ValueTask<BrokerVersions> VersionsAsync(int broker, CancellationToken cancellation) =>
        new(await _links.Get(broker, View).VersionsAsync(cancellation).ConfigureAwait(false));

    /// <summary>Returns the id of the broker that coordinates a group or transactional id.</summary>
    /// <exception cref="KafkaException">The broker's error, for example COORDINATOR_NOT_AVAILABLE; or no broker could be reached.</exception>
    public ValueTask<int> FindCoordinatorAsync(CoordinatorType type, string key, CancellationToken cancellation) =>
        _lookup.FindAsync(type, key, cancellation);

    /// <summary>
    /// Looks up the coordinators of many keys in one request, and caches them. <see cref="FindCoordinatorAsync"/> looks up those that are still missing, and
    /// reports their errors.
    /// </summary>
    /// <exception cref="KafkaException">No broker could be reached.</exception>
    internal Task CacheCoordinatorsAsync(CoordinatorType type, IEnumerable<string> keys, CancellationToken cancellation) =>
        _lookup.CacheAsync(type, keys, cancellation);

    /// <summary>Watches a request to a coordinator until the result is disposed: see <see cref="SilentBrokers"/>.</summary>
    internal IDisposable? WatchCoordinator(CoordinatorType type, string key, int broker, long heldMs = 0) =>
        _silent.Watch(broker, View, heldMs, () => _lookup.HasMovedAsync(type, key, broker));

    /// <summary>Caches a coordinator that has named the key in another response.</summary>
    internal void RememberCoordinator(CoordinatorType type, string key, int broker) => _coordinators.Remember(type, key, broker);

    /// <summary>Drops a coordinator from the cache, because the broker does not coordinate this key any more.</summary>
    public void ForgetCoordinator(CoordinatorType type, string key) => _coordinators.Forget(type, key);

    public async ValueTask DisposeAsync()
    {
        await _metadata.DisposeAsync().ConfigureAwait(false);
        await _links.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Awaits inline, because the first response of each type may well arrive while this method is being suspended.</summary>
    private async Task<BrokerAnswer<TResponse>> ExchangeAsync<TResponse>(
        int broker, Func<BrokerLink> choose, Func<BrokerLink, Task<EncodedAnswer>> exchange)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        BrokerLink? link = null;
        EncodedAnswer answer = await new InlineAwait<EncodedAnswer>(OrRefreshAsync(() => exchange(link = choose()), broker));
        return link!.Decode<TResponse>(answer);
    }

    /// <summary>Requests a metadata refresh if the connection failed, because the metadata may be out of date.</summary>
    internal async Task<T> OrRefreshAsync<T>(Func<Task<T>> ask, int? broker = null)
    {
        try
        {
            return await new InlineAwait<T>(ask());
        }
        catch (KafkaException e) when (e.Code == ErrorCode.NetworkException)
        {
            if (broker is { } silent)
            {
                Suspect(silent);
            }

            RequestUpdate();
            throw;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion && AsksControllers)
        {
            throw ControllerMetadata.Unsupported(e);
        }
    }

    /// <summary>
    /// While a JoinGroup or SyncGroup holds up the coordination link, other group requests take another link, so that commits and LeaveGroup wait neither
    /// until all members have joined nor behind a fetch.
    /// </summary>
    private BrokerLink LinkFor(int broker, bool isCoordination, bool isHeld)
    {
        BrokerLink link = _links.Get(broker, View, isCoordination ? LinkUse.Coordination : LinkUse.Ordinary);
        return isCoordination && !isHeld && link.IsHeld ? LinkPastFetch(broker) : link;
    }

    private BrokerLink LinkPastFetch(int broker) => _links.PastFetch(_links.Get(broker, View));

    private BrokerLink Idlest(int? suspect = null) =>
        _links.LeastLoaded(View, suspect) ?? throw new KafkaException(ErrorCode.NetworkException, "No broker can be reached at the moment.");
}
