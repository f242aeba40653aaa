using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Administration.Calls;

/// <summary>Sends one broker a request for some of a call's keys, and collects the outcomes. Owned by one attempt.</summary>
internal sealed class Ask<TKey, TValue>(ClusterClient cluster, int broker, IReadOnlyList<TKey> keys, int timeoutMs, CancellationToken cancellation)
    where TKey : notnull
{
    private readonly Dictionary<TKey, Outcome<TValue>> _outcomes = [];

    public int Broker => broker;

    public IReadOnlyList<TKey> Keys => keys;

    /// <summary>Whether the call goes to controllers instead of brokers.</summary>
    public bool AsksControllers => cluster.AsksControllers;

    /// <summary>The timeout for the broker, for requests that contain one.</summary>
    public int TimeoutMs => timeoutMs;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The outcomes by key. A key without one was missing from the broker's response.</summary>
    public IReadOnlyDictionary<TKey, Outcome<TValue>> Outcomes => _outcomes;

    public Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => cluster.SendAsync(broker, request, cancellation);

    /// <summary>Sends a request that depends on its version, or whose response has byte fields.</summary>
    public Task<BrokerAnswer<TResponse>> SendAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, short highestVersion = short.MaxValue)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => cluster.AskAsync(broker, key, request, cancellation, highestVersion);

    public ValueTask<BrokerVersions> VersionsAsync() => cluster.VersionsAsync(broker, cancellation);

    public void Set(TKey key, TValue value) => _outcomes[key] = new(value);

    public void Fail(TKey key, ErrorCode code, string? message = null) => _outcomes[key] = new(Failure.Of(code, message));

    public void Fail(TKey key, KafkaException error) => _outcomes[key] = new(error);

    /// <summary>Fails all keys if there is an error.</summary>
    /// <exception cref="KafkaException">There is an error.</exception>
    public void ThrowIf(ErrorCode code, string? message = null) => Failure.ThrowIf(code, message);
}
