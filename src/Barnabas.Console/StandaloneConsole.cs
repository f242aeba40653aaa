using System.Security.Cryptography;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Errors;
using Barnabas.Memory;
using Barnabas.Operations;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.History;
using Barnabas.Threading;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole;

/// <summary>
/// The console for any Kafka clusters, without a node in this process. Each is served under <c>/clusters/NAME/</c>, and
/// the first also at the root.
/// </summary>
internal sealed class StandaloneConsole : IAsyncDisposable
{
    private const int NoNode = -1;

    private readonly List<(string? Name, ConsoleSite Site)> _sites = [];
    private readonly string? _token;
    private HttpPort? _port;

    private StandaloneConsole(string? token) => _token = token;

    /// <summary>The address to open in a browser, with its token if it needs one.</summary>
    public string Url => _token is null ? $"{_port!.Address}" : $"{_port!.Address}/?{OwnerSession.TokenParameter}={_token}";

    /// <summary>A message for each cluster that could not be used at the start.</summary>
    public string[] Warnings { get; private set; } = [];

    /// <summary>Connects to the clusters, and then opens the port.</summary>
    /// <param name="address">On loopback. If it is the default and taken, a free port is used instead.</param>
    /// <param name="clusters">At least one.</param>
    /// <param name="needsToken">Whether the console can do more than other users of this machine could do without it.</param>
    /// <param name="logging">Receives the web server's failures. Those of the cluster are shown on the pages.</param>
    /// <exception cref="KafkaException">The only cluster cannot be reached, or refuses the login.</exception>
    /// <exception cref="OperationException">None of the named clusters can be used.</exception>
    /// <exception cref="BrokerStartException">The address cannot be bound.</exception>
    public static async Task<StandaloneConsole> StartAsync(
        HttpAddress address, IReadOnlyList<ShownCluster> clusters, bool needsToken, ILoggerFactory logging)
    {
        var console = new StandaloneConsole(needsToken ? RandomNumberGenerator.GetHexString(32, lowercase: true) : null);
        var time = clusters[0].Client.Time;
        var memory = MemoryBudget.OfHeap(MemoryBudget.HeapOfProcess, Threads.System, time);
        try
        {
            string[] names = [.. clusters.Select(static one => one.Name).OfType<string>()];
            string?[] errors = await Task.WhenAll(clusters.Select(cluster => console.AddAsync(cluster, names, memory)));
            console.Warnings = [.. errors.OfType<string>()];
            if (console.Warnings.Length == clusters.Count)
            {
                throw new OperationException([.. console.Warnings, "No cluster can be used. Start a broker, or correct --cluster."]);
            }

            try
            {
                console._port = await HttpPort.OpenAsync(address, null, console.ServeAsync, time, logging, () => memory);
            }
            catch (BrokerStartException) when (address.IsDefault)
            {
                console._port = await HttpPort.OpenAsync(address with { Port = 0 }, null, console.ServeAsync, time, logging, () => memory);
            }

            return console;
        }
        catch
        {
            await console.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_port?.DisposeAsync() ?? default);
        foreach (var (_, site) in _sites)
        {
            await site.DisposeAsync();
        }
    }

    /// <summary>Returns why a named cluster cannot be used now, or null. It must not keep the operator from the others.</summary>
    private async Task<string?> AddAsync(ShownCluster cluster, string[] names, MemoryBudget memory)
    {
        Session session = new(null, NoNode, cluster.Client with { Logging = NullLoggerFactory.Instance }) { Registry = cluster.Registry };
        var status = new SessionStatus
        {
            Cluster = cluster.Client.BootstrapServers,
            ClusterName = cluster.Name,
            Clusters = names,
            HasRegistry = cluster.Registry is not null,
            IsReadOnly = cluster.IsReadOnly,
            // If the guess is wrong, the Why pages say so.
            HasHistory = true,
        };
        var owner = new OwnerSession(session, status, _token, memory);
        _sites.Add((cluster.Name, new ConsoleSite(owner, cluster.Client.Time, isThrottled: false)));
        try
        {
            status.HasHistory = cluster.Error is not null || await HasHistoryAsync(session.Brokers);
            return cluster.Error;
        }
        catch (KafkaException e) when (cluster.Name is not null)
        {
            return $"Cluster {cluster.Name}: {e.Message.TrimEnd('.')}.";
        }
    }

    private Task ServeAsync(HttpContext http)
    {
        foreach (var (name, site) in _sites)
        {
            if (name is null || !http.Request.Path.StartsWithSegments($"/clusters/{name}", StringComparison.Ordinal, out var root, out var rest))
            {
                continue;
            }

            if (!rest.HasValue)
            {
                // The app's links are relative.
                http.Response.Redirect($"{root}/{http.Request.QueryString}");
                return Task.CompletedTask;
            }

            http.Request.PathBase = root;
            http.Request.Path = rest;
            return site.ServeAsync(http);
        }

        return _sites[0].Site.ServeAsync(http);
    }

    /// <summary>This also reaches a broker at the address that it advertises, which is where a first connection often fails.</summary>
    private static async Task<bool> HasHistoryAsync(BrokerCalls brokers)
    {
        if (!await brokers.OffersAsync(ApiKey.DescribeCluster))
        {
            return false;
        }

        // A Barnabas broker refuses an unknown kind in its own form, without checking an ACL or asking other brokers.
        var query = new HistoryQuery((HistoryKind)sbyte.MaxValue, "");
        using var answer = await brokers.AskAsync(await brokers.NearestAsync(), query.ToRequest(), short.MaxValue);
        return HistoryReport.Of(answer.Response) is not null;
    }
}
