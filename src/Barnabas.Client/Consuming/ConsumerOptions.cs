using System.Collections.Immutable;
using System.Text;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>Options of a consumer. The defaults are Kafka's, unless an option says otherwise. Immutable.</summary>
public record ConsumerOptions : ClientOptions
{
    /// <summary><c>key.deserializer</c>; null for the built-in deserializer of the key's type.</summary>
    public IDeserializer? KeyDeserializer { get; init; }

    /// <summary><c>value.deserializer</c>; null for the built-in deserializer of the value's type.</summary>
    public IDeserializer? ValueDeserializer { get; init; }

    /// <summary><c>schema.registry.url</c> and related keys, for the deserializers of the package <c>Barnabas.Client.Schemas</c>.</summary>
    public SchemaRegistryOptions SchemaRegistry { get; init; } = new();

    /// <summary><c>group.id</c>; null for a consumer that assigns partitions to itself and commits nothing.</summary>
    public string? GroupId { get; init; }

    /// <summary><c>group.instance.id</c>: makes the consumer a static member, which keeps its membership while it restarts.</summary>
    /// <remarks>
    /// A static member keeps its partitions until its session ends, unless you close it with
    /// <see cref="GroupMembershipOperation.LeaveGroup"/>. After a crash, it rejoins at once in the classic protocol. In
    /// the consumer protocol, it rejoins only when the old session has ended; after a minute of waiting, polls report
    /// that another consumer has its id.
    /// </remarks>
    public string? GroupInstanceId { get; init; }

    /// <summary>
    /// <c>group.protocol</c>: whether a member of the group (<c>classic</c>, the default) or the broker
    /// (<c>consumer</c>) assigns the partitions.
    /// </summary>
    public GroupProtocol GroupProtocol { get => ChosenProtocol ?? GroupProtocol.Classic; init => ChosenProtocol = value; }

    /// <summary>
    /// Null if <c>group.protocol</c> is not set. Then a <see cref="GroupRemoteAssignor"/>, or a pattern that the broker evaluates, makes the client prefer the
    /// consumer protocol, because only that one has them.
    /// </summary>
    internal GroupProtocol? ChosenProtocol { get; private init; }

    /// <summary><c>group.remote.assignor</c>: name of the broker's assignor, in the consumer protocol; null for the broker's default.</summary>
    public string? GroupRemoteAssignor { get; init; }

    /// <summary><c>session.timeout.ms</c>, in the classic protocol. In the consumer protocol, the broker's configuration decides.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>heartbeat.interval.ms</c>, in the classic protocol. In the consumer protocol, the broker decides.</summary>
    public int HeartbeatIntervalMs { get; init; } = 3000;

    /// <summary>
    /// <c>partition.assignment.strategy</c>, in the classic protocol. The group uses an assignor that all members have. If all assignors of a consumer are
    /// cooperative, it keeps its partitions while the group rebalances. To get there from the default, remove the range assignor from one member at a time.
    /// </summary>
    public IReadOnlyList<IConsumerAssignor> PartitionAssignmentStrategy { get; init; } = DefaultAssignors;

    internal static IReadOnlyList<IConsumerAssignor> DefaultAssignors { get; } = [new RangeConsumerAssignor(), new CooperativeStickyConsumerAssignor()];

    /// <summary><c>auto.offset.reset</c>: where to start in a partition without a valid offset.</summary>
    /// <remarks>
    /// <para>
    /// A value that you set applies if there is no committed offset, if the offset is out of range, or if the topic has
    /// been deleted and created again.
    /// </para>
    /// <para>
    /// By default, only a new group starts at the end. After an invalid offset, and in a partition or a topic that is
    /// newer than the subscription, reading starts at the oldest record.
    /// </para>
    /// <para>
    /// A member commits its first position in a partition, so that a restart continues there. To start at the end every
    /// time, set <c>latest</c>, turn <see cref="EnableAutoCommit"/> off, and commit nothing.
    /// </para>
    /// </remarks>
    public AutoOffsetReset AutoOffsetReset
    {
        get => ChosenReset ?? AutoOffsetReset.Latest with { IsUnset = true };
        init => ChosenReset = value.IsUnset ? null : value;
    }

    /// <summary>Null if <c>auto.offset.reset</c> is not set.</summary>
    internal AutoOffsetReset? ChosenReset { get; private init; }

    /// <summary><c>enable.auto.commit</c></summary>
    public bool EnableAutoCommit { get; init; } = true;

    /// <summary>
    /// <c>enable.auto.offset.store</c>: if false, automatic commits and <c>CommitAsync()</c> cover only the offsets that the application has stored with
    /// <c>StoreOffset</c>. <see cref="FromProperties"/> ignores the key if <c>enable.auto.commit</c> is false.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A stored offset is committed by a poll after <c>auto.commit.interval.ms</c>, and when its partition is revoked
    /// or the consumer unsubscribes or closes. That includes an offset that
    /// <see cref="IConsumerRebalanceListener.OnPartitionsRevokedAsync"/> stores.
    /// </para>
    /// <para>
    /// A stored offset is forgotten if the partition is lost, if you commit an offset of your own, if <c>Seek</c> or a
    /// truncated log moves the position back before it, or if <c>SeekToBeginning</c>, <c>SeekToEnd</c> or
    /// <c>auto.offset.reset</c> moves the position.
    /// </para>
    /// <para>
    /// Without a public getter, Microsoft's configuration binder skips this property. A key that is left over from
    /// Confluent.Kafka would otherwise end all commits of a program that does not call <c>StoreOffset</c>.
    /// </para>
    /// </remarks>
    public bool EnableAutoOffsetStore { internal get; init; } = true;

    /// <summary><c>auto.commit.interval.ms</c></summary>
    public int AutoCommitIntervalMs { get; init; } = 5000;

    /// <summary><c>max.poll.records</c>: the maximum number of records that one poll returns.</summary>
    public int MaxPollRecords { get; init; } = 500;

    /// <summary><c>max.poll.interval.ms</c>: a consumer that does not poll for this long leaves the group.</summary>
    /// <remarks>Heartbeats run in the background, and do not count as polls.</remarks>
    public int MaxPollIntervalMs { get; init; } = 300_000;

    /// <summary><c>fetch.min.bytes</c>: how many bytes a broker collects before it responds to a fetch.</summary>
    /// <remarks>
    /// The value counts for at most an eighth of what the consumer may fetch ahead: see <see cref="FetchMaxBytes"/>.
    /// </remarks>
    public int FetchMinBytes { get; init; } = 1;

    /// <summary><c>fetch.max.bytes</c>: limits one response, and everything that the consumer has fetched ahead from all brokers together.</summary>
    /// <remarks>
    /// The consumer may always fetch 16 MiB ahead, even with a lower value. On a backlog it usually holds half of its
    /// limit. A batch that is larger than the room left still arrives, so each broker can add one batch.
    /// </remarks>
    public int FetchMaxBytes { get; init; } = 52_428_800;

    /// <summary><c>fetch.max.wait.ms</c></summary>
    public int FetchMaxWaitMs { get; init; } = 500;

    /// <summary><c>max.partition.fetch.bytes</c></summary>
    public int MaxPartitionFetchBytes { get; init; } = 1_048_576;

    /// <summary><c>check.crcs</c></summary>
    public bool CheckCrcs { get; init; } = true;

    /// <summary><c>isolation.level</c>. Unlike in Java, the default skips aborted transactions, and waits for open ones.</summary>
    public IsolationLevel IsolationLevel { get; init; } = IsolationLevel.ReadCommitted;

    /// <summary><c>allow.auto.create.topics</c>: whether reading a topic that does not exist creates it, if the broker allows that.</summary>
    public bool AllowAutoCreateTopics { get; init; }

    /// <summary><c>interceptor.classes</c>, in their order.</summary>
    public ImmutableArray<IConsumerInterceptor> Interceptors { get; init; } = [];

    /// <summary><c>exclude.internal.topics</c>: whether a subscription by pattern skips internal topics.</summary>
    public bool ExcludeInternalTopics { get; init; } = true;

    /// <summary><c>default.api.timeout.ms</c>: timeout for calls that have no timeout parameter.</summary>
    public int DefaultApiTimeoutMs { get; init; } = 60_000;

    internal override bool JoinsGroups => GroupId is not null;

    /// <summary>The limit of the <see cref="Fetching.FetchBudget"/>.</summary>
    internal int BufferBytes => Math.Max(FetchMaxBytes, MinBufferBytes);

    /// <summary>Tests lower it to fill the buffer with a few records.</summary>
    internal int MinBufferBytes { get; init; } = Fetching.FetchBudget.MinBytes;

    /// <summary>Applies <see cref="AutoOffsetReset"/> for one consumer, which creates its own policy if this is null.</summary>
    /// <remarks>Whoever sets a policy also commits the first positions, instead of <see cref="FirstCommits"/>.</remarks>
    internal ResetPolicy? ResetPolicy { get; init; }

    /// <summary>Narrows a subscription by pattern, for a hosted consumer with dead letters.</summary>
    internal Func<string, bool>? TopicFilter { get; init; }

    /// <summary>Receives the bytes of each record that a poll has deserialized, so that a hosted consumer can read it again.</summary>
    internal Action<ConsumerRecord<byte[]?, byte[]?>>? OnRead { get; init; }

    /// <summary>Replaces the decompression of batches, for a consumer that runs within a node's limits.</summary>
    internal Fetching.FetchedRecords.BatchOpener? OpenBatch { get; init; }

    /// <summary>Hears that a response lacks offsets before the given one, which compaction has removed. Called on any thread.</summary>
    internal Action<TopicPartition, long>? OnCompacted { get; init; }

    internal AutoOffsetReset ResetOf(TopicPartition partition, ResetCause cause) =>
        ResetPolicy?.PlaceOf(partition, cause) ?? AutoOffsetReset;

    /// <summary>
    /// Creates options from Kafka's properties, by their dotted names. Logs a warning that names the keys that are unknown or have no effect here.
    /// </summary>
    /// <exception cref="Errors.ClientConfigurationException">A value cannot be used. The message names the key, the value and what is allowed.</exception>
    public static ConsumerOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? logging = null) => ConsumerTable.Table.FromProperties(properties, logging);

    /// <summary>The options that differ from their defaults, as Kafka's properties with dotted names.</summary>
    public IReadOnlyDictionary<string, string> ToProperties() => ConsumerTable.Table.ToProperties(this);

    /// <summary>For <c>ToString</c>: the keys that differ from their default, with secrets hidden.</summary>
    protected override bool PrintMembers(StringBuilder builder) => OptionText.Print(builder, ConsumerTable.Table, this);
}
