using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ZooKeeperMode;
using Barnabas.Broker.ZooKeeperMode.Controlling;
using Barnabas.Broker.ZooKeeperMode.Membership;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Modes;

/// <summary>
/// The metadata of a broker in ZooKeeper mode. During a migration the broker also registers with the KRaft quorum and fetches its log, and uses that log for as
/// long as the quorum holds <c>/controller</c>.
/// </summary>
internal sealed class ZooKeeperMetadata : INodeMetadata, IMetadataPublisher
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(250);

    private readonly BrokerOptions _options;
    private readonly CurrentConfiguration _current;
    private readonly int _brokerId;
    private readonly BrokerLoop _loop;
    private readonly QuorumMetadata? _quorum;
    private readonly QuorumLinks _links;
    private readonly ControllerChannel _channel;
    private readonly ControlledShutdownHandler _shutdown;
    private bool _isAbandoned;

    public ZooKeeperMetadata(
        BrokerOptions options,
        CurrentConfiguration current,
        NodeLinks links,
        PreparedNode node,
        LogManager logs,
        WithdrawnReplicas withdrawn,
        StorageContext storage,
        NodeTasks tasks,
        Random random)
    {
        var configuration = options.Configuration;
        var logger = options.Logging.CreateLogger<ZooKeeperMetadata>();
        (_options, _current, _brokerId) = (options, current, node.Identity.NodeId);
        Applied = new(options.Threads, options.Time);
        RetainedLogs = new(_brokerId, logs, logger);
        ControlReceiver? receiver = null;
        _loop = new(
            options, node.Identity, logs, () => new(options, links, _loop!.Wake, tasks) { Local = receiver },
            configuration.ZooKeeper.IsMigrating ? () => _quorum!.Image : null, tasks, random);
        receiver = new(_brokerId, _loop, logs, RetainedLogs, withdrawn);
        Stall = new MetadataStall(_brokerId, () => _loop.Feed.CurrentStep, CatchUpAsync, () => Image, storage.Watch, configuration, logger)
        {
            FenceItself = () => tasks.Start("ending the ZooKeeper session", _loop.Store.Session.ExpireAsync),
        };
        _shutdown = new(_loop);
        _links = links.ToBrokers($"broker-{_brokerId}", logger);
        _channel = new(_links, FindController, MembershipOptions.Of(configuration).LeaveLimit, options.Threads, options.Time);

        var elected = new LocalController(new ZnodeDecisions(_loop, Applied, needsControl: true));
        BrokerHandlers = [.. receiver.Handlers, _shutdown, new AlterPartitionHandler(elected), new AllocateProducerIdsHandler(elected)];
        IsrController = new NearestController(elected, new RemoteController(_channel, Applied, options.Time), () => IsController);
        ActiveController = new LocalController(new ZnodeDecisions(_loop, Applied, needsControl: false))
        {
            Tasks = tasks,
            Mutations = new(() => Image, configuration.ControllerQuotaWindowsMs, options.Time),
        };
        if (configuration.ZooKeeper.IsMigrating)
        {
            _quorum = FollowQuorum(links, node, logs, storage, tasks, new Random(random.Next()));
            var remote = new RemoteController(_quorum.Controllers, Applied, options.Time);
            IsrController = new NearestController(IsrController, remote, () => !ObeysQuorum);
            ActiveController = new NearestController(ActiveController, remote, () => !ObeysQuorum);
        }
    }

    public MetadataImage Image => _loop.Feed.Image;

    public MetadataImage Committed => Image;

    public MetadataStall Stall { get; }

    public SurveyMailbox Survey => _loop.Control.Survey;

    public MetadataWaitList Applied { get; }

    public bool IsLoaded => !Image.IsEmpty;

    public IClusterController? LocalController => null;

    public IReadOnlyList<IApiHandler> ControllerHandlers => [];

    public long? Heartbeats => null;

    public long MigrationLag => 0;

    public QuorumDescription Quorum => ObeysQuorum ? _quorum!.Quorum : new(new(Image.Cluster.ControllingBroker ?? -1, _loop.Store.Reader.ControllerEpoch), -1, [], []);

    public IClusterController ActiveController { get; }

    public IClusterController IsrController { get; }

    public IReadOnlyList<IApiHandler> BrokerHandlers { get; }

    public RetainedLogs RetainedLogs { get; }

    public TopicsImage VerifiedTopics => TopicsImage.Empty;

    public UnverifiedCopies? Copies => _quorum?.Copies;

    public Task Completion => _quorum is null ? _loop.Completion : Task.WhenAny(_loop.Completion, _quorum.Completion).Unwrap();

    private bool ObeysQuorum => Image.Features.Migration == MigrationState.DualWrite;

    private bool IsController => Image.Cluster.ControllingBroker == _brokerId;

    public void Subscribe(IMetadataPublisher publisher) => _loop.Feed.Subscribe(publisher);

    public Task StartAsync() => _loop.StartAsync();

    public async Task JoinAsync(BrokerRegistrationRequest? broker, Action listen, CancellationToken cancellation)
    {
        Task registered = _loop.Presence.RegisterAsync(broker!);
        _loop.Wake();
        await Task.WhenAny(registered, Completion).Unwrap().WaitAsync(cancellation).ConfigureAwait(false);
        listen();
        if (_quorum is not null)
        {
            await _quorum.StartAsync().WaitAsync(cancellation).ConfigureAwait(false);
            await _quorum.JoinAsync(broker, static () => { }, cancellation).ConfigureAwait(false);
        }

        Task<bool> admitted = Applied.WaitAsync(image => image.Cluster.Broker(_brokerId)?.IncarnationId == broker!.IncarnationId, MembershipOptions.Of(_options.Configuration).JoinLimit);
        await Task.WhenAny(admitted, Completion).Unwrap().WaitAsync(cancellation).ConfigureAwait(false);
        if (!admitted.IsCompleted || !await admitted.ConfigureAwait(false))
        {
            throw new BrokerStartException(
                $"The controller, node {Quorum.Leader.LeaderId}, has not contacted this broker. Its log says why; check advertised.listeners and inter.broker.listener.name.");
        }
    }

    public Task PublishAgainAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions) => _loop.RunAsync(async () =>
    {
        await _loop.Feed.PublishAgainAsync(partitions).ConfigureAwait(false);
        return true;
    });

    /// <summary>The metadata may have ZooKeeper's epochs, so only the response of a quorum counts.</summary>
    public long EpochAtStop(OwnRegistration own, long previous) =>
        _quorum is { BrokerEpoch: not OwnRegistration.NoEpoch and var epoch } ? epoch : previous;

    public void ReportLostDirectory()
    {
        _quorum?.ReportLostDirectory();
        _loop.Presence.ReportLostDirectory();
        _loop.Wake();
    }

    public async Task LeaveAsync()
    {
        TimeSpan limit = MembershipOptions.Of(_options.Configuration).LeaveLimit;
        try
        {
            await (ObeysQuorum ? _quorum!.LeaveAsync() : ShutDownAsync().WaitAsync(limit, _options.Time)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new ControllerUnavailableException($"No controller has moved this broker's partitions within {limit.TotalSeconds} s.");
        }
    }

    public Task ResignAsync() => _loop.StopAsync(closesSession: true);

    public void Abandon() => _isAbandoned = true;

    public async ValueTask DisposeAsync()
    {
        await _loop.StopAsync(closesSession: !_isAbandoned).ConfigureAwait(false);
        await _links.DisposeAsync().ConfigureAwait(false);
        await (_quorum?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
    }

    void IMetadataPublisher.OnMetadataChange(MetadataChange change) => _loop.Wake();

    private Task<bool> CatchUpAsync() => _loop.RunAsync(static () => Task.FromResult(true));

    private QuorumMetadata FollowQuorum(NodeLinks links, PreparedNode node, LogManager logs, StorageContext storage, NodeTasks tasks, Random random)
    {
        // The copy may come from an earlier quorum, whose migration was rolled back.
        string copy = MetadataLog.PathIn(LogDirectory.FullPath(_options.Configuration.MetadataLogDir));
        if (storage.Disk.DirectoryExists(copy))
        {
            storage.Disk.DeleteDirectory(copy);
        }

        var quorum = new QuorumMetadata(_options, _current, links, node, logs, storage, tasks, random) { Stall = Stall };
        quorum.Subscribe(this);
        quorum.Subscribe(quorum.Applied);
        return quorum;
    }

    private (int Id, NodeAddress? Address) FindController()
    {
        ClusterImage cluster = Image.Cluster;
        int id = cluster.ControllingBroker ?? -1;
        return (id, cluster.Broker(id)?.Endpoint(_options.Configuration.InterBrokerListenerName) is { } endpoint ? new(endpoint.Host, endpoint.Port) : null);
    }

    private async Task ShutDownAsync()
    {
        while (true)
        {
            var request = await _loop.RunAsync(() => Task.FromResult(new ControlledShutdownRequest { BrokerId = _brokerId, BrokerEpoch = _loop.Presence.Epoch })).ConfigureAwait(false);
            var response = await (IsController ? _shutdown.DecideAsync(request) : _channel.AskAsync(ApiKey.ControlledShutdown, _ => request)).ConfigureAwait(false);
            if (response is { ErrorCode: ErrorCode.None, RemainingPartitions: [] })
            {
                // Clients learn from this broker's responses that it is no longer the leader.
                await CatchUpAsync().ConfigureAwait(false);
                return;
            }

            await _options.Threads.Delay(RetryBackoff, _options.Time, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
