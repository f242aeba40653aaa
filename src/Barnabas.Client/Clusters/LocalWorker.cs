using System.Collections.Concurrent;

namespace Barnabas.Client.Clusters;

/// <summary>
/// A hosted service or an outbox relay that runs in this process, so that a test's cluster can wait for it. The list is
/// static, because the cluster and the application share nothing but an address. Thread-safe.
/// </summary>
internal abstract class LocalWorker(ClientOptions client) : IDisposable
{
    private static readonly ConcurrentDictionary<LocalWorker, bool> Listed = [];

    public static IEnumerable<LocalWorker> Running => Listed.Keys;

    public ClientOptions Client => client;

    /// <summary>Lists the worker until it is disposed.</summary>
    public IDisposable Register()
    {
        Listed[this] = true;
        return this;
    }

    public void Dispose() => Listed.TryRemove(this, out _);

    /// <summary>A hosted consumer or a queue service.</summary>
    internal sealed class Reader(ClientOptions client, string group, Func<string, bool> reads) : LocalWorker(client)
    {
        public string Group => group;

        public string Subscription { get; init; } = "";

        /// <summary>What has stopped the service. A failed service stays listed until its host is disposed.</summary>
        public Exception? Failure { get; set; }

        public bool Reads(string topic) => reads(topic);
    }

    internal sealed class Outbox(ClientOptions client, Func<string?, CancellationToken, Task<string?>> backlog) : LocalWorker(client)
    {
        /// <summary>Describes what the table holds; null if it holds nothing.</summary>
        /// <param name="topic">Counts only what the relay is able to send to this topic. Null counts everything.</param>
        /// <param name="cancellation">Cancels the query.</param>
        public Task<string?> BacklogAsync(string? topic, CancellationToken cancellation) => backlog(topic, cancellation);
    }
}
