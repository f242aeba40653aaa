using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Threading;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Options of a hosted consumer. Immutable.</summary>
/// <remarks>
/// The host does not start if the consumer has interceptors and handlers of single records, unless the service is
/// exactly-once and has no dead letters.
/// </remarks>
public sealed record ConsumerServiceOptions
{
    /// <summary>The topics to subscribe to, unless there is a <see cref="Pattern"/>.</summary>
    public IReadOnlyCollection<string> Topics { get; init; } = [];

    /// <summary>Subscribes to every topic whose name matches, including those created later.</summary>
    /// <remarks>
    /// The service looks for added topics and partitions every five seconds, unless you have changed
    /// <c>metadata.max.age.ms</c>. Raise that key in a cluster with very many topics.
    /// </remarks>
    public Regex? Pattern { get; init; }

    /// <summary>
    /// Creates the listener that is notified of assigned and revoked partitions. Called with the application's services when the service starts.
    /// </summary>
    /// <remarks>The listener is notified of revoked partitions after their handlers have finished.</remarks>
    public Func<IServiceProvider, IConsumerRebalanceListener>? RebalanceListener { get; init; }

    /// <summary>
    /// Makes the service exactly-once: everything that the handler sends with this producer, and the offsets of the batch, form one transaction. It is
    /// committed when the handler returns and aborted when it throws. The producer needs a <c>transactional.id</c>, and belongs to this service alone. Called
    /// with the application's services when the service starts.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A batch of several records is cancelled after 80% of <c>transaction.timeout.ms</c>, and comes again in smaller
    /// batches.
    /// </para>
    /// <para>
    /// Handlers of single records share their batch's transaction, so each of the <see cref="Retries"/> repeats the
    /// batch. With <see cref="DeadLetters"/>, the records of a failed batch come again one by one, and that first
    /// failure does not count. A dead letter is committed together with its record's offset, and without what the
    /// handler has sent.
    /// </para>
    /// <para>
    /// The host does not start if this option is combined with <see cref="Concurrency"/> or
    /// <see cref="RetryTopicDelays"/>, or with <see cref="DeadLetters"/> if the producer is not a <c>KafkaProducer</c>.
    /// </para>
    /// <para>
    /// Without this option, an exception from your own producer counts as the handler's failure, but a batch whose own
    /// transaction is broken by a failover or rebalance is retried.
    /// </para>
    /// </remarks>
    public Func<IServiceProvider, ITransactionalProducer>? TransactionalProducer { get; init; }

    /// <summary>
    /// The pause after the first failure; 1 second by default. It doubles with every consecutive one.
    /// </summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause; 30 seconds by default.</summary>
    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Names the service in the log and in health checks, and is the service key of its <see cref="ConsumerServiceControl"/>.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// How many records are handled at a time; 1 by default. <see cref="Ordering"/> says which stay in order. Only for
    /// handlers of single records.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A partition is read up to <c>max.poll.records</c> ahead of its first unfinished record, or 16 times this number
    /// if that is more. All reading stops while unfinished records take <c>fetch.max.bytes</c>. One poll can exceed
    /// either limit.
    /// </para>
    /// <para>
    /// If <see cref="RecordOrdering.ByPartition"/> or a few keys leave workers idle, a backlog may be fetched twice. To
    /// avoid that traffic, raise <c>fetch.max.bytes</c> to twice <c>max.partition.fetch.bytes</c> for each partition.
    /// </para>
    /// </remarks>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// Which records stay in order if <see cref="Concurrency"/> is more than 1. The default is
    /// <see cref="RecordOrdering.ByKey"/>.
    /// </summary>
    public RecordOrdering Ordering { get; init; }

    /// <summary>
    /// How often a record that has failed is retried in place, after <see cref="RetryPause"/>. The records that have to follow it wait. Only for handlers of
    /// single records.
    /// </summary>
    /// <remarks>The default is 0. The count starts again after a restart or a rebalance.</remarks>
    public int Retries { get; init; }

    /// <summary>
    /// One retry topic for each delay, named <c>{topic}.{group}.retry-1</c> and so on. A record that still fails after its <see cref="Retries"/> moves to the
    /// next of them, and is handled again after the delay. Later records of its key overtake it. Needs <see cref="DeadLetters"/>.
    /// </summary>
    /// <remarks>
    /// Retry topics are read from their beginning. A new delay also applies to waiting records, of which each partition
    /// keeps up to one poll in memory. The delay does not count as a wait in the health check. The topic of a removed delay
    /// is read for as long as it exists.
    /// </remarks>
    public IReadOnlyList<TimeSpan> RetryTopicDelays { get; init; } = [];

    /// <summary>
    /// Whether a record that still fails after all retries moves to the topic <c>{topic}.{group}.dead-letter</c>. Otherwise it stops the service. Only for
    /// handlers of single records.
    /// </summary>
    /// <remarks>
    /// <para>The <c>group.id</c> must be valid as part of a topic's name, or the host does not start.</para>
    /// <para>A service that may not create these topics uses <c>{group}.from.{topic}.dead-letter</c> and so on.</para>
    /// <para>
    /// With a <see cref="Pattern"/>, a topic gets its retry, redrive and dead-letter topics at its first failure. The
    /// pattern does not match such topics of any group.
    /// </para>
    /// <para>
    /// A deleted topic is created again when a record has to move there. With <c>auto.create.topics.enable</c>, the
    /// brokers do that first, with their defaults.
    /// </para>
    /// </remarks>
    public bool DeadLetters { get; init; }

    /// <summary>
    /// How long the retry, redrive and dead-letter topics that the service creates keep a record, or
    /// <see cref="Timeout.InfiniteTimeSpan"/>. By default they keep it as long as their source topic does.
    /// </summary>
    /// <remarks>
    /// Existing topics keep their settings. On Apache Kafka, a service that lacks the ACL DescribeConfigs on the source
    /// creates these topics only if this is set.
    /// </remarks>
    public TimeSpan? DeadLetterRetention { get; init; }

    /// <summary>
    /// Whether a failure is worth retrying, in place or through a retry topic; if null, every failure is. A record that cannot be deserialized fails with a
    /// <see cref="RecordDeserializationException"/>. Only for handlers of single records.
    /// </summary>
    public Func<Exception, bool>? RetryIf { get; init; }

    /// <summary>
    /// How long one call of a handler may take, for a record or for a batch; no limit by default. Then its token is cancelled,
    /// and the call fails with a <see cref="TimeoutException"/>, even if the handler returns normally. To keep the order, the
    /// service waits for a handler that ignores its token, and is degraded meanwhile.
    /// </summary>
    public TimeSpan HandlerTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>
    /// How long running handlers may keep other records waiting before the service is degraded: by default 10 seconds, and 20
    /// for batches. If it is set, it also applies to a handler without a <see cref="HandlerTimeout"/> while nothing waits.
    /// </summary>
    /// <remarks>
    /// Otherwise a handler that keeps nothing waiting is healthy up to <see cref="HandlerTimeout"/> and
    /// <c>max.poll.interval.ms</c>.
    /// </remarks>
    public TimeSpan? SlowHandlerThreshold { get; init; }

    /// <summary>How long work may wait without progress. Tests shorten it.</summary>
    internal TimeSpan StallTime { get; init; } = Waits.MaxQuietTime;

    /// <summary>How often the service looks for handled records in its retry and redrive topics. Tests shorten it.</summary>
    internal TimeSpan SweepInterval { get; init; } = HandledRecordSweep.UsualInterval;

    /// <summary>A readable description of the subscription.</summary>
    internal string Subscription => Pattern is null ? string.Join(", ", Topics) : $"topics like {Pattern}";

    internal bool HasHandlerTimeout => HandlerTimeout != Timeout.InfiniteTimeSpan;

    internal bool Reads(string topic) => Pattern?.IsMatch(topic) ?? Topics.Contains(topic);

    internal bool IsWorthRetrying(Exception failure) => RetryIf?.Invoke(failure) ?? true;

    internal TimeSpan PauseAfter(int failures) => ExponentialBackoff.After(failures, RetryPause, RetryPauseMax);
}
