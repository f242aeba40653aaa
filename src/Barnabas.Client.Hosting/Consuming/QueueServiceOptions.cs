using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Health;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Options of a queue service. Immutable.</summary>
/// <remarks>
/// <para>
/// The service renews a record's lock until it has settled the record, also while it waits for a schema registry or for
/// its dead-letter topic. If the lock is lost all the same, the handler's token is cancelled.
/// </para>
/// <para>
/// When the host stops, running handlers may finish until its shutdown timeout. Their records are settled, and all
/// others are released. The host stops if the cluster has no share groups, or if the id belongs to another type of
/// group.
/// </para>
/// </remarks>
public sealed record QueueServiceOptions
{
    /// <summary>The topics to subscribe to.</summary>
    public IReadOnlyCollection<string> Topics { get; init; } = [];

    /// <summary>Names the service in the log and in health checks.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// How many records are handled at a time; 1 by default. The service acquires no more records than it has free
    /// handlers, plus <see cref="Prefetch"/>. A failed record that waits for its retry or its dead letter does not count.
    /// </summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// How many more records a fetch acquires, within <c>max.poll.records</c>. Apache Kafka sends a whole batch with
    /// each fetch, so this saves bandwidth there. Other instances cannot take these records, and a crash outside
    /// a pause costs each of them a delivery. On Apache Kafka, a stop does too.
    /// </summary>
    public int Prefetch { get; init; }

    /// <summary>
    /// How long a handler may take. Then its token is cancelled, and the record fails with a <see cref="TimeoutException"/>, whatever the handler does next.
    /// Until then the record's lock renews itself. <see cref="Timeout.InfiniteTimeSpan"/> removes the limit.
    /// </summary>
    /// <remarks>
    /// The default is 5 minutes. A service whose handlers have all timed out without returning leaves its group after
    /// <c>max.poll.interval.ms</c>.
    /// </remarks>
    public TimeSpan HandlerTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long running handlers may keep other jobs waiting before the service is degraded; 10 seconds by default. If it is
    /// set, it also applies to a handler without a <see cref="HandlerTimeout"/> while nothing waits.
    /// </summary>
    /// <remarks>Raise it for long jobs.</remarks>
    public TimeSpan? SlowHandlerThreshold { get; init; }

    /// <summary>
    /// How long a record whose first delivery has failed is held before it is released. It doubles with every delivery.
    /// Meanwhile the service handles other records.
    /// </summary>
    /// <remarks>
    /// <para>The default is 1 second. A group without a delivery limit leaves the wait to the brokers, unless their back-off is shorter.</para>
    /// <para>
    /// While new records fail in a row, each also slows the service down by a hundredth of this value, so that an outage does not
    /// move the whole queue to the dead letters.
    /// </para>
    /// </remarks>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause; 30 seconds by default.</summary>
    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether a failure is worth another delivery; if null, every failure is. If not, the record moves to the <see cref="DeadLetters"/>, or is rejected without them. A
    /// record that cannot be deserialized fails with a <see cref="RecordDeserializationException"/>.
    /// </summary>
    public Func<Exception, bool>? RetryIf { get; init; }

    /// <summary>
    /// Whether the service itself moves a record that keeps failing to <c>{topic}.{group}.dead-letter</c>, with the headers of a hosted consumer, and reads
    /// <c>{topic}.{group}.redrive</c>. By default it does, unless the group names a dead-letter topic for the brokers. With false, such a record stays
    /// in the queue. If the group has a delivery limit and names no topic, the brokers drop it, as Apache Kafka does by default.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If a dead letter cannot be written, its record waits, and the service handles others. On Apache Kafka, fix the cause
    /// without a restart, which costs the record a delivery.
    /// </para>
    /// <para>
    /// An instance may appear as two members. If most of its partitions are of redrive topics, it reads these with a
    /// second member, so that every instance gets jobs.
    /// </para>
    /// </remarks>
    public bool? DeadLetters { get; init; }

    /// <summary>
    /// The delivery whose failure moves a record to the <see cref="DeadLetters"/>. The default is 4, or one less than
    /// the group's <c>share.delivery.count.limit</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A record that has crashed the service is moved without running the handler: at the group's last delivery, or
    /// without a limit at the next after this one, and not before the fifth. Until then only a failure moves a record, and a
    /// stop or a lost lock does not. Nothing is delivered beyond a limit, so keep this value below it.
    /// </para>
    /// <para>
    /// If the limit is lower than this value, the service uses the limit. Apache Kafka tells the limit only with the ACL
    /// DescribeConfigs on the group. Without a known limit, the default is 4, and every later delivery counts as the last.
    /// </para>
    /// </remarks>
    public int? DeadLetterAfter { get; init; }

    /// <inheritdoc cref="ConsumerServiceOptions.DeadLetterRetention"/>
    public TimeSpan? DeadLetterRetention { get; init; }

    /// <summary>How long work may wait without progress. Tests shorten it.</summary>
    internal TimeSpan StallTime { get; init; } = Waits.MaxQuietTime;

    /// <inheritdoc cref="ConsumerServiceOptions.SweepInterval"/>
    internal TimeSpan SweepInterval { get; init; } = HandledRecordSweep.UsualInterval;
}
