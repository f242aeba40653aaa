using Barnabas.Broker.Configuration;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.History;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>
/// What copies partitions: fetchers for those that this broker follows, the check of the followers of those that it leads, and moves between its directories. Owned by
/// <see cref="BrokerParts"/>.
/// </summary>
internal sealed partial class ReplicationParts : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ReplicaFetchers _fetchers;
    private readonly IsrProposals _proposals;
    private readonly FollowerReminders _reminders;
    private readonly PartitionTable _partitions;
    private readonly ILogger _logger;
    private readonly ITimer _check;
    private IsolationWatch? _isolation;

    public ReplicationParts(
        BrokerOptions options,
        NodeLinks links,
        OwnRegistration own,
        PartitionTable partitions,
        WithdrawnReplicas withdrawn,
        LogManager logs,
        INodeMetadata metadata,
        CurrentConfiguration current,
        NodeMonitor monitor,
        Random random)
    {
        var configuration = options.Configuration;
        int brokerId = configuration.NodeId;
        var time = options.Time;
        var logger = new HistoryLogging(options.Logging, monitor.History).CreateLogger<ReplicationParts>();
        if (configuration.ReplicaSelectorClass is { Length: > 0 } selector && !RackAwareSelection.IsNamed(selector))
        {
            LogUnknownSelector(logger, selector);
        }

        (_partitions, _logger) = (partitions, logger);
        long Epoch() => own.Epoch;
        MetadataImage Image() => metadata.Image;
        partitions.IsElsewhere = (topic, id, index) => (topic is null ? Image().Topics.Find(id) : Image().Topics.Find(topic))?.Partition(index) is not null;
        Throttles = new(current, time);
        _proposals = new(brokerId, Epoch, metadata.IsrController, options.Threads, time, logger);
        _fetchers = new(
            new()
            {
                ListenerName = configuration.InterBrokerListenerName,
                FetchersPerLeader = configuration.NumReplicaFetchers,
                Throttle = Throttles.Follower,
                Link = links.To(configuration.InterBrokerListenerName, $"broker-{brokerId}-fetcher", logger) with
                {
                    // The fetchers say themselves whom they cannot follow.
                    FailureLevel = LogLevel.Debug,
                    Connection = new KafkaConnectionOptions
                    {
                        HasOwnThread = true,
                        Threads = options.Threads,
                        RequestTimeout = TimeSpan.FromMilliseconds(configuration.ReplicaSocketTimeoutMs),
                        ReceiveBufferBytes = configuration.ReplicaSocketReceiveBufferBytes,
                    },
                },
                Plan = new()
                {
                    BrokerId = brokerId,
                    BrokerEpoch = Epoch,
                    IsWithdrawn = withdrawn.Contains,
                    MaxWaitMs = configuration.ReplicaFetchWaitMaxMs,
                    MinBytes = configuration.ReplicaFetchMinBytes,
                    MaxBytes = configuration.ReplicaFetchResponseMaxBytes,
                    PartitionMaxBytes = configuration.ReplicaFetchMaxBytes,
                    BackoffMs = configuration.ReplicaFetchBackoffMs,
                },
            },
            options.Threads,
            time,
            random,
            logger);
        _reminders = new(Followers.Hurry, time);
        Directories = new(brokerId, Epoch, partitions, withdrawn, logs, metadata.ActiveController, logger);
        var disks = new FullDisks(logs, options.Disk);
        Handover = new(
            brokerId,
            partitions,
            disks,
            withdrawn,
            replicas =>
            {
                Directories.Report(replicas);
                metadata.ReportLostDirectory();
            },
            logger);
        Publisher = new(
            new()
            {
                BrokerId = brokerId,
                Time = time,
                MaxLagMs = configuration.ReplicaLagTimeMaxMs,
                ActiveEpochOf = id => Image().Cluster.Broker(id) is { Fenced: false, InControlledShutdown: false } broker && (id != brokerId || broker.Epoch == own.Epoch)
                    ? broker.Epoch
                    : null,
                BrokerEpochsMayFall = configuration.ZooKeeper.IsMigrating,
                Propose = _proposals.Add,
                Traffic = monitor.Traffic,
                History = monitor.History,
                Hurry = Followers.Hurry,
                Reminders = _reminders,
                OnRefused = disks.OnRefused,
                Throttle = Throttles.Leader,
                ReplicaNear = RackAwareSelection.IsNamed(configuration.ReplicaSelectorClass)
                    ? (rack, followers) => RackAwareSelection.Choose(Image().Cluster, rack, brokerId, followers)
                    : null,
            },
            partitions,
            withdrawn,
            logs,
            _fetchers,
            current,
            metadata.RetainedLogs,
            logger);
        Moves = new(partitions, logs, current, Throttles.Directories, Directories.Report, options.Threads, time, logger);
        _check = time.CreateTimer(_ => CheckFollowers(), null, CheckInterval, CheckInterval);
    }

    /// <summary>The followers that wait for records of this broker.</summary>
    public FollowerPolls Followers { get; } = new();

    /// <summary>The limits of what is copied.</summary>
    public ReplicationThrottles Throttles { get; }

    /// <summary>Gives the replicas of this broker their roles.</summary>
    public PartitionPublisher Publisher { get; }

    /// <summary>Tells the controller which log directory holds which replica.</summary>
    public DirectoryReporter Directories { get; }

    /// <summary>Leaves replicas that cannot be written to other brokers.</summary>
    public ReplicaHandover Handover { get; }

    /// <summary>The replicas that are on their way to another log directory of this broker.</summary>
    public ReplicaMoves Moves { get; }

    /// <summary>Starts the <see cref="IsolationWatch"/> of a broker that has joined its cluster.</summary>
    public void WatchIsolation(BrokerOptions options, QuorumMetadata quorum, SocketServer clients) => _isolation = new(
        () => quorum.Heartbeats + Followers.Fetches,
        () => quorum.Image.Topics.ById.Values.Any(topic => topic.Partitions.Any(partition => partition.Leader == options.Configuration.NodeId && partition.Isr.Length > 1)),
        () => clients.Disconnect(static _ => true, CloseCause.SentAway, "this broker is cut off from its cluster"),
        options.Configuration.BrokerSessionTimeoutMs,
        options.Time,
        options.Logging.CreateLogger<IsolationWatch>());

    /// <summary>Ends all copying. Call it when the metadata does not change any more.</summary>
    public async ValueTask DisposeAsync()
    {
        await _check.DisposeAsync().ConfigureAwait(false);
        await (_isolation?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        _proposals.Dispose();
        _reminders.Dispose();
        await Moves.DisposeAsync().ConfigureAwait(false);
        await _fetchers.DisposeAsync().ConfigureAwait(false);
    }

    private void CheckFollowers()
    {
        foreach (var topic in _partitions.Topics)
        {
            foreach (var partition in topic.Hosted)
            {
                try
                {
                    partition.CheckFollowers();
                }
                catch (Exception failure)
                {
                    LogCheckFailed(_logger, failure, partition.Id);
                }
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The followers of {Partition} could not be checked; the broker tries again in a second")]
    private static partial void LogCheckFailed(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(Level = LogLevel.Warning, Message = "replica.selector.class is {Selector}, but only RackAwareReplicaSelector is built in: consumers read from leaders")]
    private static partial void LogUnknownSelector(ILogger logger, string selector);
}
