using System.Text;
using Barnabas.Client.Configuration;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Sharing;

/// <summary>
/// Options of a share consumer. The defaults are Kafka's. Where a queue starts, how long locks last and how often a record is delivered are settings of the
/// group, which the brokers keep. Immutable.
/// </summary>
public sealed record ShareConsumerOptions : ClientOptions
{
    /// <summary><c>group.id</c>: the share group. Required. It cannot be the id of a consumer group.</summary>
    public string? GroupId { get; init; }

    /// <summary><c>key.deserializer</c>; null for the built-in deserializer of the key's type.</summary>
    public IDeserializer? KeyDeserializer { get; init; }

    /// <summary><c>value.deserializer</c>; null for the built-in deserializer of the value's type.</summary>
    public IDeserializer? ValueDeserializer { get; init; }

    /// <summary><c>schema.registry.url</c> and related keys, for the deserializers of the package <c>Barnabas.Client.Schemas</c>.</summary>
    public SchemaRegistryOptions SchemaRegistry { get; init; } = new();

    /// <summary>
    /// <c>share.acquire.mode</c>: how strictly a fetch keeps to <see cref="MaxPollRecords"/>. The default is
    /// <c>batch_optimized</c>.
    /// </summary>
    /// <remarks>
    /// Without <c>record_limit</c>, one member takes a whole batch while the others are idle. That mode needs Barnabas,
    /// or Apache Kafka 4.2 or later.
    /// </remarks>
    public ShareAcquireMode ShareAcquireMode { get; init; }

    /// <summary><c>max.poll.records</c>: how many records the consumer acquires at a time, and the most that one poll returns.</summary>
    public int MaxPollRecords { get; init; } = 500;

    /// <summary>
    /// <c>max.poll.interval.ms</c>: a consumer that has not read, settled or renewed a record for this long leaves its
    /// group, so that others get its partitions. It joins again with its next read.
    /// </summary>
    public int MaxPollIntervalMs { get; init; } = 300_000;

    /// <summary><c>fetch.min.bytes</c></summary>
    public int FetchMinBytes { get; init; } = 1;

    /// <summary><c>fetch.max.bytes</c></summary>
    public int FetchMaxBytes { get; init; } = 52_428_800;

    internal override bool JoinsGroups => true;

    /// <summary><c>fetch.max.wait.ms</c>. While the consumer holds locks, it waits at most 100 ms, because acknowledgements queue behind a fetch.</summary>
    public int FetchMaxWaitMs { get; init; } = 500;

    /// <summary><c>check.crcs</c></summary>
    public bool CheckCrcs { get; init; } = true;

    /// <summary><c>allow.auto.create.topics</c>: whether subscribing to a topic that does not exist creates it, if the broker allows that.</summary>
    public bool AllowAutoCreateTopics { get; init; }

    /// <summary>Whether the lock of a delivery renews itself until it is settled. Set by the hosted queue service, which limits its handlers' time.</summary>
    internal bool RenewsDeliveries { get; init; }

    /// <summary>How many records a fetch acquires beyond those that readers wait for.</summary>
    internal int Prefetch { get; init; }

    /// <summary>
    /// Creates options from Kafka's properties, by their dotted names. Logs a warning that names the keys that are unknown or have no effect here.
    /// </summary>
    /// <exception cref="Errors.ClientConfigurationException">A value cannot be used. The message names the key, the value and what is allowed.</exception>
    public static ShareConsumerOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? logging = null) =>
        ShareConsumerTable.Table.FromProperties(properties, logging);

    /// <summary>The options that differ from their defaults, as Kafka's properties with dotted names.</summary>
    public IReadOnlyDictionary<string, string> ToProperties() => ShareConsumerTable.Table.ToProperties(this);

    /// <summary>For <c>ToString</c>: the keys that differ from their default, with secrets hidden.</summary>
    protected override bool PrintMembers(StringBuilder builder) => OptionText.Print(builder, ShareConsumerTable.Table, this);
}
