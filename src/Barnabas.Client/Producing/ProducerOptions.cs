using System.Collections.Immutable;
using System.Text;
using Barnabas.Client.Configuration;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing;

/// <summary>A producer's settings; defaults are Kafka's. Immutable.</summary>
public sealed record ProducerOptions : ClientOptions
{
    private const int DefaultBatchSize = 16_384;
    private const long DefaultLingerMs = 5;
    private const int DefaultDeliveryTimeoutMs = 120_000;

    /// <summary>A broker recognises a duplicate only among the last five batches of a producer in a partition.</summary>
    internal const int MaxInFlightWithIdempotence = 5;

    /// <summary><c>key.serializer</c>; null for the built-in one for the key's type.</summary>
    public ISerializer? KeySerializer { get; init; }

    /// <summary><c>value.serializer</c>; null for the built-in one for the value's type.</summary>
    public ISerializer? ValueSerializer { get; init; }

    /// <summary><c>schema.registry.url</c> and related keys, for the serializers of the package <c>Barnabas.Client.Schemas</c>.</summary>
    public SchemaRegistryOptions SchemaRegistry { get; init; } = new();

    /// <summary><c>acks</c>: whose acknowledgement a send waits for.</summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary>
    /// <c>enable.idempotence</c>: brokers drop duplicates and reject batches that arrive out of order. On by default, unless other options rule it out.
    /// </summary>
    /// <remarks>
    /// Idempotence needs <c>acks=all</c>, at least one retry, and at most five requests in flight per connection. So
    /// <c>acks=1</c> turns idempotence off, and is an error if idempotence was asked for.
    /// </remarks>
    public bool? EnableIdempotence { get; init; }

    /// <summary>
    /// <c>batch.size</c>: the size in bytes up to which records of one partition are sent together. 0 sends each record on its own. Unless it is set, batches
    /// grow beyond the default while a partition has a backlog.
    /// </summary>
    /// <remarks>
    /// If the option is not set, batches grow from 16 KiB to 896 KiB. A batch that the broker finds too large is split
    /// and sent again.
    /// </remarks>
    public int? BatchSize { get; init; }

    /// <summary>
    /// <c>linger.ms</c>: how long a batch that is not full waits for more records. Unless it is set, a record of <c>SendAsync</c> does not wait while its broker
    /// has no request in flight, except in a steady stream from callers that the wait does not slow down.
    /// </summary>
    /// <remarks>
    /// If the option is not set, a batch waits up to 5 ms. Records of <c>SendAsync</c> then wait only in a dense
    /// stream, of 200 records a second or more. That is decided for the whole producer, so a loop of awaited sends that
    /// shares a producer with a much denser stream waits too.
    /// </remarks>
    public long? LingerMs { get; init; }

    /// <summary><c>buffer.memory</c>: how many bytes batches may take in memory until they are acknowledged.</summary>
    /// <remarks>All topics share this memory.</remarks>
    public long BufferMemory { get; init; } = 33_554_432;

    /// <summary><c>max.block.ms</c>: how long a send may wait for metadata and for buffer memory.</summary>
    public long MaxBlockMs { get; init; } = 60_000;

    /// <summary><c>max.request.size</c>: the limit in bytes for a single record, uncompressed, and for the batches in one request.</summary>
    public int MaxRequestSize { get; init; } = 1_048_576;

    /// <summary><c>max.in.flight.requests.per.connection</c>: how many requests may wait for their responses at the same time.</summary>
    public int MaxInFlightRequestsPerConnection { get; init; } = 5;

    /// <summary><c>retries</c>: practically unlimited by default, because <see cref="DeliveryTimeoutMs"/> ends the retries.</summary>
    public int Retries { get; init; } = int.MaxValue;

    /// <summary>
    /// <c>delivery.timeout.ms</c>: the timeout from the send to its outcome. Must be at least linger time plus request timeout; the default grows with them.
    /// </summary>
    /// <remarks>
    /// The time includes batching and retries. If you set the option, the time also includes the wait for metadata and
    /// buffer memory.
    /// </remarks>
    public int? DeliveryTimeoutMs { get; init; }

    /// <summary><c>compression.type</c>: how batches are compressed.</summary>
    public CompressionCodec CompressionType { get; init; } = CompressionCodec.None;

    /// <summary><c>compression.gzip.level</c>: 1 to 9, or -1 for the library's default.</summary>
    public int CompressionGzipLevel { get; init; } = -1;

    /// <summary><c>compression.lz4.level</c>: 1 to 17.</summary>
    public int CompressionLz4Level { get; init; } = 9;

    /// <summary><c>compression.zstd.level</c>: -131072 to 22.</summary>
    public int CompressionZstdLevel { get; init; } = 3;

    /// <summary><c>partitioner.class</c>. If null, the key decides; records without a key go to partitions with a light load.</summary>
    /// <remarks>
    /// By default, keys are hashed with murmur2, as in Java. <see cref="Crc32Partitioner"/> puts them where librdkafka
    /// does. Records without a key fill one batch after another, preferring brokers that keep up (KIP-794). A record's
    /// own partition overrides the partitioner.
    /// </remarks>
    public IPartitioner? Partitioner { get; init; }

    /// <summary><c>partitioner.ignore.keys</c>: whether records with a key go to any partition, like those without.</summary>
    public bool PartitionerIgnoreKeys { get; init; }

    /// <summary><c>partitioner.adaptive.partitioning.enable</c>: whether records for "any" partition prefer those with shorter queues.</summary>
    public bool PartitionerAdaptivePartitioningEnable { get; init; } = true;

    /// <summary>
    /// <c>partitioner.availability.timeout.ms</c>: a broker that has accepted no batch for this long gets no more records for "any" partition; 0 never excludes
    /// a broker.
    /// </summary>
    public long PartitionerAvailabilityTimeoutMs { get; init; }

    /// <summary><c>interceptor.classes</c>, in the order of their calls.</summary>
    public ImmutableArray<IProducerInterceptor> Interceptors { get; init; } = [];

    /// <summary><c>metadata.max.idle.ms</c>: after this time without a send to a topic, its metadata is no longer requested.</summary>
    public long MetadataMaxIdleMs { get; init; } = 300_000;

    /// <summary>
    /// <c>transactional.id</c>: identifies the producer across restarts, for transactions: see <see cref="Transactions.ITransactionalProducer"/>. Only one producer at a time can
    /// have it.
    /// </summary>
    public string? TransactionalId { get; init; }

    /// <summary><c>transaction.timeout.ms</c>: the brokers abort a transaction that takes longer.</summary>
    public int TransactionTimeoutMs { get; init; } = 60_000;

    internal bool IsBatchSizeSet => BatchSize is not null;

    internal bool IsLingerSet => LingerMs is not null;

    internal bool IsIdempotenceAsked => EnableIdempotence == true;

    /// <summary>
    /// A delivery timeout that the application has set includes the wait for metadata and memory. The default does not, so that it cannot cut short a
    /// long <c>max.block.ms</c>.
    /// </summary>
    internal bool IsDeliveryTimeoutSet => DeliveryTimeoutMs is not null;

    internal int? CompressionLevel => CompressionType switch
    {
        CompressionCodec.Gzip => CompressionGzipLevel,
        CompressionCodec.Lz4 => CompressionLz4Level,
        CompressionCodec.Zstd => CompressionZstdLevel,
        _ => null,
    };

    internal bool IsIdempotent =>
        EnableIdempotence ?? (Acks == Acks.All && Retries > 0 && MaxInFlightRequestsPerConnection <= MaxInFlightWithIdempotence);

    internal int EffectiveBatchSize => BatchSize ?? DefaultBatchSize;

    internal long EffectiveLingerMs => LingerMs ?? DefaultLingerMs;

    internal int EffectiveDeliveryTimeoutMs =>
        DeliveryTimeoutMs ?? (int)Math.Clamp(EffectiveLingerMs + RequestTimeoutMs, DefaultDeliveryTimeoutMs, int.MaxValue);

    /// <summary>
    /// Creates options from Kafka's properties, by their dotted names. Keys that are unknown or have no effect are logged as a warning.
    /// </summary>
    /// <exception cref="Errors.ClientConfigurationException">A value is not accepted; the message names the key, the value and what is allowed.</exception>
    public static ProducerOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? logging = null) => ProducerTable.Table.FromProperties(properties, logging);

    /// <summary>
    /// Returns the options that differ from the defaults as Kafka's properties, by their dotted names. <c>batch.size</c> and <c>linger.ms</c> are included
    /// whenever they are set.
    /// </summary>
    public IReadOnlyDictionary<string, string> ToProperties() => ProducerTable.Table.ToProperties(this);

    /// <summary>Writes the properties that <c>ToString</c> shows: the keys that differ from their defaults, with secrets hidden.</summary>
    protected override bool PrintMembers(StringBuilder builder) => OptionText.Print(builder, ProducerTable.Table, this);
}
