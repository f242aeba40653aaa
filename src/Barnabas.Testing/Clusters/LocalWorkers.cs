using Barnabas.Client;
using Barnabas.Client.Clusters;

namespace Barnabas.Testing.Clusters;

/// <summary>Finds the hosted services and outbox relays of this process that use one cluster. Thread-safe.</summary>
/// <param name="servers">The cluster's addresses.</param>
/// <param name="dialer">Null unless its connections are in memory.</param>
internal sealed class LocalWorkers(Func<string> servers, IBrokerDialer? dialer)
{
    public IEnumerable<LocalWorker> Running => LocalWorker.Running.Where(worker => UsesCluster(worker.Client));

    /// <inheritdoc cref="LocalWorker.Outbox.BacklogAsync"/>
    public async Task<string[]> BacklogsAsync(string? topic, CancellationToken cancellation)
    {
        var queries = Running.OfType<LocalWorker.Outbox>().Select(outbox => outbox.BacklogAsync(topic, cancellation));
        return [.. (await Task.WhenAll(queries).WaitAsync(cancellation).ConfigureAwait(false)).OfType<string>()];
    }

    private static IEnumerable<string> AddressesIn(string list) => list
        .Split(',', StringSplitOptions.TrimEntries)
        .Select(static address => address.Split("://")[^1].Replace("localhost", "127.0.0.1", StringComparison.OrdinalIgnoreCase));

    private bool UsesCluster(ClientOptions client) =>
        client.Dialer is MemoryDialer ? client.Dialer == dialer : AddressesIn(client.BootstrapServers).Intersect(AddressesIn(servers())).Any();
}
