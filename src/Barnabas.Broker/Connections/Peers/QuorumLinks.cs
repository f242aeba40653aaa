using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;

namespace Barnabas.Broker.Peers;

/// <summary>
/// Holds a link to each node of the metadata quorum that has been contacted. A node that is down or unresponsive delays only its own requests. Nodes respond in
/// request order, so anything that must not wait behind a long poll needs an instance of its own. Thread-safe.
/// </summary>
internal sealed class QuorumLinks : IAsyncDisposable
{
    private readonly Dictionary<int, BrokerLink> _links = [];
    private readonly List<Task> _closing = [];
    private readonly BrokerLinkOptions _options;
    private readonly TimeProvider _time;
    private readonly TimeSpan _limit;
    private readonly Random _random;
    private bool _isDisposed;

    /// <param name="options">
    /// The settings of the links. <see cref="KafkaConnectionOptions.RequestTimeout"/> limits each request as a whole, and caps the timeouts for connecting.
    /// </param>
    /// <param name="random">For jitter.</param>
    public QuorumLinks(BrokerLinkOptions options, Random random)
    {
        _time = options.Time;
        _limit = options.Connection.RequestTimeout;
        _random = random;
        // Longer attempts would outlast the requests, and be slower to notice that a node is back.
        _options = options with
        {
            Connection = options.Connection with { ConnectTimeout = options.Connection.ConnectTimeout < _limit ? options.Connection.ConnectTimeout : _limit },
            ConnectTimeoutMaxMs = Math.Min(options.ConnectTimeoutMaxMs, LimitMs),
        };
    }

    public bool IsDisposed
    {
        get
        {
            lock (_links)
            {
                return _isDisposed;
            }
        }
    }

    /// <summary>How long a request may take, in ms.</summary>
    public int LimitMs => (int)_limit.TotalMilliseconds;

    /// <summary>Sends a request to a node, and returns what was read from the response.</summary>
    /// <param name="nodeId">The node; negative if only its address is known.</param>
    /// <param name="address">Its current address; null if unknown.</param>
    /// <param name="key">The API of the request.</param>
    /// <param name="request">Creates the request for the highest version that both sides support.</param>
    /// <param name="read">Reads the response. Its bytes belong to a buffer that is reused afterwards.</param>
    /// <param name="giveUp">Cancels the wait before the timeout.</param>
    /// <exception cref="BrokerLinkException">
    /// There is no response. <see cref="ErrorCode.NetworkException"/>: the node cannot be reached, or failed a moment ago.
    /// <see cref="ErrorCode.RequestTimedOut"/>: the request timed out. <see cref="ErrorCode.UnsupportedVersion"/>: the node is too old for this request.
    /// <see cref="ErrorCode.BrokerNotAvailable"/>: there is no address.
    /// </exception>
    public async Task<TResult> AskAsync<TResponse, TResult>(
        int nodeId, NodeAddress? address, ApiKey key, Func<short, IRequest<TResponse>> request, Func<TResponse, TResult> read, CancellationToken giveUp = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        BrokerLink link = LinkTo(nodeId, address ?? throw new BrokerLinkException(ErrorCode.BrokerNotAvailable, $"The address of node {nodeId} is unknown."));
        using CancellationTokenSource over = _time.Limit(_limit);
        using CancellationTokenRegistration early = giveUp.Register(over.Cancel);
        try
        {
            using BrokerAnswer<TResponse> answer = await link.AskAsync(key, request, over.Token).ConfigureAwait(false);
            return read(answer.Response);
        }
        catch (OperationCanceledException e)
        {
            string within = giveUp.IsCancellationRequested ? "" : $" within {_limit.TotalMilliseconds} ms";
            throw new BrokerLinkException(ErrorCode.RequestTimedOut, $"{link.Node} has not answered {key}{within}.", e);
        }
    }

    /// <summary>Closes all connections. Pending requests fail.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] closing;
        lock (_links)
        {
            _isDisposed = true;
            closing = [.. _closing, .. _links.Values.Select(static link => link.DisposeAsync().AsTask())];
            _links.Clear();
        }

        await Task.WhenAll(closing).ConfigureAwait(false);
    }

    /// <summary>Returns the link to a node, a new one if the node has moved.</summary>
    private BrokerLink LinkTo(int nodeId, NodeAddress address)
    {
        lock (_links)
        {
            if (_isDisposed)
            {
                throw new BrokerLinkException(ErrorCode.NetworkException, "The connections to the metadata quorum are closed.");
            }

            if (_links.TryGetValue(nodeId, out BrokerLink? link))
            {
                if ((link.Node.Host, link.Node.Port) == (address.Host, address.Port))
                {
                    return link;
                }

                _closing.RemoveAll(static closing => closing.IsCompleted);
                _closing.Add(link.DisposeAsync().AsTask());
            }

            return _links[nodeId] = new BrokerLink(new BrokerNode(nodeId, address.Host, address.Port), _options, new Random(_random.Next()));
        }
    }
}
