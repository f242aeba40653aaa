using System.Net;
using Barnabas.Broker.Groups;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Network.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Rest;
using Barnabas.Storage.Context;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// The schema registry. Until its first use it has no thread, timer, connection or topic, and <c>Barnabas.Schemas</c> is not loaded: so no method here that
/// runs on every broker may mention a type of that assembly. Thread-safe.
/// </summary>
internal sealed class SchemasPart(
    NodeContext node, NodeLinks links, MetadataPart metadata, StorageContext storage, PartitionTable partitions, GroupCoordinator groups, IAuthorizer? authorizer)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger(RegistryLog.Name)))
{
    private readonly Lock _gate = new();
    private volatile RegistryContext? _context;
    private volatile NodeRegistry? _registry;

    /// <summary>False on a node that is only a controller, or has the registry switched off.</summary>
    public bool IsEnabled { get; } = node.Configuration.IsBroker && node.Configuration.SchemaRegistryEnable;

    public RegistryMetrics Metrics { get; } = new();

    public RegistryContext Context => _context ?? CreateContext();

    /// <summary>Loads the registry if this is its first use.</summary>
    public NodeRegistry Registry => _registry ?? CreateRegistry();

    /// <summary>Null until the first use.</summary>
    public NodeRegistry? Loaded => _registry;

    /// <summary>Serves a call of the REST API for an authenticated caller. Every failure, a timeout included, is a response.</summary>
    /// <exception cref="OperationCanceledException">The caller has cancelled the call. A change may still be made.</exception>
    public Task<RegistryResponse> ServeAsync(RegistryRequest request, KafkaPrincipal principal, IPAddress client, CancellationToken cancellation) =>
        IsEnabled ? Registry.ServeAsync(request, principal, client, cancellation) : Task.FromResult(RegistryRefusals.Absent(node.Configuration.IsBroker));

    public override IEnumerable<IMetadataPublisher> Subscribers => IsEnabled
        ? [metadata.Hosting.Before(new RegistryAdoption(node, metadata.Image, partitions, Tasks, topicId => Registry.AdoptAsync(topicId)))]
        : [];

    public override IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) =>
        node.Configuration.IsBroker ? [new RegistryQueryHandler(AnswerAsync)] : [];

    public override void DeclareMetrics(Instruments instruments)
    {
        if (IsEnabled)
        {
            Metrics.Declare(instruments);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (_registry is { } registry)
        {
            await registry.DrainAsync().ConfigureAwait(false);
        }

        if (_context is { } context)
        {
            await context.Peers.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A broker whose own registry is switched off still serves its replica, so that it does not keep the others from reading.</summary>
    private Task<RegistryReply> AnswerAsync(RegistryQuery query) => query switch
    {
        { Kind: RegistryQueryKind.Probe } => Task.FromResult(Context.Replica.Probe(query)),
        { Kind: RegistryQueryKind.Read, Offset: >= 0 } => Context.Replica.ReadAsync(query),
        { Kind: RegistryQueryKind.Members } => Context.Others.CountHereAsync(),
        { Kind: RegistryQueryKind.Write, Call: { } call } when IsEnabled => Registry.WriteAsync(query, call),
        _ => Task.FromResult(new RegistryReply(ErrorCode.UnsupportedVersion, $"broker {node.Id} does not serve this query")),
    };

    private NodeRegistry CreateRegistry()
    {
        lock (_gate)
        {
            return _registry ??= new(Context);
        }
    }

    private RegistryContext CreateContext()
    {
        lock (_gate)
        {
            if (_context is { } created)
            {
                return created;
            }

            RegistryPeers peers = new(node, links, metadata.Image, AnswerAsync, Tasks);
            ApacheBrokers apache = new(peers);
            LeadershipProof proof = new(peers, apache, Tasks);
            return _context = new()
            {
                Node = node,
                Topic = new(node, metadata, peers),
                Peers = peers,
                Apache = apache,
                Proof = proof,
                Replica = new(node.Id, partitions, metadata.Image, proof, storage.Threads),
                Others = new(node.Configuration.SchemaRegistryGroupId, groups, metadata.Image, peers, apache),
                Metrics = Metrics,
                Authorizer = authorizer,
                Disk = storage.Threads,
                Batches = storage.Batches,
                Logger = node.Logging.CreateLogger(RegistryLog.Name),
                Tasks = Tasks,
            };
        }
    }
}
