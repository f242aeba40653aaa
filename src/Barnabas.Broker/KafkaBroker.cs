using System.Runtime.InteropServices;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Changes;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Http;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Broker.Tls;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Configuration;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker;

/// <summary>
/// A broker in this process, from start to stop. The executable runs one, and tests can embed several side by side, which share nothing. Start and stop belong
/// to one owner; everything else is thread-safe.
/// </summary>
public sealed class KafkaBroker : IAsyncDisposable
{
    private readonly BrokerParts _parts;
    private readonly ILogger _logger;
    private int _stopped;

    private KafkaBroker(BrokerParts parts, ILogger logger)
    {
        _parts = parts;
        _logger = logger;
    }

    /// <summary>The addresses where clients connect, with the actual ports.</summary>
    public IReadOnlyList<ListenerEndpoint> Listeners => _parts.Server.Endpoints;

    /// <summary>The cluster id in text form, as clients see it.</summary>
    public string ClusterId => _parts.Node.Identity.ClusterId;

    /// <summary>The APIs of the client listeners, as listed by ApiVersions.</summary>
    internal HandlerTable Apis => _parts.Handlers.Broker;

    /// <summary>The APIs of the controller listeners.</summary>
    internal HandlerTable ControllerApis => _parts.Handlers.Controller;

    /// <summary>
    /// Fails when the broker cannot continue: the metadata log or the last log directory has failed, or another process has taken its id. The owner must then stop
    /// the broker.
    /// </summary>
    public Task Failed => _parts.Node.Failed;

    /// <summary>The metadata that the broker has applied so far.</summary>
    internal MetadataImage Image => _parts.Metadata.Image;

    internal Raft.Quorum.QuorumDescription Quorum => _parts.Metadata.Quorum;

    /// <summary>How many of this broker's heartbeats a controller has accepted.</summary>
    internal long? Heartbeats => _parts.Metadata.Heartbeats;

    /// <summary>The replicas on this node.</summary>
    internal PartitionTable Partitions => _parts.Partitions;

    /// <summary>The node's metrics, history and readiness.</summary>
    internal NodeMonitor Monitor => _parts.Monitor;

    /// <summary>Counts the bytes that the node holds for its clients.</summary>
    internal MemoryBudget Memory => _parts.Node.Memory;

    /// <summary>Serves requests from this process without a connection.</summary>
    internal LocalRequests Local => _parts.Local;

    internal ChangeLog Changes => _parts.Node.Changes;

    internal AccessAudit? Audit => _parts.Node.Audit;

    internal NodeChecks Checks => _parts.Node.Checks;

    /// <summary>The schema registry.</summary>
    internal SchemasPart Schemas => _parts.Schemas;

    internal IShareStateStore ShareState => _parts.ShareState;

    internal IDeadLetterWriter DeadLetters => _parts.List.Parts.OfType<DeadLettersPart>().Single().Writer;

    /// <summary>The schema registry for clients over HTTP, who have yet to be authenticated.</summary>
    internal RegistryEndpoint RegistryEndpoint => _parts.RegistryEndpoint.Value;

    internal BrokerSasl Sasl => _parts.List.Parts.OfType<AuthenticationPart>().Single().Sasl;

    internal Storage.Management.LogManager Logs => _parts.List.Parts.OfType<LogDirs.StoragePart>().Single().Logs;

    internal LeaderLease Lease => _parts.List.Parts.OfType<Replication.ReplicationPart>().Single().Lease;

    internal NodeTls Tls => _parts.Tls;

    /// <summary>Whether shutdown has begun or finished.</summary>
    internal bool IsStopping => Volatile.Read(ref _stopped) != 0;

    /// <summary>Opens or formats the log directories, recovers logs if necessary, loads the metadata, and starts listening.</summary>
    /// <exception cref="BrokerStartException">The configuration or the log directories do not allow the broker to start.</exception>
    public static async Task<KafkaBroker> StartAsync(BrokerOptions options, CancellationToken cancellation = default)
    {
        options = options with { Logging = LoggerLevels.Of(options.Logging) };
        var logger = options.Logging.CreateLogger(BrokerLog.Name);
        BrokerLog.Starting(logger, BuildVersion.Current, RuntimeInformation.FrameworkDescription, RuntimeInformation.RuntimeIdentifier);
        long began = options.Time.GetTimestamp();
        BrokerParts parts;
        try
        {
            parts = await StartInTimeAsync(options, cancellation).ConfigureAwait(false);
        }
        catch (BrokerStartException failure) when (failure.InnerException is Raft.RaftStorageException { MayStartAgain: true })
        {
            BrokerLog.StartingAgain(logger, failure.Message);
            parts = await StartInTimeAsync(options, cancellation).ConfigureAwait(false);
        }

        BrokerLog.Started(logger, parts.Node.Id, parts.Node.Identity.ClusterId, options.Time.GetElapsedTime(began).TotalMilliseconds);
        return new(parts, logger);
    }

    /// <summary>Serves a connection that did not come through a socket, as if the first listener had accepted it. Takes ownership of the transport.</summary>
    internal void Serve(Transport transport) => _parts.Server.Serve(_parts.Server.Endpoints[0], transport);

    /// <summary>Closes all connections, or those of one client id, at once, and returns their number. The clients may connect again.</summary>
    public int Disconnect(string? clientId = null) => _parts.Server.Disconnect(
        connection => clientId is null || (connection.State as ClientConnection)?.LastClientId == clientId,
        "closed by the owner of the broker");

    /// <summary>
    /// Stops accepting connections, finishes requests in progress, flushes and closes the logs, and writes the clean-shutdown marker. Calling it twice is
    /// harmless.
    /// </summary>
    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        if (Failed.Exception?.GetBaseException() is { } failure)
        {
            BrokerLog.CannotContinue(_logger, _parts.Node.Id, failure.Message);
        }

        BrokerLog.Stopping(_logger, _parts.Node.Id);
        await _parts.List.StopAsync().ConfigureAwait(false);
        if (_parts.Storage.UncleanDirectories is [_, ..] unclean)
        {
            BrokerLog.StoppedUncleanly(_logger, _parts.Node.Id, string.Join(", ", unclean));
        }
        else if (Failed.Exception?.GetBaseException() is { } cause)
        {
            BrokerLog.StoppedAfterFailure(_logger, _parts.Node.Id, cause.Message);
        }
        else
        {
            BrokerLog.Stopped(_logger, _parts.Node.Id);
        }
    }

    /// <summary>
    /// Stops at once, like a crash: connections break, nothing is flushed, and no clean-shutdown marker is written. For tests of recovery. Harmless after a
    /// stop.
    /// </summary>
    public async Task KillAsync()
    {
        if (Interlocked.Exchange(ref _stopped, 1) == 0)
        {
            await _parts.List.KillAsync().ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>Closes all connections before a kill. Unlike <see cref="Disconnect"/>, it warns of none.</summary>
    internal void BreakConnections() => _parts.Server.Disconnect(static _ => true, CloseCause.Stopped, "the broker is killed");

    private static async Task<BrokerParts> StartInTimeAsync(BrokerOptions options, CancellationToken cancellation)
    {
        long limitMs = options.Configuration.ServerMaxStartupTimeMs;
        if (limitMs > int.MaxValue)
        {
            return await BrokerParts.StartAsync(options, cancellation).ConfigureAwait(false);
        }

        using CancellationTokenSource limit = new(TimeSpan.FromMilliseconds(limitMs), options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            return await BrokerParts.StartAsync(options, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new BrokerStartException(
                $"The node did not start within server.max.startup.time.ms ({limitMs} ms). See its log for what it waited for, or raise the limit.");
        }
    }
}
