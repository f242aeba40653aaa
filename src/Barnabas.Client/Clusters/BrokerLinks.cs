using System.Collections.Immutable;
using Barnabas.Client.Configuration.Security;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Holds a link to each broker that the client has talked to. Until the metadata names the brokers, links lead to the bootstrap addresses. Thread-safe.
/// </summary>
internal sealed class BrokerLinks(ClientOptions options, int maxInFlight, Random random, ILogger logger) : IAsyncDisposable
{
    /// <summary>The unused buffers that all connections keep together. It covers the responses that a consumer with default options has on a backlog.</summary>
    private const long MaxIdleBytes = 32 * 1024 * 1024;

    /// <summary>How long a broker that was silent is the last choice for a request that any broker can answer.</summary>
    private const long SilenceMemoryMs = 10_000;

    private readonly BrokerLinkOptions _options = new()
    {
        ClientId = options.ClientId,
        Time = options.Time,
        Dialer = options.CreateDialer(),
        Login = ClientLogin.Of(options),
        Logger = logger,
        // The application gets an authentication failure as an exception.
        RefusalLevel = LogLevel.Information,
        Connection = new()
        {
            MaxInFlight = maxInFlight,
            RequestTimeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMs),
            ConnectTimeout = TimeSpan.FromMilliseconds(options.SocketConnectionSetupTimeoutMs),
            SendBufferBytes = options.SendBufferBytes,
            ReceiveBufferBytes = options.ReceiveBufferBytes,
            Pool = new(MaxIdleBytes),
        },
        ConnectTimeoutMaxMs = options.SocketConnectionSetupTimeoutMaxMs,
        ReconnectBackoffMs = options.ReconnectBackoffMs,
        ReconnectBackoffMaxMs = options.ReconnectBackoffMaxMs,
        MaxIdleMs = options.ConnectionsMaxIdleMs,
        Failure = Failure,
    };

    private readonly ImmutableArray<BrokerNode> _bootstrap = BootstrapAddresses.Parse(options.BootstrapServers);
    private readonly Dictionary<int, BrokerLink> _links = [];
    private readonly Dictionary<int, BrokerLink> _coordinationLinks = [];
    private readonly Dictionary<int, BrokerLink> _overtakingLinks = [];
    private readonly Dictionary<int, long> _silentAtMs = [];
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _bootstrapped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private BrokerLink? _firstConnected;
    private bool _closed;
    private long _opened;

    public AdvertisedAddresses Advertised { get; } = new(logger);

    /// <summary>How many connections the links have opened.</summary>
    public long Opened => Interlocked.Read(ref _opened);

    /// <summary>Changes whenever a broker has responded to a request.</summary>
    public long Responses => All().Sum(static link => link.Responses);

    /// <summary>Completes when the first connection is ready for requests.</summary>
    public Task Bootstrapped => _bootstrapped.Task;

    /// <summary>Whether a broker has been silent recently.</summary>
    public bool HasSilent
    {
        get
        {
            lock (_gate)
            {
                return _silentAtMs.Count > 0 && _silentAtMs.Keys.Any(id => SilentAtMs(id) != long.MinValue);
            }
        }
    }

    /// <inheritdoc cref="BrokerLinkOptions.Check"/>
    public ClusterCheck? Check { get; init; }

    /// <summary>Converts a link's failure into the exception that the client's callers get.</summary>
    public static Func<ErrorCode, string, Exception?, Exception> Failure { get; } = static (code, message, cause) =>
        AuthenticationFailure.In(cause) is { } refusal ? KafkaAuthenticationException.Of(refusal) : new KafkaException(code, message, cause);

    /// <summary>Returns the link to a broker, and replaces it if the broker's address has changed.</summary>
    /// <exception cref="KafkaException"><see cref="ErrorCode.NetworkException"/>: the current metadata does not name the broker.</exception>
    public BrokerLink Get(int id, ClusterView view, LinkUse use = LinkUse.Ordinary) => Get(
        view.Brokers.GetValueOrDefault(id) ?? throw new KafkaException(ErrorCode.NetworkException, $"Broker {id} is not in the cluster's metadata."),
        use);

    public BrokerLink Get(BrokerNode node, LinkUse use = LinkUse.Ordinary)
    {
        var links = use switch
        {
            LinkUse.Coordination => _coordinationLinks,
            LinkUse.Overtaking => _overtakingLinks,
            _ => _links,
        };
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            if (links.TryGetValue(node.Id, out BrokerLink? link) && link.Node.Host == node.Host && link.Node.Port == node.Port)
            {
                return link;
            }

            if (link is not null)
            {
                _ = link.DisposeAsync().AsTask();
            }

            return links[node.Id] = NewLink(node, use);
        }
    }

    /// <summary>
    /// Returns a connected link to a broker that supports an API: <paramref name="preferred"/> if possible, else any. A link to a bootstrap address comes last,
    /// so that it can become idle.
    /// </summary>
    public BrokerLink? Connected(ApiKey key, BrokerLink? preferred)
    {
        lock (_gate)
        {
            return _links.Values.Where(link => link.Offers(key)).MinBy(link => link.Node.Id < 0 ? 2 : link == preferred ? 0 : 1);
        }
    }

    /// <summary>
    /// Makes each bootstrap connection the link to the broker that advertises its address, which saves opening a second one. Not for clients whose
    /// connections to brokers have a thread of their own.
    /// </summary>
    public void AdoptBootstrapLinks(ClusterView view)
    {
        lock (_gate)
        {
            foreach (BrokerNode address in options.IsBusy ? [] : _bootstrap)
            {
                if (_links.GetValueOrDefault(address.Id) is { State: LinkState.Connected } link
                    && view.Brokers.Values.Where(broker => broker.Host == address.Host && broker.Port == address.Port).ToArray() is [var only]
                    && _links.TryAdd(only.Id, link))
                {
                    _links.Remove(address.Id);
                    link.Node = only;
                    Advertised.OnConnected(only);
                }
            }
        }
    }

    /// <summary>Returns the link to the bootstrap address, once, and only if the client has opened no other connection.</summary>
    public BrokerLink? TakeBootstrapLink() => Interlocked.Exchange(ref _firstConnected, null) is { State: LinkState.Connected } link ? link : null;

    /// <inheritdoc cref="BrokerLink.IsUnreachable"/>
    public bool IsUnreachable(int id)
    {
        lock (_gate)
        {
            return _links.GetValueOrDefault(id) is { IsUnreachable: true };
        }
    }

    /// <summary>Closes the connection to a broker; the next request opens another one.</summary>
    public void Abandon(int id)
    {
        lock (_gate)
        {
            if (_links.Remove(id, out BrokerLink? link))
            {
                _ = link.DisposeAsync().AsTask();
            }
        }
    }

    /// <summary>Closes all connections to a broker, whatever they are for.</summary>
    public void AbandonAll(int id)
    {
        lock (_gate)
        {
            foreach (var links in new[] { _links, _coordinationLinks, _overtakingLinks })
            {
                if (links.Remove(id, out BrokerLink? link))
                {
                    _ = link.DisposeAsync().AsTask();
                }
            }
        }
    }

    /// <summary>Notes that a response of a broker is overdue.</summary>
    public void MarkSilent(int id)
    {
        lock (_gate)
        {
            _silentAtMs[id] = options.Time.MonotonicMs;
        }
    }

    /// <inheritdoc cref="BrokerLink.ThrottledUntilMs"/>
    public long ThrottledUntilMs(int id) =>
        All().Where(link => link.Node.Id == id).Select(static link => link.ThrottledUntilMs).Append(long.MinValue).Max();

    /// <summary>
    /// Returns a second link to the broker if it may be holding a fetch on the ordinary one. A broker may refuse a further
    /// connection, for example at <c>max.connections.per.ip</c>. Then the request waits behind the fetch.
    /// </summary>
    public BrokerLink PastFetch(BrokerLink ordinary) =>
        ordinary.IsHeld && Get(ordinary.Node, LinkUse.Overtaking) is { IsUnreachable: false } second ? second : ordinary;

    /// <summary>How many nodes <see cref="LeastLoaded"/> chooses from.</summary>
    public int CountNodes(ClusterView view) => view.Brokers.IsEmpty ? _bootstrap.Length : view.Brokers.Count;

    /// <summary>
    /// Picks the broker for a request that any broker can answer: the connected one with the fewest requests in flight, else one that is not connected, else
    /// one that is connecting; at random among equals. Brokers that were silent come last. Null if all brokers are in back-off. <paramref name="suspect"/>
    /// is picked only if there is no other broker.
    /// </summary>
    public BrokerLink? LeastLoaded(ClusterView view, int? suspect = null) =>
        (suspect is { } id ? LeastLoadedExcept(view, [id]) : null) ?? LeastLoadedExcept(view, []);

    /// <summary>Like <see cref="LeastLoaded"/>, but never picks an excluded broker.</summary>
    public BrokerLink? LeastLoadedExcept(ClusterView view, List<int> excluded)
    {
        BrokerNode[] nodes = view.Brokers.IsEmpty ? [.. _bootstrap] : NodesOf(view);
        lock (_gate)
        {
            random.Shuffle(nodes);
        }

        BrokerLink? best = null;
        LinkState bestState = LinkState.Paused;
        long earliestSilenceMs = long.MaxValue;
        int leastInFlight = 0;
        foreach (BrokerNode node in nodes.Where(node => !excluded.Contains(node.Id)))
        {
            BrokerLink link = Get(node);
            LinkState state = link.State;
            int inFlight = link.InFlight;
            long silenceMs = SilentAtMs(node.Id);
            bool isIdler = state < bestState || (state == bestState && inFlight < leastInFlight);
            if (state != LinkState.Paused && (silenceMs < earliestSilenceMs || (silenceMs == earliestSilenceMs && isIdler)))
            {
                best = link;
                bestState = state;
                earliestSilenceMs = silenceMs;
                leastInFlight = inFlight;
            }
        }

        return best;
    }

    /// <summary>When the broker was last found silent; <see cref="long.MinValue"/> unless that was recently.</summary>
    private long SilentAtMs(int id)
    {
        lock (_gate)
        {
            return _silentAtMs.TryGetValue(id, out long atMs) && options.Time.MonotonicMs - atMs < SilenceMemoryMs ? atMs : long.MinValue;
        }
    }

    private BrokerLink NewLink(BrokerNode node, LinkUse use)
    {
        // Only brokers with an id carry records, so only they are worth a thread. A coordinator gets few requests, but they keep a group alive.
        bool avoidsPool = options.JoinsGroups && options.Time == TimeProvider.System && node.Id >= 0;
        KafkaConnectionOptions connection = _options.Connection with
        {
            HasOwnThread = avoidsPool || (options.IsBusy && node.Id >= 0 && use == LinkUse.Ordinary),
            Threads = avoidsPool ? ClientThreads.Shared : _options.Connection.Threads,
            OnTimeout = CloseIdleConnections,
        };
        BrokerLink? link = null;
        BrokerLinkOptions own = _options with
        {
            Connection = connection,
            Check = Check,
            Connected = () => OnConnected(link!),
            ExplainFailure = reason => Advertised.OnFailure(link!.Node, reason),
        };
        // Each link gets a random generator of its own, because links use theirs concurrently.
        link = new(node, own, new Random(random.Next()));
        return link;
    }

    /// <summary>
    /// A request has timed out. Whatever cut its path has probably cut the connections that have been idle since, and each would cost another timeout.
    /// </summary>
    private void CloseIdleConnections()
    {
        foreach (BrokerLink link in All())
        {
            link.CloseIfIdleFor(options.RequestTimeoutMs);
        }
    }

    private BrokerLink[] All()
    {
        lock (_gate)
        {
            return [.. _links.Values, .. _coordinationLinks.Values, .. _overtakingLinks.Values];
        }
    }

    private void OnConnected(BrokerLink link)
    {
        _firstConnected = Interlocked.Increment(ref _opened) == 1 ? link : null;
        Advertised.OnConnected(link.Node);
        _bootstrapped.TrySetResult();
    }

    private static BrokerNode[] NodesOf(ClusterView view)
    {
        var nodes = new BrokerNode[view.Brokers.Count];
        int count = 0;
        foreach (var (_, node) in view.Brokers)
        {
            nodes[count++] = node;
        }

        return nodes;
    }

    public async ValueTask DisposeAsync()
    {
        BrokerLink[] links;
        lock (_gate)
        {
            _closed = true;
            links = All();
            _links.Clear();
            _coordinationLinks.Clear();
            _overtakingLinks.Clear();
        }

        foreach (BrokerLink link in links)
        {
            await link.DisposeAsync().ConfigureAwait(false);
        }
    }
}
