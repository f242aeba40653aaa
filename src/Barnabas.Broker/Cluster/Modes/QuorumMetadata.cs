using System.Runtime.ExceptionServices;
using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Quorum;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ZooKeeperMode;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;
using Barnabas.Protocol.Messages;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Modes;

/// <summary>A KRaft node's quorum and metadata loops, its channel to the active controller, and its broker's membership.</summary>
internal sealed class QuorumMetadata : INodeMetadata
{
    private readonly QuorumMember _member;
    private readonly MetadataLoop _applying;
    private readonly NodeTasks _tasks;
    private readonly ControllerRegistrationRequest? _registration;
    private readonly BrokerOptions _options;
    private readonly LogManager _logs;
    private readonly ILogger _logger;
    private volatile BrokerMembership? _membership;
    private volatile bool _isLoaded;

    /// <summary><paramref name="incarnation"/> is that of the node's broker, if the node may also be a controller.</summary>
    public QuorumMetadata(
        BrokerOptions options,
        CurrentConfiguration current,
        NodeLinks links,
        PreparedNode node,
        LogManager logs,
        StorageContext storage,
        NodeTasks tasks,
        Random random,
        Guid? incarnation = null)
    {
        var configuration = options.Configuration;
        var (identity, _, bootstrap, voters) = node;
        (_options, _logs, _logger) = (options, logs, options.Logging.CreateLogger(BrokerLog.Name));
        _tasks = tasks;
        Survey = new SurveyMailbox(() => _membership?.SendHeartbeat());
        var log = new MetadataLogOptions
        {
            LogDirectory = LogDirectory.FullPath(configuration.MetadataLogDir),
            Storage = storage,
            MayVote = configuration.IsController,
            SegmentBytes = configuration.MetadataLogSegmentBytes,
            SegmentMs = configuration.MetadataLogSegmentMs,
            RetentionBytes = configuration.MetadataMaxRetentionBytes,
            RetentionMs = configuration.MetadataMaxRetentionMs,
        };
        _member = new(options, current, links, node, log, action => Loop!.PostToQuorum(action), new Random(random.Next()));
        var gate = new Lock();
        var controller = new Controller(
            ControllerConfiguration.Of(configuration, identity, logs, new GatedLogger(_logger, gate)) with
            {
                QuorumNodeIds = voters,
                LocalIncarnation = incarnation,
                BypassesSickBrokers = () => current.Value.Get(ReplicationConfigs.SickBrokersBypassEnable),
            },
            new ControllerConfigValidator(configuration) { Logger = new GatedLogger(options.Logging.CreateLogger<Controller>(), gate) },
            random);
        _registration = Registration.OfController(configuration, identity, random);
        Loop = new(
            new()
            {
                Threads = options.Threads,
                QuorumGate = gate,
                Bootstrap = bootstrap,
                WhyNotActive = image => image.IsEmpty ? node.BootstrapRefusal : null,
                Registration = _registration,
                Resign = () => tasks.Start("resigning as the active controller", _member.Quorum.ResignAsync),
                MaxBytesBetweenSnapshots = configuration.MetadataLogMaxRecordBytesBetweenSnapshots,
                MaxSnapshotIntervalMs = configuration.MetadataLogMaxSnapshotIntervalMs,
            },
            _member.Quorum,
            controller,
            options.Time,
            options.Logging.CreateLogger<ControllerLoop>());
        _applying = new MetadataLoop(options.Threads, failure => Loop.Post(() => ExceptionDispatchInfo.Throw(failure)));
        Loop.Subscribe(_applying);
        Stall = new MetadataStall(
            identity.NodeId, () => _applying.CurrentStep, _applying.CatchUpAsync, () => Loop.Image, storage.Watch, configuration, _logger);
        if (configuration.IsController)
        {
            var watch = new DeadBrokerWatch(
                identity.NodeId,
                configuration.InterBrokerListenerName,
                links.Dialer,
                TryFenceAsync,
                tasks,
                options.Logging.CreateLogger<DeadBrokerWatch>());
            Loop.Subscribe(new GuardedPublisher(watch, _logger));
        }

        if (configuration.IsController && configuration.ZooKeeper.IsMigrating)
        {
            Migration = new(options, links, identity, Loop, tasks);
            Loop.Subscribe(Migration);
        }

        // Posted, so that the heartbeat follows after all subscribers have applied the change.
        Subscribe(new ShutdownWatch(identity.NodeId, () => _applying.Post(() => _membership?.SendHeartbeat())));
        Applied = new MetadataWaitList(options.Threads, options.Time);
        IQuorumPeer peer = _member.Quorum;
        var upgrade = new QuorumUpgrade(peer, () => Loop.Quorum.KRaftVersion, isReachable: _registration is not null);
        var mutations = new MutationQuotas(() => Loop.Image, configuration.ControllerQuotaWindowsMs, options.Time);
        LocalController Local(Func<Task> catchUp) =>
            new(Loop) { QuorumUpgrade = upgrade, Tasks = tasks, Mutations = mutations, CatchUp = catchUp };

        // The clients of other brokers must not depend on the disks of this one.
        LocalController = Local(() => AwaitAppliedAsync(isBrief: true));
        var own = Local(() => AwaitAppliedAsync(isBrief: false));
        var self = new LocalReplica(identity.ClusterId, identity.NodeId);
        var nearest = new NearestController(
            own, new RemoteController(_member.Controllers, Applied, options.Time), () => _member.Quorum.LatestLeader.Id == identity.NodeId);
        _member.Quorum.LeaderAnnounced += nearest.OnReplaced;
        ActiveController = nearest;
        if (_registration is not null)
        {
            Loop.Subscribe(new ControllerRegistrationWatch(_registration, ActiveController, tasks, _logger));
        }

        BrokerHandlers =
        [
            new AddRaftVoterHandler(self, peer) { Leader = Controllers },
            new RemoveRaftVoterHandler(self, peer) { Leader = Controllers },
            new DescribeQuorumHandler(() => Loop.Quorum, () => Loop.Image) { Leader = Controllers },
            .. ClusterChangesBy(ActiveController),
        ];
    }

    /// <summary>Returns the vitals for the next heartbeat. Set before the node joins.</summary>
    public Func<Vitals?> Vitals { private get; set; } = static () => null;

    /// <summary>Takes the controller's response to the vitals. Set before the node joins.</summary>
    public Action<SicknessNews> OnSicknessNews { private get; set; } = static _ => { };

    /// <inheritdoc cref="BrokerMembership.OnVitalsAccepted"/>
    public Action<long> OnVitalsAccepted { private get; set; } = static _ => { };

    /// <summary>A broker's image keeps in step with its replicas.</summary>
    public MetadataImage Image => _options.Configuration.IsBroker ? _applying.Image : Loop.Image;

    public MetadataImage Committed => Loop.Image;

    public QuorumDescription Quorum => Loop.Quorum;

    /// <summary>The voters with their addresses. A node knows them even without a leader.</summary>
    public Dictionary<int, NodeAddress?> Voters => _member.Quorum.VoterIds().ToDictionary(static id => id, _member.Quorum.AddressOf);

    /// <inheritdoc cref="ControllerLoop.AppliedEnd"/>
    public long AppliedEnd
    {
        get
        {
            // Read first, so that the quorum's image below has at least these records.
            long replayed = Loop.AppliedEnd;
            long applied = Applied.Image.Provenance.LastOffset;
            return applied == Loop.Image.Provenance.LastOffset ? replayed : applied + 1;
        }
    }

    /// <summary>Null unless this controller takes part in a migration from ZooKeeper.</summary>
    private MigrationDriver? Migration { get; }

    public IClusterController LocalController { get; }

    /// <summary>The active controller, wherever it is.</summary>
    public IClusterController ActiveController { get; }

    public IClusterController IsrController => ActiveController;

    /// <summary>The connections to the active controller.</summary>
    public IControllerChannel Controllers => _member.Controllers;

    public UnverifiedCopies Copies => _member.Copies;

    /// <summary>A migrating broker sets that of ZooKeeper mode, whose thread applies the metadata.</summary>
    public MetadataStall Stall { get; set; }

    public SurveyMailbox Survey { get; }

    public MetadataWaitList Applied { get; }

    public bool IsLoaded
    {
        get
        {
            if (!_isLoaded && !Applied.Image.IsEmpty && AppliedEnd >= _member.FirstHighWatermark)
            {
                _isLoaded = true;
            }

            return _isLoaded;
        }
    }

    public IReadOnlyList<IApiHandler> ControllerHandlers =>
    [
        .. _member.Handlers,
        new DescribeQuorumHandler(() => Loop.Quorum, () => Loop.Image),
        .. ClusterChangesBy(LocalController),
    ];

    public IReadOnlyList<IApiHandler> BrokerHandlers { get; }

    public long MigrationLag => Migration?.Lag ?? 0;

    public RetainedLogs? RetainedLogs => null;

    /// <summary>A node keeps a copy of its log whenever it follows a leader that it cannot verify.</summary>
    public TopicsImage VerifiedTopics =>
        MetadataStrays.In(_options.Disk, LogDirectory.FullPath(_options.Configuration.MetadataLogDir)).Any() ? TopicsImage.Empty : Loop.TopicsBeforeStart;

    public long BrokerEpoch => _membership?.BrokerEpoch ?? -1;

    public long? Heartbeats => _membership?.Heartbeats ?? 0;

    public Task Completion => Migration is null ? Loop.Completion : Task.WhenAny(Loop.Completion, Migration.Completion).Unwrap();

    private ControllerLoop Loop { get; }

    public void Subscribe(IMetadataPublisher publisher) => _applying.Subscribe(publisher);

    public async Task StartAsync()
    {
        _applying.Start();
        var wait = new LeaderWait(_options.Configuration, _member, Loop.Post, _options.Threads, _options.Time, _logger);
        await wait.UntilAsync(Loop.StartAsync()).ConfigureAwait(false);
        await _applying.CatchUpAsync().ConfigureAwait(false);
    }

    public async Task JoinAsync(BrokerRegistrationRequest? broker, Action listen, CancellationToken cancellation)
    {
        await RegisterControllerAsync(cancellation).ConfigureAwait(false);
        Migration?.Start();
        if (broker is not null)
        {
            RequireMigration();
            var limits = MembershipOptions.Of(_options.Configuration);
            _membership = new(ActiveController, broker, () => Applied.Image.Provenance.LastOffset, limits, _tasks, _logger)
            {
                IsIdRegistered = () => Applied.Image.Cluster.Broker(broker.BrokerId) is not null,
                LacksDirectories = () => Applied.Image is { Features.MetadataVersion.SupportsDirectoryAssignment: true } image
                    && image.Cluster.Broker(broker.BrokerId) is { Directories.IsEmpty: true },
                Survey = Survey,
                Vitals = Vitals,
                OnSicknessNews = OnSicknessNews,

                // This node's own controller still accepts heartbeats for seconds after it was cut off from the other voters.
                OnVitalsAccepted = sentMs => OnVitalsAccepted(Math.Min(sentMs, Quorum.MajoritySeenAtMs ?? sentMs)),
                IsStuck = () => Stall.WantsFence,
                IsOnlyController = () => _member.IsOnlyVoter,
                LostDirectories = () => DirectoryIds(static directory => !directory.IsOnline),
                CordonedDirectories = () => DirectoryIds(static directory => directory.IsCordoned),
            };
            await _membership.RegisterAsync().WaitAsync(cancellation).ConfigureAwait(false);

            // The registration makes the broker open its replicas.
            await _applying.CatchUpAsync().ConfigureAwait(false);
            await _membership.UnfenceAsync().ConfigureAwait(false);
        }

        await _applying.CatchUpAsync().ConfigureAwait(false);
        listen();

        IEnumerable<Guid> DirectoryIds(Func<LogDirectory, bool> isMeant) =>
            _logs.Directories.Where(isMeant).Select(static directory => directory.Meta?.DirectoryId).OfType<Guid>();
    }

    public Task PublishAgainAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions) => _applying.PublishAgainAsync(partitions);

    public void ReportLostDirectory() => _membership?.SendHeartbeat();

    public async Task LeaveAsync()
    {
        if (_membership is { } membership && !await TryAwaitAsync(membership.LeaveAsync()).ConfigureAwait(false))
        {
            membership.Dispose();
            BrokerLog.LastToStop(_logger);
        }

        // Clients learn from this broker that it no longer leads. A failure of the loop has been reported already.
        await _applying.CatchUpAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task ResignAsync()
    {
        await (Migration?.DrainAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        await _member.ResignAsync().ConfigureAwait(false);
    }

    public long EpochAtStop(OwnRegistration own, long previous) => own.EpochAtStop(BrokerEpoch, previous);

    public void Abandon() => _membership?.Dispose();

    public async ValueTask DisposeAsync()
    {
        _membership?.Dispose();
        await Loop.DisposeAsync().ConfigureAwait(false);
        await _applying.DisposeAsync().ConfigureAwait(false);
        await (Migration?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        await _member.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Waits until a committed change is applied, but only briefly once the loop is stuck.</summary>
    private async Task AwaitAppliedAsync(bool isBrief)
    {
        // Nothing is queued then. The pause keeps a caller that looks for its change from repeating it at once.
        Task applied = Stall.IsStuck ? _tasks.DelayAsync(RemoteController.MaxLag) : _applying.CatchUpAsync();
        do
        {
            await applied.WaitAsync(RemoteController.MaxLag, _options.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!applied.IsCompleted && !isBrief && !Stall.IsStuck);
    }

    private IApiHandler[] ClusterChangesBy(IClusterController controller) =>
    [
        new UpdateFeaturesHandler(controller, _options.Time),
        new UnregisterBrokerHandler(controller),
        new UnregisterControllerHandler(controller, () => Image, id => Quorum.Voters.Any(voter => voter.NodeId == id)),
    ];

    /// <summary>A quorum that only shares its id with a cluster on ZooKeeper has none of that cluster's topics.</summary>
    private void RequireMigration()
    {
        if (Loop.Image is { IsEmpty: false, Features.Migration: MigrationState.None } && _logs.Directories.FirstOrDefault(static directory => directory.Meta?.IsOfZooKeeperMode == true) is { } old)
        {
            throw new BrokerStartException($"{old.DirectoryPath} belongs to a cluster on ZooKeeper, but the controllers were started without zookeeper.metadata.migration.enable.");
        }
    }

    private async Task<bool> TryFenceAsync(int brokerId, long epoch)
    {
        try
        {
            return await Loop.SubmitAsync((controller, _) => controller.FenceEndedBroker(brokerId, epoch)).ConfigureAwait(false);
        }
        catch (RaftStorageException)
        {
            // Another node is the active controller, and checks this too.
            return false;
        }
    }

    /// <summary>Tells the cluster where this controller listens. The active controller has registered itself.</summary>
    /// <exception cref="ControllerUnavailableException">There was no active controller for as long as a broker would wait for one.</exception>
    private async Task RegisterControllerAsync(CancellationToken cancellation)
    {
        long began = _options.Time.GetTimestamp();
        while (_registration is { } registration && !_member.Quorum.Leader.IsLeader(registration.ControllerId))
        {
            try
            {
                await ActiveController.RegisterControllerAsync(registration).WaitAsync(cancellation).ConfigureAwait(false);
                return;
            }
            catch (ControllerUnavailableException) when (_options.Time.GetElapsedTime(began) < MembershipOptions.Of(_options.Configuration).JoinLimit)
            {
                // That took several seconds, so another controller, or this one, may have been elected by now.
            }
        }
    }

    /// <summary>
    /// Waits for something that needs a controller. Returns false as soon as it is clear that there will be none, because all other voters have stopped.
    /// </summary>
    private async Task<bool> TryAwaitAsync(Task work)
    {
        using var over = new CancellationTokenSource();
        Task vacant = _member.WhenVacantAsync(over.Token);
        if (await Task.WhenAny(work, vacant).ConfigureAwait(false) != work)
        {
            return false;
        }

        await _options.Threads.CancelAsync(over).ConfigureAwait(false);
        await work.ConfigureAwait(false);
        return true;
    }
}
