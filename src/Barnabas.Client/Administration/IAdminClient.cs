using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Administration;

/// <summary>
/// Administers a cluster: topics, configurations, groups, offsets and more. A call for several resources returns an outcome for each; a call for a single one
/// throws <see cref="KafkaException"/> if it fails. Transient failures (a leader, coordinator or controller that moved, a lost connection) are retried until
/// <c>default.api.timeout.ms</c> or the call's own timeout has passed. Thread-safe.
/// </summary>
public interface IAdminClient : IAsyncDisposable, IDisposable
{
    /// <summary>Like <see cref="IAsyncDisposable.DisposeAsync"/>, for callers that cannot await it; blocks.</summary>
    void IDisposable.Dispose() => Blocking.Dispose(this);

    /// <summary>Returns the brokers, and which of them is the controller.</summary>
    Task<ClusterDescription> DescribeClusterAsync(DescribeClusterOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Lists topics by name. Internal topics are included only if the options ask for them.</summary>
    Task<ImmutableArray<TopicListing>> ListTopicsAsync(ListTopicsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the partitions, leaders and replicas of topics. The broker may send a large topic in several parts.</summary>
    Task<Outcomes<string, TopicDescription>> DescribeTopicsAsync(IEnumerable<string> names, DescribeTopicsOptions? options = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DescribeTopicsAsync(IEnumerable{string}, DescribeTopicsOptions?, CancellationToken)"/>
    Task<Outcomes<Guid, TopicDescription>> DescribeTopicsAsync(IEnumerable<Guid> ids, DescribeTopicsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Creates topics. Each succeeds or fails independently.</summary>
    Task<Outcomes<string, CreatedTopic>> CreateTopicsAsync(IEnumerable<NewTopic> topics, AlterationOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Deletes topics with all their records.</summary>
    Task<Outcomes<string, Done>> DeleteTopicsAsync(IEnumerable<string> names, CallOptions? options = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DeleteTopicsAsync(IEnumerable{string}, CallOptions?, CancellationToken)"/>
    Task<Outcomes<Guid, Done>> DeleteTopicsAsync(IEnumerable<Guid> ids, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Adds partitions to topics. Records with keys may go to other partitions afterwards.</summary>
    Task<Outcomes<string, Done>> CreatePartitionsAsync(IReadOnlyDictionary<string, NewPartitions> topics, AlterationOptions? options = null, CancellationToken cancellation = default);

    /// <summary>
    /// Deletes all records before an offset in each partition; -1 stands for the high watermark. Returns the first remaining offset.
    /// </summary>
    Task<Outcomes<TopicPartition, long>> DeleteRecordsAsync(IReadOnlyDictionary<TopicPartition, long> before, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Finds offsets: the first, the last, or the one at a given time.</summary>
    Task<Outcomes<TopicPartition, ListedOffset>> ListOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetSpec> partitions, ListOffsetsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the idempotent producers that the partitions' leaders remember.</summary>
    Task<Outcomes<TopicPartition, ImmutableArray<ActiveProducer>>> DescribeProducersAsync(IEnumerable<TopicPartition> partitions, DescribeProducersOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns configurations: their values, where each was set, and whether it is secret or read-only.</summary>
    Task<Outcomes<ConfigResource, ConfigDescription>> DescribeConfigsAsync(IEnumerable<ConfigResource> resources, DescribeConfigsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Changes individual values. For each resource, either all changes are made or none.</summary>
    Task<Outcomes<ConfigResource, Done>> IncrementalAlterConfigsAsync(IReadOnlyDictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations, AlterationOptions? options = null, CancellationToken cancellation = default);

    /// <summary>
    /// Replaces whole configurations: keys that are not named return to their defaults. Meant for brokers before 2.3; otherwise use <see
    /// cref="IncrementalAlterConfigsAsync"/>.
    /// </summary>
    Task<Outcomes<ConfigResource, Done>> AlterConfigsAsync(IReadOnlyDictionary<ConfigResource, IReadOnlyDictionary<string, string>> configs, AlterationOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Lists the resources that have a configuration, of these types or of all types if none are named.</summary>
    Task<ImmutableArray<ConfigResource>> ListConfigResourcesAsync(IReadOnlyCollection<ConfigResourceType>? types = null, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the log directories of brokers with the replicas in them.</summary>
    Task<Outcomes<int, ImmutableArray<LogDirectory>>> DescribeLogDirsAsync(IEnumerable<int> brokers, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the log directory of each replica, and the one that it is being moved to.</summary>
    Task<Outcomes<TopicPartitionReplica, ReplicaLogDirs>> DescribeReplicaLogDirsAsync(IEnumerable<TopicPartitionReplica> replicas, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>
    /// Moves replicas to other log directories of their brokers, given by their paths. A success means that the move has started. If a broker does not have the
    /// replica yet, the call waits for it.
    /// </summary>
    Task<Outcomes<TopicPartitionReplica, Done>> AlterReplicaLogDirsAsync(IReadOnlyDictionary<TopicPartitionReplica, string> paths, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType()} does not move replicas between log directories.");

    /// <summary>Returns the API versions that each broker supports, by broker id.</summary>
    Task<Outcomes<int, ImmutableArray<ApiVersionRange>>> DescribeApiVersionsAsync(IEnumerable<int> brokers, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the voters and observers of the metadata quorum.</summary>
    Task<QuorumDescription> DescribeMetadataQuorumAsync(CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>
    /// Adds a controller to the voters of the metadata quorum. The quorum's voters must be dynamic (KIP-853), and the controller must already be
    /// running as an observer.
    /// </summary>
    /// <param name="voter">The controller's node id.</param>
    /// <param name="directory">The id of its metadata directory, from its <c>meta.properties</c>.</param>
    /// <param name="endpoints">The addresses at which the other controllers reach it.</param>
    /// <param name="options">The timeout, and the id of the expected cluster.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    Task AddRaftVoterAsync(int voter, Guid directory, IReadOnlyCollection<QuorumEndpoint> endpoints, RaftVoterOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Removes a voter from the metadata quorum (KIP-853).</summary>
    Task RemoveRaftVoterAsync(int voter, Guid directory, RaftVoterOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the features in effect and those that a broker supports.</summary>
    Task<FeatureDescription> DescribeFeaturesAsync(DescribeFeaturesOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Changes the levels of features.</summary>
    Task<Outcomes<string, Done>> UpdateFeaturesAsync(IReadOnlyDictionary<string, FeatureUpdate> updates, AlterationOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Removes a broker that is gone for good from the cluster.</summary>
    Task UnregisterBrokerAsync(int broker, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Removes the registration of a controller that is gone for good (KIP-1312). Needs metadata.version 4.4-IV2.</summary>
    Task UnregisterControllerAsync(int controller, CallOptions? options = null, CancellationToken cancellation = default) => throw Lacks();

    /// <summary>Lists groups of all types, sorted by name.</summary>
    Task<ImmutableArray<GroupListing>> ListGroupsAsync(ListGroupsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Lists groups of consumers, of both protocols, sorted by name.</summary>
    Task<ImmutableArray<GroupListing>> ListConsumerGroupsAsync(ListGroupsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the state, members and assignments of groups of consumers, of both protocols.</summary>
    Task<Outcomes<string, ConsumerGroupDescription>> DescribeConsumerGroupsAsync(IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the state and members of groups of the classic protocol, whatever kind of members they have.</summary>
    Task<Outcomes<string, ClassicGroupDescription>> DescribeClassicGroupsAsync(IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Deletes groups without members, together with their committed offsets.</summary>
    Task<Outcomes<string, Done>> DeleteConsumerGroupsAsync(IEnumerable<string> groups, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>
    /// Returns a group's committed offsets for these partitions, or for all partitions that have one if none are named. An offset is null if none is
    /// committed.
    /// </summary>
    /// <exception cref="KafkaException">The group's coordinator refuses the request.</exception>
    Task<Outcomes<TopicPartition, OffsetAndMetadata?>> ListConsumerGroupOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions = null, ListGroupOffsetsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the committed offsets of several groups. Null instead of partitions asks for all offsets of a group.</summary>
    Task<Outcomes<string, Outcomes<TopicPartition, OffsetAndMetadata?>>> ListConsumerGroupOffsetsAsync(IReadOnlyDictionary<string, IReadOnlyCollection<TopicPartition>?> groups, ListGroupOffsetsOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Commits offsets for a group without members.</summary>
    Task<Outcomes<TopicPartition, Done>> AlterConsumerGroupOffsetsAsync(string group, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Deletes committed offsets of topics that no member of the group subscribes to.</summary>
    Task<Outcomes<TopicPartition, Done>> DeleteConsumerGroupOffsetsAsync(string group, IEnumerable<TopicPartition> partitions, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the state, topology, members and tasks of Streams groups. For a list of them, filter <see cref="ListGroupsAsync"/> by type.</summary>
    Task<Outcomes<string, StreamsGroupDescription>> DescribeStreamsGroupsAsync(
        IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Deletes Streams groups without members, and their offsets, but not their internal topics. The broker does not check the type of a group.</summary>
    Task<Outcomes<string, Done>> DeleteStreamsGroupsAsync(
        IEnumerable<string> groups, CallOptions? options = null, CancellationToken cancellation = default) =>
        DeleteConsumerGroupsAsync(groups, options, cancellation);

    /// <summary>Returns a Streams group's committed offsets in these partitions, or all of them. They are stored like those of a consumer group.</summary>
    Task<Outcomes<TopicPartition, OffsetAndMetadata?>> ListStreamsGroupOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition>? partitions = null, ListGroupOffsetsOptions? options = null, CancellationToken cancellation = default) =>
        ListConsumerGroupOffsetsAsync(group, partitions, options, cancellation);

    /// <summary>Sets the committed offsets of a Streams group without members.</summary>
    Task<Outcomes<TopicPartition, Done>> AlterStreamsGroupOffsetsAsync(
        string group, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CallOptions? options = null, CancellationToken cancellation = default) =>
        AlterConsumerGroupOffsetsAsync(group, offsets, options, cancellation);

    /// <summary>Deletes committed offsets of a Streams group. While it has members, those of the topics that it reads stay.</summary>
    Task<Outcomes<TopicPartition, Done>> DeleteStreamsGroupOffsetsAsync(
        string group, IEnumerable<TopicPartition> partitions, CallOptions? options = null, CancellationToken cancellation = default) =>
        DeleteConsumerGroupOffsetsAsync(group, partitions, options, cancellation);

    /// <summary>Returns the state, members and assignments of share groups. For a list of them, filter <see cref="ListGroupsAsync"/> by type.</summary>
    Task<Outcomes<string, ConsumerGroupDescription>> DescribeShareGroupsAsync(
        IEnumerable<string> groups, DescribeGroupsOptions? options = null, CancellationToken cancellation = default) => throw Lacks();

    /// <summary>
    /// Deletes share groups without members, together with the state of their records. As in Kafka, the broker does not check the type of a group.
    /// </summary>
    Task<Outcomes<string, Done>> DeleteShareGroupsAsync(
        IEnumerable<string> groups, CallOptions? options = null, CancellationToken cancellation = default) => throw Lacks();

    /// <summary>
    /// Returns a share group's start offsets and lag in these partitions, or in all of its partitions if none are named. The value is null if the group
    /// has no start offset yet.
    /// </summary>
    /// <exception cref="KafkaException">The group's coordinator refuses the request.</exception>
    Task<Outcomes<TopicPartition, SharePartitionOffset?>> ListShareGroupOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition>? partitions = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Returns the start offsets and lag of several share groups. Null instead of partitions asks for all partitions of a group.</summary>
    Task<Outcomes<string, Outcomes<TopicPartition, SharePartitionOffset?>>> ListShareGroupOffsetsAsync(
        IReadOnlyDictionary<string, IReadOnlyCollection<TopicPartition>?> groups, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>
    /// Sets the start offsets of a share group without members, and creates the group if necessary. Every record from that offset on is delivered
    /// again, even if it was settled.
    /// </summary>
    Task<Outcomes<TopicPartition, Done>> AlterShareGroupOffsetsAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> offsets, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Deletes the state that a share group without members has in these topics. It then starts at <c>share.auto.offset.reset</c>.</summary>
    Task<Outcomes<string, Done>> DeleteShareGroupOffsetsAsync(
        string group, IEnumerable<string> topics, CallOptions? options = null, CancellationToken cancellation = default) => throw Lacks();

    /// <summary>Removes members from their group, or all members if none are named.</summary>
    /// <exception cref="KafkaException">No members are named, and the group cannot be described.</exception>
    Task<Outcomes<MemberToRemove, Done>> RemoveMembersFromConsumerGroupAsync(string group, IReadOnlyCollection<MemberToRemove>? members = null, RemoveMembersOptions? options = null, CancellationToken cancellation = default);

    /// <summary>
    /// Elects the leaders of these partitions. If none are named, it elects leaders wherever one is needed and returns the outcomes of those
    /// partitions.
    /// </summary>
    Task<Outcomes<TopicPartition, Done>> ElectLeadersAsync(ElectionType type, IReadOnlyCollection<TopicPartition>? partitions = null, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Moves partitions to other brokers, listed with the preferred leader first. Null cancels a move in progress.</summary>
    Task<Outcomes<TopicPartition, Done>> AlterPartitionReassignmentsAsync(IReadOnlyDictionary<TopicPartition, ImmutableArray<int>?> targets, ReassignmentOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the moves in progress, for these partitions or for all if none are named.</summary>
    Task<ImmutableDictionary<TopicPartition, PartitionReassignment>> ListPartitionReassignmentsAsync(IReadOnlyCollection<TopicPartition>? partitions = null, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the access control entries that match a filter.</summary>
    Task<ImmutableArray<AclBinding>> DescribeAclsAsync(AclFilter filter, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Adds access control entries, each of which allows or denies an operation.</summary>
    Task<Outcomes<AclBinding, Done>> CreateAclsAsync(IEnumerable<AclBinding> bindings, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Deletes access control entries. The outcome of each filter lists the entries that it matched.</summary>
    Task<Outcomes<AclFilter, ImmutableArray<Outcome<AclBinding>>>> DeleteAclsAsync(IEnumerable<AclFilter> filters, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns quotas by entity and by Kafka's name for the quota.</summary>
    Task<ImmutableDictionary<QuotaEntity, ImmutableDictionary<string, double>>> DescribeClientQuotasAsync(QuotaFilter filter, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Changes quotas. A null value removes the quota.</summary>
    Task<Outcomes<QuotaEntity, Done>> AlterClientQuotasAsync(IReadOnlyDictionary<QuotaEntity, IReadOnlyDictionary<string, double?>> quotas, AlterationOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Returns the SCRAM credentials of these users, or of all users that have one if none are named.</summary>
    Task<Outcomes<string, ImmutableArray<ScramCredential>>> DescribeUserScramCredentialsAsync(IReadOnlyCollection<string>? users = null, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Creates, replaces and deletes SCRAM credentials. For each user, either all changes are made or none.</summary>
    Task<Outcomes<string, Done>> AlterUserScramCredentialsAsync(IReadOnlyCollection<ScramAlteration> alterations, CallOptions? options = null, CancellationToken cancellation = default);

    /// <summary>Creates a delegation token. The client must have logged in by SASL or with a certificate, and not with a token.</summary>
    Task<DelegationToken> CreateDelegationTokenAsync(CreateDelegationTokenOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Keeps a token valid for a period from now, by default <c>delegation.token.expiry.time.ms</c>. Returns its expiry in milliseconds since the epoch.</summary>
    Task<long> RenewDelegationTokenAsync(ReadOnlyMemory<byte> hmac, TimeSpan? period = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Expires a token after a period, by default immediately. Returns its expiry in milliseconds since the epoch.</summary>
    Task<long> ExpireDelegationTokenAsync(ReadOnlyMemory<byte> hmac, TimeSpan? after = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Returns the tokens that these principals own or renew, or all that the caller may see if none are named.</summary>
    Task<ImmutableArray<DelegationToken>> DescribeDelegationTokensAsync(IReadOnlyCollection<string>? owners = null, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Lists the transactional ids of all coordinators, ordered by id.</summary>
    Task<ImmutableArray<TransactionListing>> ListTransactionsAsync(ListTransactionsOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Returns the producer, the state and the partitions of the transactions with these ids.</summary>
    Task<Outcomes<string, TransactionDescription>> DescribeTransactionsAsync(IEnumerable<string> transactionalIds, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>
    /// Aborts a hanging transaction in one partition, bypassing its coordinator. A transaction that its coordinator still knows could commit in its other
    /// partitions; end that with <see cref="ForceTerminateTransactionAsync"/>.
    /// </summary>
    Task AbortTransactionAsync(AbortTransactionSpec transaction, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Fences the producers with these ids: their open transactions are aborted, and they cannot write any more.</summary>
    Task<Outcomes<string, ProducerFence>> FenceProducersAsync(IEnumerable<string> transactionalIds, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>Aborts the open transaction with this id in all its partitions, and fences its producer.</summary>
    Task ForceTerminateTransactionAsync(string transactionalId, CallOptions? options = null, CancellationToken cancellation = default) =>
        throw Lacks();

    /// <summary>The default for implementations that predate a method of this interface.</summary>
    private NotSupportedException Lacks([CallerMemberName] string call = "") => new($"{GetType().Name} does not implement {call}.");
}
