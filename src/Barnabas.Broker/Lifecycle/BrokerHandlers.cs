using Barnabas.Broker.Authorization;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configs;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Credentials;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Groups;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Offsets;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>The handlers of all implemented APIs, created once for each broker. Immutable.</summary>
internal sealed class BrokerHandlers
{
    /// <param name="identity">This broker.</param>
    /// <param name="configuration">Its settings.</param>
    /// <param name="partitions">The partitions that it hosts.</param>
    /// <param name="logs">Their logs.</param>
    /// <param name="replication">What copies them.</param>
    /// <param name="metadata">Has the metadata, and the way to the active controller.</param>
    /// <param name="groups">The groups that it coordinates.</param>
    /// <param name="transactions">The transactions that it coordinates.</param>
    /// <param name="monitor">Has the history.</param>
    /// <param name="options">Clock and logging.</param>
    /// <param name="random">For the ids of fetch sessions.</param>
    public BrokerHandlers(
        BrokerIdentity identity,
        CurrentConfiguration configuration,
        PartitionTable partitions,
        LogManager logs,
        ReplicationParts replication,
        INodeMetadata metadata,
        GroupCoordinator groups,
        TransactionParts transactions,
        NodeMonitor monitor,
        BrokerOptions options,
        Random random)
    {
        Func<MetadataImage> image = () => metadata.Image;
        Func<BrokerConfiguration> current = () => configuration.Value;
        var time = options.Time;
        var controller = metadata.ActiveController;
        var loggers = new LoggerConfigs(LoggerLevels.Of(options.Logging));
        var creation = new AutoTopicCreation(controller, current, time);
        var sessions = new FetchSessionCache(configuration.Value.MaxIncrementalFetchSessionCacheSlots, time, random);
        var authorizer = AuthorizerSettings.Of(configuration.Value) is { } settings
            ? new Authorizer(settings, () => metadata.IsLoaded ? metadata.Image : null, options.Logging.CreateLogger(AuditLog.Name))
            : null;
        Quotas = new(image, configuration.Value.QuotaWindowNum, configuration.Value.QuotaWindowMs, options.Threads, time);
        var tokens = configuration.Value.TokenSettings;
        var hints = new LeaderHints(image);
        IApiHandler[] handlers =
        [
            new ProduceHandler(partitions) { Transactions = transactions.Gate, Hints = hints },
            new FetchHandler(
                new FetchReader(partitions),
                sessions,
                new FetchDownConverter(options.Logging.CreateLogger<FetchDownConverter>()),
                configuration.Value.FetchMaxBytes,
                time)
            {
                Followers = replication.Followers,
                Throttle = replication.Throttles.Leader,
                Hints = hints,
            },
            new ListOffsetsHandler(partitions),
            new DeleteRecordsHandler(partitions),
            new OffsetForLeaderEpochHandler(partitions),
            new DescribeProducersHandler(partitions),
            new InitProducerIdHandler(transactions.ProducerIds)
            {
                Transactions = transactions.Coordinator,
                LongestTimeoutMs = () => current().TransactionMaxTimeoutMs,
            },
            .. transactions.Handlers,
            new MetadataHandler(identity, image, current, creation),
            new DescribeTopicPartitionsHandler(image, current),
            new DescribeConfigsHandler(identity, image, current, loggers),
            new ListConfigResourcesHandler(image),
            new DescribeLogDirsHandler(logs, current),
            new AlterReplicaLogDirsHandler(replication.Moves),
            new FindCoordinatorHandler(groups, transactions.Coordinator, image, creation),
            new JoinGroupHandler(groups),
            new SyncGroupHandler(groups),
            new HeartbeatHandler(groups),
            new LeaveGroupHandler(groups),
            new OffsetCommitHandler(groups, image),
            new OffsetFetchHandler(groups, image),
            new OffsetDeleteHandler(groups, image),
            new ListGroupsHandler(groups),
            new DescribeGroupsHandler(groups),
            new DeleteGroupsHandler(groups),
            new ConsumerGroupHeartbeatHandler(groups),
            new ConsumerGroupDescribeHandler(groups),
            new DescribeAclsHandler(image),
            new DescribeClientQuotasHandler(image),
            new DescribeUserScramCredentialsHandler(image),
            new DescribeDelegationTokenHandler(image, tokens),
            new SaslHandshakeHandler(),
            new SaslAuthenticateHandler(),
        ];
        Broker = WithApiVersions(
            [
                .. handlers,
                .. AdministrationBy(controller, isOfController: false),
                .. metadata.BrokerHandlers,
                monitor.WithHistory(new DescribeClusterHandler(identity, image, ClusterEndpointType.Broker)),
            ],
            image,
            () => metadata.Quorum.KRaftVersion,
            Wrap);
        if (metadata is not QuorumMetadata { LocalController: var localController } quorum)
        {
            Controller = new([]);
            return;
        }

        var ofControllers = handlers.Where(static handler => handler.Key != ApiKey.Fetch && ApiTable.Find(handler.Key)!.Listeners.HasFlag(ApiListeners.Controller));
        Controller = WithApiVersions(
            [
                .. ofControllers,
                .. AdministrationBy(localController, isOfController: true),
                new DescribeClusterHandler(identity, image, ClusterEndpointType.Controller),
                new DescribeQuorumHandler(() => metadata.Quorum, image),
                new BrokerRegistrationHandler(identity, localController),
                new BrokerHeartbeatHandler(localController),
                new ControllerRegistrationHandler(localController),
                new AssignReplicasToDirsHandler(localController),
                new AlterPartitionHandler(localController),
                new AllocateProducerIdsHandler(localController),
                new EnvelopeHandler(() => Controller!),
                .. quorum.QuorumHandlers,
            ],
            image,
            () => metadata.Quorum.KRaftVersion,
            Wrap);

        IApiHandler Wrap(IApiHandler handler) => options.Decorate(authorizer is null ? handler : new GuardedHandler(handler, authorizer));

        // Brokers pass these requests on to the active controller; controllers do not.
        IApiHandler[] AdministrationBy(IClusterController decider, bool isOfController) =>
        [
            new CreateTopicsHandler(decider, time),
            new DeleteTopicsHandler(decider, time),
            new CreatePartitionsHandler(decider, time),
            new AlterConfigsHandler(identity, decider, image, current, loggers, time) { IsOfController = isOfController, FaultOf = configuration.FaultOf },
            new IncrementalAlterConfigsHandler(identity, decider, image, current, loggers, time) { IsOfController = isOfController, FaultOf = configuration.FaultOf },
            .. metadata is QuorumMetadata ? [new UpdateFeaturesHandler(decider, time), new UnregisterBrokerHandler(decider)] : Array.Empty<IApiHandler>(),
            new ElectLeadersHandler(decider, time),
            new AlterPartitionReassignmentsHandler(decider, time),
            new ListPartitionReassignmentsHandler(decider, time),
            new CreateAclsHandler(decider),
            new DeleteAclsHandler(decider),
            new AlterClientQuotasHandler(decider),
            new AlterUserScramCredentialsHandler(decider),
            new CreateDelegationTokenHandler(decider, tokens),
            new RenewDelegationTokenHandler(decider, tokens),
            new ExpireDelegationTokenHandler(decider, tokens),
        ];
    }

    /// <summary>Handlers of the client listeners.</summary>
    public HandlerTable Broker { get; }

    /// <summary>Handlers of the controller listeners.</summary>
    public HandlerTable Controller { get; }

    /// <summary>What the clients of this node have used of their quotas.</summary>
    public ClientQuotas Quotas { get; }

    private static HandlerTable WithApiVersions(IEnumerable<IApiHandler> handlers, Func<MetadataImage> image, Func<short> kraftVersion, Func<IApiHandler, IApiHandler> decorate)
    {
        HandlerTable? table = null;
        table = new(handlers.Append(new ApiVersionsHandler(() => table!, image) { KRaftVersion = kraftVersion }).Select(decorate));
        return table;
    }
}
