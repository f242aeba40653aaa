using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Operations.Status;

/// <summary>Finds out whether a cluster is healthy, over connections of its own. It needs no quorum. Thread-safe.</summary>
internal sealed class StatusCheck : IAsyncDisposable
{
    /// <summary>A frozen node costs this at most twice: as a bootstrap address, and as a broker.</summary>
    private const int DefaultTimeoutMs = 4000;

    private readonly AdminOptions _options;
    private readonly ClusterClient _cluster;

    public StatusCheck(AdminOptions options, Random random)
    {
        bool hasOwnTimeout = options.RequestTimeoutMs != new AdminOptions().RequestTimeoutMs;
        int timeoutMs = hasOwnTimeout ? options.RequestTimeoutMs : DefaultTimeoutMs;
        _options = options with
        {
            RequestTimeoutMs = timeoutMs,
            SocketConnectionSetupTimeoutMs = timeoutMs,
            SocketConnectionSetupTimeoutMaxMs = timeoutMs,

            // Retry while a frozen bootstrap address is still in its reconnect backoff, so that another address is tried next.
            RetryBackoffMs = 5,

            // The result names the nodes that cannot be reached, so the client's warnings would only repeat that.
            Logging = NullLoggerFactory.Instance,
        };
        _cluster = new ClusterClient(_options, random);
    }

    /// <summary>Whether the brokers also count and report their traffic.</summary>
    public bool WithTraffic { get; init; }

    /// <summary>Opens the first connection before the first run needs it.</summary>
    public void BeginConnecting() => _cluster.BeginBootstrap();

    /// <exception cref="Client.Errors.KafkaException">No broker responds, or the login fails.</exception>
    public Task<ClusterStatus> RunAsync(CancellationToken cancellation)
    {
        var calls = new StatusCalls(_cluster, TimeSpan.FromMilliseconds(_options.RequestTimeoutMs), _options.Time, cancellation);
        return new StatusRound(calls, WithTraffic, _options.Time.GetUtcNow().ToUnixTimeMilliseconds()).RunAsync();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
