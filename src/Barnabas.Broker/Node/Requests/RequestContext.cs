using Barnabas.Broker.Quotas;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Requests;

/// <summary>What a handler knows about a request besides its body. Owned by the request.</summary>
internal sealed class RequestContext
{
    private readonly InboundRequest? _origin;

    internal RequestContext(
        ApiKey apiKey,
        short apiVersion,
        int correlationId,
        string? clientId,
        ClientConnection connection,
        InboundRequest? origin,
        DiskThreads threads)
    {
        ApiKey = apiKey;
        ApiVersion = apiVersion;
        CorrelationId = correlationId;
        ClientId = clientId;
        Connection = connection;
        _origin = origin;
        Bytes = origin?.Frame.Length ?? 0;
        Memory = origin?.Memory;
        Threads = threads;
    }

    public ApiKey ApiKey { get; }

    /// <summary>The version of the request's body and of the response.</summary>
    public short ApiVersion { get; }

    public int CorrelationId { get; }

    public string? ClientId { get; }

    public ClientConnection Connection { get; }

    /// <summary>Set for ApiVersions requests of an unsupported version, which get an error in version 0.</summary>
    public bool IsUnsupportedVersion { get; init; }

    /// <summary>The size of the request with its header; 0 for a request from this process.</summary>
    internal int Bytes { get; }

    /// <summary>Whether a broker has forwarded the request in an Envelope. The connection then stands for the broker's client.</summary>
    internal bool IsForwarded { get; init; }

    /// <summary>Decides what the client may do; null if it may do everything, unaudited. Set before the handler sees the request.</summary>
    internal IAuthorizer? Authorizer { get; set; }

    /// <summary>Whether ACLs restrict the client.</summary>
    internal bool HasAcls => Authorizer is { HasAcls: true };

    /// <summary>Null unless the API can change the cluster. Set before the handler sees the request.</summary>
    internal WatchedChange? Change { get; set; }

    /// <summary>Whether a commit is a reset and not a consumer's progress. Set by the handler, for the observer of the <see cref="Change"/>.</summary>
    internal bool ResetsOffsets { get; set; }

    /// <summary>What the audit log calls a request that is not one of Kafka's; null for the name of <see cref="ApiKey"/>.</summary>
    internal string? AuditName { get; init; }

    /// <summary>How many permissions the authorizer has denied for this request.</summary>
    internal int RefusalCount { get; set; }

    /// <summary>Whether a fetch of partitions comes from a follower; null for other requests. Set by the handler, for the metrics.</summary>
    internal bool? IsFromFollower { get; set; }

    /// <summary>Cancelled when the request's connection is closed; never for a request from this process.</summary>
    internal CancellationToken ConnectionClosed => _origin?.Connection.Closed ?? default;

    /// <summary>The request's network connection; null for a request from this process.</summary>
    internal ConnectionContext? Network => _origin?.Connection;

    /// <summary>Reserves memory until the response is ready; null for a request from this process.</summary>
    internal RequestMemory? Memory { get; init; }

    /// <summary>Counts the request towards its client's quotas; null if there are none.</summary>
    internal MeteredRequest? Quotas { get; init; }

    /// <summary>
    /// Releases the body's buffer before the response is ready. The record and byte fields of the request are invalid from then on. Call it before a wait, so
    /// that waiting requests hold no memory and do not count towards <c>queued.max.requests</c>.
    /// </summary>
    public void ReleaseBody() => _origin?.Release();

    /// <inheritdoc cref="InboundRequest.LeaveQueue"/>
    internal void LeaveQueue() => _origin?.LeaveQueue();

    /// <summary>The threads for <see cref="Offload"/>.</summary>
    internal DiskThreads Threads { get; }

    /// <summary>
    /// Runs work that is slow or waits for a disk off the receiving thread, which also serves other connections. The next request of this connection waits
    /// until the work is done.
    /// </summary>
    internal Task<T> Offload<T>(Func<T> work)
    {
        var running = RunUnordered(work);
        _origin?.HoldNextUntil(running);
        return running;
    }

    /// <summary>Makes the next request of this connection wait for work that must not be overtaken. Call it before the handler first waits.</summary>
    internal void HoldNextUntil(Task work) => _origin?.HoldNextUntil(work);

    /// <summary>Like <see cref="Offload"/>, but later requests of this connection do not wait for the work.</summary>
    internal Task<T> RunUnordered<T>(Func<T> work) => Threads.Run(Quotas?.Timed(work) ?? work);
}
