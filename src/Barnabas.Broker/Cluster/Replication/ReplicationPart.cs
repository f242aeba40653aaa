using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.History;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// The replicas of this broker and their replication: fetchers for those that it follows, ISR checks for those that it leads, and moves between its log
/// directories.
/// </summary>
internal sealed partial class ReplicationPart : BackgroundPart
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ReplicaFetchers _fetchers;
    private readonly IsrProposals _proposals;
    private readonly FollowerReminders _reminders;
    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly StoragePart _storage;
    private readonly LeaderMoves _leaders;
    private readonly PeerLinks _successorLinks;
    private readonly SuccessorInquiry _successors;
    private readonly ReplicaMetrics _metrics;
    private readonly InheritedLimits _limits;
    private readonly ILogger _logger;

    public ReplicationPart(NodeContext node, NodeLinks links, StoragePart storage, MetadataPart metadata, RemoteTier? tier)
        : base(node.NewTasks(node.Logging.CreateLogger<ReplicationPart>()))
    {
        (_node, _metadata, _storage) = (node, metadata, storage);
        Tier = tier;
        _leaders = links.Leaders;
        _logger = node.Logging.CreateLogger<ReplicationPart>();
        if (node.Configuration.ReplicaSelectorClass is { Length: > 0 } selector && !RackAwareSelection.IsNamed(selector))
        {
            LogUnknownSelector(_logger, selector);
        }

        var (source, logs, withdrawn) = (metadata.Source, storage.Logs, storage.Withdrawn);
        Partitions.IsElsewhere = (topic, id, index) => (topic is null ? source.Image.Topics.Find(id) : source.Image.Topics.Find(topic))?.Partition(index) is not null;
        node.History.Appends = topic => Partitions.FindTopic(topic, Guid.Empty)?.AppendTimes ?? [];
        Traffic = new(node.Instruments, Partitions);
        _metrics = new(node.Id, Partitions, metadata.Image);
        Throttles = new(node.Current, node.Time);
        _proposals = new(node.Id, Epoch, source.IsrController, Tasks, _logger);
        var silent = new SilentLeaders(metadata.Image, node.Time);
        _fetchers = new(FetcherOptions(links, silent), Tasks, node.NewRandom(), _logger);
        Links = new(ActiveEpochOf);
        Followers = new(ActiveEpochOf) { Links = Links };
        Lease = new(node.Configuration.BrokerSessionTimeoutMs);
        Hold = new(node.Threads);
        _reminders = new(Followers.Hurry, node.Time);
        string listener = node.Configuration.InterBrokerListenerName;
        _successorLinks = new PeerLinks(listener, links.To(listener, $"broker-{node.Id}-predecessor", _logger), Tasks, new Random(node.Options.Seed));
        _successors = new SuccessorInquiry(node.Id, new PeerQuestions(node.Id, _successorLinks, metadata.Image, node.Time), metadata.Image, Tasks);
        var homes = new ReplicaHomes(node.Id, logs, Report);
        string? metadataDirectory = node.Configuration.ZooKeeper.HasMetadataLog ? node.Configuration.MetadataLogDir : null;
        var foreign = new ForeignLogs(node.Id, logs, homes, storage.Context.Disk, metadataDirectory);
        Directories = new(node.Id, Epoch, Partitions, withdrawn, logs, homes, source.ActiveController, Tasks, _logger);
        var disks = new FullDisks(logs);
        Unhealthy = new(Partitions, logs, storage.Context.Watch, node.Configuration.LogDirFailureTimeoutMs);
        Handover = new(
            node.Id,
            Partitions,
            disks,
            Unhealthy,
            withdrawn,
            replicas =>
            {
                Directories.Report(replicas);
                source.ReportLostDirectory();
            },
            _logger);
        var stalled = new StalledReplicas(logs, storage.Context.Watch);
        var catchUps = new StoreCatchUps(source.PublishAgainAsync, storage.Context.Threads, Tasks);
        Publisher = new(
            ContextOfReplicas(disks), Partitions, withdrawn, logs, homes, foreign, stalled, storage.Context.Disk, _fetchers, catchUps, node.Current,
            source.RetainedLogs, _logger)
        {
            Replaced = new ReplacedDisks(node.Configuration, logs, storage.Context.Disk),
            VerifiedTopics = () => source.VerifiedTopics,
        };
        _limits = new(node.Current, storage.Context.Disk, LogDirectory.FullPath(node.Configuration.MetadataLogDir), _logger);
        node.Current.EndangersTopic = _limits.Pauses;
        Moves = new(Partitions, logs, node.Current, Throttles.Directories, Directories.Report, Tasks, Report, _logger);
        Tasks.Every("checking the followers", CheckInterval, CheckFollowers);
        Tasks.Every("handing over stalled replicas", CheckInterval, CheckStalls);
        node.Checks.Add("its disks", new StorageCheck(storage, Unhealthy, () => source.Image, metadataDirectory).RunAsync);
        node.Checks.AddInstant("the partitions that it leads", new LeadershipCheck(Partitions, Publisher, () => source.Image).Run);
        node.Checks.AddInstant("the leaders that it follows", silent.Check);
        node.Checks.AddInstant("the limits of protected topics", _limits.Report);
        node.Checks.AddInstant("its traffic", Traffic.Report);
    }

    public PartitionTable Partitions { get; } = new();

    /// <summary>Null if this broker has no remote store.</summary>
    public RemoteTier? Tier { get; }

    public UnhealthyReplicas Unhealthy { get; }

    public TrafficMetrics Traffic { get; }

    /// <summary>The followers that wait for records of this broker.</summary>
    public FollowerPolls Followers { get; }

    public FollowerChecks Checks { get; } = new();

    public FollowerLinks Links { get; }

    public LeaderLease Lease { get; }

    public WriteHold Hold { get; }

    /// <summary>The replication throttles.</summary>
    public ReplicationThrottles Throttles { get; }

    /// <summary>Gives the replicas of this broker their roles.</summary>
    public PartitionPublisher Publisher { get; }

    /// <summary>Tells the controller which log directory holds which replica.</summary>
    public DirectoryReporter Directories { get; }

    /// <summary>Hands replicas that cannot be written to other brokers.</summary>
    public ReplicaHandover Handover { get; }

    /// <summary>The replicas that are being moved to another log directory of this broker.</summary>
    public ReplicaMoves Moves { get; }

    public override IEnumerable<IMetadataPublisher> Subscribers =>
    [
        _leaders,
        Throttles,
        _metadata.Hosting.Before(_limits),
        _metadata.Hosting.Before(new AbsencePublisher(_node.Id, _storage.Logs, Partitions, Publisher)),
        _metadata.Hosting.Before(Directories),
        _metadata.Hosting.Before(Moves),
        _node.OnLiveChange(Count),
    ];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) =>
        site.IsOfController ? [new AlterPartitionHandler(site.Controller)] : [new AlterReplicaLogDirsHandler(Moves)];

    public override void DeclareMetrics(Instruments instruments)
    {
        if (_node.Configuration.IsBroker)
        {
            _metrics.Declare(instruments, _storage.Logs);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        // A new role would start another fetcher.
        _metadata.Hosting.Close();
        _reminders.Dispose();
        await _fetchers.DisposeAsync().ConfigureAwait(false);
        await _successorLinks.DisposeAsync().ConfigureAwait(false);
    }

    private long Epoch() => _metadata.Own.Epoch;

    private long? ActiveEpochOf(int brokerId) =>
        _metadata.Image().Cluster.Broker(brokerId) is { Fenced: false, InControlledShutdown: false } broker && (brokerId != _node.Id || broker.Epoch == Epoch())
            ? broker.Epoch
            : null;

    private void Report(PartitionEvent happened) => happened.Report(_logger, _node.History.Add);

    private ReplicaFetchersOptions FetcherOptions(NodeLinks links, SilentLeaders silent)
    {
        var configuration = _node.Configuration;
        return new()
        {
            ListenerName = configuration.InterBrokerListenerName,
            FetchersPerLeader = configuration.NumReplicaFetchers,
            Throttle = Throttles.Follower,
            Silent = silent,
            Link = links.To(configuration.InterBrokerListenerName, $"broker-{_node.Id}-fetcher", _logger) with
            {
                // The fetchers log which leader they cannot follow.
                FailureLevel = LogLevel.Debug,
                Connection = links.Connection with
                {
                    HasOwnThread = true,
                    RequestTimeout = TimeSpan.FromMilliseconds(configuration.ReplicaSocketTimeoutMs),
                    ReceiveBufferBytes = configuration.ReplicaSocketReceiveBufferBytes,
                },
            },
            Plan = new()
            {
                BrokerId = _node.Id,
                BrokerEpoch = Epoch,
                IsWithdrawn = _storage.Withdrawn.CannotCopy,
                SkipsUploaded = () => _node.Current.Value.Get(TieredStorageConfigs.FollowerFetchLastTieredOffsetEnable),
                MaxWaitMs = configuration.ReplicaFetchWaitMaxMs,
                MinBytes = configuration.ReplicaFetchMinBytes,
                MaxBytes = configuration.ReplicaFetchResponseMaxBytes,
                PartitionMaxBytes = configuration.ReplicaFetchMaxBytes,
                BackoffMs = configuration.ReplicaFetchBackoffMs,
            },
        };
    }

    private ReplicationContext ContextOfReplicas(FullDisks disks) => new()
    {
        BrokerId = _node.Id,
        Time = _node.Time,
        Tasks = Tasks,
        MaxLagMs = _node.Configuration.ReplicaLagTimeMaxMs,
        ActiveEpochOf = ActiveEpochOf,
        IsAbsent = _storage.Logs.Absent.Contains,
        BrokerEpochsMayFall = _node.Configuration.ZooKeeper.IsMigrating,
        ReassignmentsEndInSteps = _node.Configuration.ZooKeeper.ReassignmentsEndInSteps,
        Propose = _proposals.Add,
        Tier = Tier,
        RemoteReads = Tier is null ? null : new RemoteReads(Tier, _node.Current, Tasks),
        Traffic = Traffic,
        History = _node.History,
        Report = Report,
        Hurry = Followers.Hurry,
        Remind = _reminders.Add,
        Checks = Checks,
        CatchUpFlushes = new CatchUpFlushes(Tasks.Threads, _node.Time),
        Lease = Lease,
        Hold = Hold,
        AskSuccessor = _successors.CommittedEndAsync,
        Sickness = new SickFollowers(_node.Id, Links, id => _metadata.Image().Cluster.Broker(id)?.Rack),
        OnRefused = disks.OnRefused,
        OnDamaged = Unhealthy.OnDamaged,
        IsWithdrawn = _storage.Withdrawn.Contains,
        IsMetadataUnverified = () => _node.Current.IsMetadataUnverified,
        Throttle = Throttles.Leader,
        ReplicaNear = RackAwareSelection.IsNamed(_node.Configuration.ReplicaSelectorClass)
            ? (rack, followers) => RackAwareSelection.Choose(_metadata.Image().Cluster, rack, _node.Id, followers)
            : null,
    };

    private void Count(MetadataChange change)
    {
        foreach (Guid deleted in change.Delta.Topics?.DeletedTopics.Keys ?? [])
        {
            Traffic.Forget(deleted);
        }

        foreach (var (old, now) in TopicEvents.ChangedPartitions(change))
        {
            _metrics.OnChanged(old, now);
        }
    }

    private void CheckStalls()
    {
        _metadata.Source.Stall.Check();
        Handover.CheckStalls(_metadata.Source.Committed.Topics);
    }

    private void CheckFollowers() => Checks.Run((partition, failure) => LogCheckFailed(_logger, failure, partition.Id));

    [LoggerMessage(Level = LogLevel.Error, Message = "The followers of {Partition} could not be checked; retrying in a second")]
    private static partial void LogCheckFailed(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(Level = LogLevel.Warning, Message = "replica.selector.class is {Selector}, but only RackAwareReplicaSelector is built in: consumers read from leaders")]
    private static partial void LogUnknownSelector(ILogger logger, string selector);
}
