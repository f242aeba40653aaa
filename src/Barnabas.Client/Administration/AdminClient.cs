using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Telemetry;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Administration;

/// <summary>Administers a cluster. Connects on the first call. Disposing it aborts the calls in progress. Thread-safe.</summary>
public sealed class AdminClient : IAdminClient
{
    /// <summary>In a larger cluster, many of the connections that <see cref="AdminOptions.AsksAllBrokers"/> opens would stay unused.</summary>
    private const int MaxBrokersToConnect = 12;

    private readonly ClusterClient _cluster;
    private readonly MetricsPusher _pusher;
    private readonly ClusterCalls _clusters;
    private readonly LogDirCalls _logDirs;
    private readonly QuorumCalls _quorum;
    private readonly TopicCalls _topics;
    private readonly TopicDescriptionCalls _topicDescriptions;
    private readonly OffsetCalls _offsets;
    private readonly ConfigCalls _configs;
    private readonly GroupListCalls _groupLists;
    private readonly GroupDescriptionCalls _groupDescriptions;
    private readonly ClassicGroupCalls _classicGroups;
    private readonly GroupCalls _groups;
    private readonly GroupOffsetCalls _groupOffsets;
    private readonly ShareGroupCalls _shareGroups;
    private readonly StreamsGroupCalls _streamsGroups;
    private readonly ReassignmentCalls _reassignments;
    private readonly AclCalls _acls;
    private readonly QuotaCalls _quotas;
    private readonly ScramCalls _scram;
    private readonly DelegationTokenCalls _tokens;
    private readonly TransactionCalls _transactions;

    /// <summary>Creates an admin client, which connects on its first call.</summary>
    /// <exception cref="ClientConfigurationException">An option is invalid.</exception>
    public AdminClient(AdminOptions options)
        : this(options, RandomFactory.New())
    {
    }

    internal AdminClient(AdminOptions options, Random random)
    {
        AdminTable.Table.Start(options, options.Logging.CreateLogger<AdminClient>());
        _cluster = ClusterOf(options, new Random(random.Next()));
        _pusher = new(options, _cluster, new("admin.client"), options.Logging.CreateLogger<AdminClient>());
        if (options.AsksAllBrokers)
        {
            _cluster.Updated += ConnectToAllBrokers;
        }

        var runner = new CallRunner(_cluster, options, random);
        _clusters = new(runner);
        _logDirs = new(runner);
        _quorum = new(runner);
        _topics = new(runner);
        _topicDescriptions = new(runner);
        _offsets = new(runner);
        _configs = new(runner);
        _groupLists = new(runner);
        _groupDescriptions = new(runner);
        _classicGroups = new(runner);
        _groups = new(runner, _groupDescriptions);
        _groupOffsets = new(runner);
        _shareGroups = new(runner);
        _streamsGroups = new(runner);
        _reassignments = new(runner);
        _acls = new(runner);
        _quotas = new(runner);
        _scram = new(runner);
        _tokens = new(runner);
        _transactions = new(runner);
    }

    /// <inheritdoc/>
    public Task<ClusterDescription> DescribeClusterAsync(DescribeClusterOptions? options = null, CancellationToken cancellation = default) =>
        _clusters.DescribeAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<TopicListing>> ListTopicsAsync(ListTopicsOptions? options = null, CancellationToken cancellation = default) =>
        _topicDescriptions.ListAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, TopicDescription>> DescribeTopicsAsync(IEnumerable<string> names, DescribeTopicsOptions? options = null, CancellationToken cancellation = default) =>
        _topicDescriptions.DescribeAsync(names, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<Guid, TopicDescription>> DescribeTopicsAsync(IEnumerable<Guid> ids, DescribeTopicsOptions? options = null, CancellationToken cancellation = default) =>
        _topicDescriptions.DescribeAsync(ids, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, CreatedTopic>> CreateTopicsAsync(IEnumerable<NewTopic> topics, AlterationOptions? options = null, CancellationToken cancellation = default) =>
        _topics.CreateAsync(topics, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> DeleteTopicsAsync(IEnumerable<string> names, CallOptions? options = null, CancellationToken cancellation = default) =>
        _topics.DeleteAsync(names, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<Guid, Done>> DeleteTopicsAsync(IEnumerable<Guid> ids, CallOptions? options = null, CancellationToken cancellation = default) =>
        _topics.DeleteAsync(ids, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> CreatePartitionsAsync(IReadOnlyDictionary<string, NewPartitions> topics, AlterationOptions? options = null, CancellationToken cancellation = default) =>
        _topics.CreatePartitionsAsync(topics, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, long>> DeleteRecordsAsync(IReadOnlyDictionary<TopicPartition, long> before, CallOptions? options = null, CancellationToken cancellation = default) =>
        _offsets.DeleteRecordsAsync(before, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, ListedOffset>> ListOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetSpec> partitions, ListOffsetsOptions? options = null, CancellationToken cancellation = default) =>
        _offsets.ListAsync(partitions, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, ImmutableArray<ActiveProducer>>> DescribeProducersAsync(IEnumerable<TopicPartition> partitions, DescribeProducersOptions? options = null, CancellationToken cancellation = default) =>
        _offsets.DescribeProducersAsync(partitions, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<ConfigResource, ConfigDescription>> DescribeConfigsAsync(IEnumerable<ConfigResource> resources, DescribeConfigsOptions? options = null, CancellationToken cancellation = default) =>
        _configs.DescribeAsync(resources, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<ConfigResource, Done>> IncrementalAlterConfigsAsync(IReadOnlyDictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations, AlterationOptions? options = null, CancellationToken cancellation = default) =>
        _configs.AlterAsync(alterations, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<ConfigResource, Done>> AlterConfigsAsync(IReadOnlyDictionary<ConfigResource, IReadOnlyDictionary<string, string>> configs, AlterationOptions? options = null, CancellationToken cancellation = default) =>
        _configs.ReplaceAsync(configs, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<ConfigResource>> ListConfigResourcesAsync(IReadOnlyCollection<ConfigResourceType>? types = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _configs.ListAsync(types ?? [], options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<int, ImmutableArray<LogDirectory>>> DescribeLogDirsAsync(IEnumerable<int> brokers, CallOptions? options = null, CancellationToken cancellation = default) =>
        _logDirs.DescribeAsync(brokers, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartitionReplica, ReplicaLogDirs>> DescribeReplicaLogDirsAsync(IEnumerable<TopicPartitionReplica> replicas, CallOptions? options = null, CancellationToken cancellation = default) =>
        _logDirs.DescribeReplicasAsync(replicas, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartitionReplica, Done>> AlterReplicaLogDirsAsync(IReadOnlyDictionary<TopicPartitionReplica, string> paths, CallOptions? options = null, CancellationToken cancellation = default) =>
        _logDirs.AlterReplicasAsync(paths, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<int, ImmutableArray<ApiVersionRange>>> DescribeApiVersionsAsync(IEnumerable<int> brokers, CallOptions? options = null, CancellationToken cancellation = default) =>
        _clusters.DescribeApiVersionsAsync(brokers, options, cancellation);

    /// <inheritdoc/>
    public Task<QuorumDescription> DescribeMetadataQuorumAsync(CallOptions? options = null, CancellationToken cancellation = default) =>
        _quorum.DescribeQuorumAsync(options, cancellation);

    /// <inheritdoc/>
    public Task AddRaftVoterAsync(int voter, Guid directory, IReadOnlyCollection<QuorumEndpoint> endpoints, RaftVoterOptions? options = null, CancellationToken cancellation = default) =>
        _quorum.AddVoterAsync(voter, directory, endpoints, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task RemoveRaftVoterAsync(int voter, Guid directory, RaftVoterOptions? options = null, CancellationToken cancellation = default) =>
        _quorum.RemoveVoterAsync(voter, directory, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<FeatureDescription> DescribeFeaturesAsync(DescribeFeaturesOptions? options = null, CancellationToken cancellation = default) =>
        _quorum.DescribeFeaturesAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> UpdateFeaturesAsync(IReadOnlyDictionary<string, FeatureUpdate> updates, AlterationOptions? options = null, CancellationToken cancellation = default) =>
        _quorum.UpdateFeaturesAsync(updates, options, cancellation);

    /// <inheritdoc/>
    public Task UnregisterBrokerAsync(int broker, CallOptions? options = null, CancellationToken cancellation = default) =>
        _clusters.UnregisterAsync(broker, options, cancellation);

    /// <inheritdoc/>
    public Task UnregisterControllerAsync(int controller, CallOptions? options = null, CancellationToken cancellation = default) =>
        _clusters.UnregisterControllerAsync(controller, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<GroupListing>> ListGroupsAsync(ListGroupsOptions? options = null, CancellationToken cancellation = default) =>
        _groupLists.ListAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<GroupListing>> ListConsumerGroupsAsync(ListGroupsOptions? options = null, CancellationToken cancellation = default) =>
        _groupLists.ListConsumersAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, ConsumerGroupDescription>> DescribeConsumerGroupsAsync(IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default) =>
        _groupDescriptions.DescribeAsync(groups, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, ClassicGroupDescription>> DescribeClassicGroupsAsync(IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default) =>
        _classicGroups.DescribeAsync(groups, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> DeleteConsumerGroupsAsync(IEnumerable<string> groups, CallOptions? options = null, CancellationToken cancellation = default) =>
        _groups.DeleteAsync(groups, options, cancellation);

    /// <inheritdoc/>
    public async Task<Outcomes<TopicPartition, OffsetAndMetadata?>> ListConsumerGroupOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions = null, ListGroupOffsetsOptions? options = null, CancellationToken cancellation = default)
    {
        var groups = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = partitions };
        return (await ListConsumerGroupOffsetsAsync(groups, options, cancellation).ConfigureAwait(false))[group].EnsureSuccess();
    }

    /// <inheritdoc/>
    public Task<Outcomes<string, Outcomes<TopicPartition, OffsetAndMetadata?>>> ListConsumerGroupOffsetsAsync(IReadOnlyDictionary<string, IReadOnlyCollection<TopicPartition>?> groups, ListGroupOffsetsOptions? options = null, CancellationToken cancellation = default) =>
        _groupOffsets.ListAsync(groups, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> AlterConsumerGroupOffsetsAsync(string group, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CallOptions? options = null, CancellationToken cancellation = default) =>
        _groupOffsets.AlterAsync(group, offsets, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> DeleteConsumerGroupOffsetsAsync(string group, IEnumerable<TopicPartition> partitions, CallOptions? options = null, CancellationToken cancellation = default) =>
        _groupOffsets.DeleteAsync(group, partitions, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, StreamsGroupDescription>> DescribeStreamsGroupsAsync(
        IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default) =>
        _streamsGroups.DescribeAsync(groups, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> DeleteStreamsGroupsAsync(
        IEnumerable<string> groups, CallOptions? options = null, CancellationToken cancellation = default) =>
        DeleteConsumerGroupsAsync(groups, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, OffsetAndMetadata?>> ListStreamsGroupOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition>? partitions = null, ListGroupOffsetsOptions? options = null, CancellationToken cancellation = default) =>
        ListConsumerGroupOffsetsAsync(group, partitions, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> AlterStreamsGroupOffsetsAsync(
        string group, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CallOptions? options = null, CancellationToken cancellation = default) =>
        AlterConsumerGroupOffsetsAsync(group, offsets, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> DeleteStreamsGroupOffsetsAsync(
        string group, IEnumerable<TopicPartition> partitions, CallOptions? options = null, CancellationToken cancellation = default) =>
        DeleteConsumerGroupOffsetsAsync(group, partitions, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, ConsumerGroupDescription>> DescribeShareGroupsAsync(
        IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default) =>
        _shareGroups.DescribeAsync(groups, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> DeleteShareGroupsAsync(
        IEnumerable<string> groups, CallOptions? options = null, CancellationToken cancellation = default) =>
        _groups.DeleteAsync(groups, options, cancellation, "deleteShareGroups");

    /// <inheritdoc/>
    public async Task<Outcomes<TopicPartition, SharePartitionOffset?>> ListShareGroupOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition>? partitions = null, CallOptions? options = null, CancellationToken cancellation = default)
    {
        var groups = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = partitions };
        return (await ListShareGroupOffsetsAsync(groups, options, cancellation).ConfigureAwait(false))[group].EnsureSuccess();
    }

    /// <inheritdoc/>
    public Task<Outcomes<string, Outcomes<TopicPartition, SharePartitionOffset?>>> ListShareGroupOffsetsAsync(
        IReadOnlyDictionary<string, IReadOnlyCollection<TopicPartition>?> groups, CallOptions? options = null, CancellationToken cancellation = default) =>
        _shareGroups.ListOffsetsAsync(groups, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> AlterShareGroupOffsetsAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> offsets, CallOptions? options = null, CancellationToken cancellation = default) =>
        _shareGroups.AlterOffsetsAsync(group, offsets, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> DeleteShareGroupOffsetsAsync(
        string group, IEnumerable<string> topics, CallOptions? options = null, CancellationToken cancellation = default) =>
        _shareGroups.DeleteOffsetsAsync(group, topics, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<MemberToRemove, Done>> RemoveMembersFromConsumerGroupAsync(string group, IReadOnlyCollection<MemberToRemove>? members = null, RemoveMembersOptions? options = null, CancellationToken cancellation = default) =>
        _groups.RemoveMembersAsync(group, members, options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> ElectLeadersAsync(ElectionType type, IReadOnlyCollection<TopicPartition>? partitions = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _reassignments.ElectAsync(type, partitions, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<TopicPartition, Done>> AlterPartitionReassignmentsAsync(IReadOnlyDictionary<TopicPartition, ImmutableArray<int>?> targets, ReassignmentOptions? options = null, CancellationToken cancellation = default) =>
        _reassignments.AlterAsync(targets, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableDictionary<TopicPartition, PartitionReassignment>> ListPartitionReassignmentsAsync(IReadOnlyCollection<TopicPartition>? partitions = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _reassignments.ListAsync(partitions, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<AclBinding>> DescribeAclsAsync(AclFilter filter, CallOptions? options = null, CancellationToken cancellation = default) =>
        _acls.DescribeAsync(filter, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<AclBinding, Done>> CreateAclsAsync(IEnumerable<AclBinding> bindings, CallOptions? options = null, CancellationToken cancellation = default) =>
        _acls.CreateAsync(bindings, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<AclFilter, ImmutableArray<Outcome<AclBinding>>>> DeleteAclsAsync(IEnumerable<AclFilter> filters, CallOptions? options = null, CancellationToken cancellation = default) =>
        _acls.DeleteAsync(filters, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableDictionary<QuotaEntity, ImmutableDictionary<string, double>>> DescribeClientQuotasAsync(QuotaFilter filter, CallOptions? options = null, CancellationToken cancellation = default) =>
        _quotas.DescribeAsync(filter, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<QuotaEntity, Done>> AlterClientQuotasAsync(IReadOnlyDictionary<QuotaEntity, IReadOnlyDictionary<string, double?>> quotas, AlterationOptions? options = null, CancellationToken cancellation = default) =>
        _quotas.AlterAsync(quotas, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, ImmutableArray<ScramCredential>>> DescribeUserScramCredentialsAsync(IReadOnlyCollection<string>? users = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _scram.DescribeAsync(users, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, Done>> AlterUserScramCredentialsAsync(IReadOnlyCollection<ScramAlteration> alterations, CallOptions? options = null, CancellationToken cancellation = default) =>
        _scram.AlterAsync(alterations, options, cancellation);

    /// <inheritdoc/>
    public Task<DelegationToken> CreateDelegationTokenAsync(CreateDelegationTokenOptions? options = null, CancellationToken cancellation = default) =>
        _tokens.CreateAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<long> RenewDelegationTokenAsync(ReadOnlyMemory<byte> hmac, TimeSpan? period = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _tokens.RenewAsync(hmac, period, options, cancellation);

    /// <inheritdoc/>
    public Task<long> ExpireDelegationTokenAsync(ReadOnlyMemory<byte> hmac, TimeSpan? after = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _tokens.ExpireAsync(hmac, after, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<DelegationToken>> DescribeDelegationTokensAsync(IReadOnlyCollection<string>? owners = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        _tokens.DescribeAsync(owners, options, cancellation);

    /// <inheritdoc/>
    public Task<ImmutableArray<TransactionListing>> ListTransactionsAsync(ListTransactionsOptions? options = null, CancellationToken cancellation = default) =>
        _transactions.ListAsync(options ?? new(), cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, TransactionDescription>> DescribeTransactionsAsync(IEnumerable<string> transactionalIds, CallOptions? options = null, CancellationToken cancellation = default) =>
        _transactions.DescribeAsync(transactionalIds, options, cancellation);

    /// <inheritdoc/>
    public Task AbortTransactionAsync(AbortTransactionSpec transaction, CallOptions? options = null, CancellationToken cancellation = default) =>
        _transactions.AbortAsync(transaction, options, cancellation);

    /// <inheritdoc/>
    public Task<Outcomes<string, ProducerFence>> FenceProducersAsync(IEnumerable<string> transactionalIds, CallOptions? options = null, CancellationToken cancellation = default) =>
        _transactions.FenceAsync(transactionalIds, options, cancellation);

    /// <inheritdoc/>
    public async Task ForceTerminateTransactionAsync(string transactionalId, CallOptions? options = null, CancellationToken cancellation = default) =>
        (await FenceProducersAsync([transactionalId], options, cancellation).ConfigureAwait(false)).EnsureSuccess();

    /// <summary>Closes the connections, and aborts the calls in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        await _pusher.DisposeAsync().ConfigureAwait(false);
        await _cluster.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>As <see cref="DisposeAsync"/>, for callers that cannot await it; blocks.</summary>
    public void Dispose() => Blocking.Dispose(this);

    internal ClusterClient Cluster => _cluster;

    /// <inheritdoc cref="TopicDescriptionCalls.OperationsOnAsync"/>
    internal Task<AclOperation[]> OperationsOnTopicAsync(string name, CancellationToken cancellation) =>
        _topicDescriptions.OperationsOnAsync(name, cancellation);

    private void ConnectToAllBrokers()
    {
        _cluster.Updated -= ConnectToAllBrokers;
        if (_cluster.View.Brokers is { Count: <= MaxBrokersToConnect } brokers)
        {
            _cluster.BeginConnecting(brokers.Values);
        }
    }

    private static ClusterClient ClusterOf(AdminOptions options, Random random)
    {
        if (options.BootstrapControllers.Length == 0)
        {
            return new(options, random);
        }

        if (options.BootstrapServers.Length > 0)
        {
            throw new ClientConfigurationException("bootstrap.servers and bootstrap.controllers are both set: a client talks either to brokers or to controllers.");
        }

        _ = BootstrapAddresses.Parse(options.BootstrapControllers, "bootstrap.controllers");
        return new(options with { BootstrapServers = options.BootstrapControllers, BootstrapControllers = "" }, random, asksControllers: true);
    }
}
