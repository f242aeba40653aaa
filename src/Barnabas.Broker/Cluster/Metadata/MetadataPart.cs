using Barnabas.Broker.Background;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>The node's metadata, from a KRaft quorum or from ZooKeeper, and the subscriptions of all other parts to it.</summary>
internal sealed class MetadataPart : BackgroundPart, IMetadataPublisher
{
    private readonly NodeContext _node;
    private readonly StoragePart _storage;
    private readonly ClusterMetrics _metrics;
    private readonly ILogger _logger;
    private readonly List<GuardedPublisher> _guards = [];

    public MetadataPart(NodeContext node, StoragePart storage, INodeMetadata source, Guid incarnation, NodeTasks tasks)
        : base(tasks)
    {
        (_node, _storage, Source) = (node, storage, source);
        _logger = node.Logging.CreateLogger(BrokerLog.Name);
        _metrics = new(node.Id, source);
        Image = () => source.Image;
        Own = new(node.Id, incarnation, node.Fail);
        Hosting = new(Own, waits: node.Configuration.IsBroker);
        Successors = new KnownSuccessors(node.Id);
        storage.DirectoryLost += source.ReportLostDirectory;
    }

    public INodeMetadata Source { get; }

    /// <summary>Returns the latest metadata.</summary>
    public Func<MetadataImage> Image { get; }

    public OwnRegistration Own { get; }

    public KnownSuccessors Successors { get; }

    /// <summary>For the subscribers that act on the replicas of this broker.</summary>
    public RegistrationGate Hosting { get; }

    /// <summary>Whether a subscriber has failed and waits for the next change.</summary>
    public bool IsSubscriberBehind => _guards.Exists(static guard => guard.IsBehind);

    public override IEnumerable<IMetadataPublisher> Subscribers => [_node.OnLiveChange(_metrics.OnChange), Hosting.Before(this)];

    /// <summary>The metadata that clients are sent, which must name the new leaders even if this broker cannot apply it.</summary>
    public MetadataImage ImageForClients() => Successors.Correct(Source.Stall is { IsStuck: true } ? Source.Committed : Source.Image);

    /// <summary>A single broker is elected after a kill anyway.</summary>
    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Image.Cluster.Brokers.Count > 1)
        {
            _storage.Logs.Ends.Begin(Own.Epoch);
        }
    }

    /// <summary>Subscribes the parts in their order.</summary>
    public void Subscribe(IEnumerable<NodePart> parts)
    {
        Source.Subscribe(Own);
        foreach (IMetadataPublisher subscriber in parts.SelectMany(static part => part.Subscribers))
        {
            Source.Subscribe(Guard(subscriber));
        }

        if (_node.Options.Witness is { } witness)
        {
            Source.Subscribe(witness);
        }

        Source.Subscribe(Source.Applied);
    }

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? Source.ControllerHandlers : Source.BrokerHandlers;

    public override void DeclareMetrics(Instruments instruments)
    {
        _metrics.Declare(instruments);
        if (_node.Configuration.IsBroker)
        {
            new TopicMetrics(_node.Id, Image).Declare(instruments);
        }
    }

    public override Task KillAsync()
    {
        Source.Abandon();
        return Task.CompletedTask;
    }

    public override async ValueTask DisposeAsync()
    {
        await Source.DisposeAsync().ConfigureAwait(false);
        _storage.BrokerEpoch = Source.EpochAtStop(Own, _storage.BrokerEpoch);
    }

    /// <summary>The guard goes inside the gate, because the first change that a subscriber gets has to succeed.</summary>
    private IMetadataPublisher Guard(IMetadataPublisher subscriber)
    {
        if (subscriber is RegistrationGate.Gated gated)
        {
            return gated with { Subscriber = Guard(gated.Subscriber) };
        }

        _guards.Add(new(subscriber, _logger));
        return _guards[^1];
    }
}
