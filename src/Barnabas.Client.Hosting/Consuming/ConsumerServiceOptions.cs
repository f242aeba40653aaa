using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Threading;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Options of a hosted consumer. Immutable.</summary>
public sealed record ConsumerServiceOptions
{
    /// <summary>The topics to subscribe to, unless there is a <see cref="Pattern"/>.</summary>
    public IReadOnlyCollection<string> Topics { get; init; } = [];

    /// <summary>Subscribes to every topic whose name matches, including those created later.</summary>
    public Regex? Pattern { get; init; }

    /// <summary>
    /// Creates the listener that is notified of assigned and revoked partitions. Called with the application's services when the service starts.
    /// </summary>
    public Func<IServiceProvider, IConsumerRebalanceListener>? RebalanceListener { get; init; }

    /// <summary>
    /// Makes the service exactly-once: everything that the handler sends with this producer, and the offsets of the batch, form one transaction. It is
    /// committed when the handler returns and aborted when it throws. The producer needs a <c>transactional.id</c>, and belongs to this service alone. Called
    /// with the application's services when the service starts.
    /// </summary>
    public Func<IServiceProvider, ITransactionalProducer>? TransactionalProducer { get; init; }

    /// <summary>The pause after the first failure. It doubles with every consecutive one.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause.</summary>
    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Names the service in the log and in health checks, and is the service key of its <see cref="ConsumerServiceControl"/>.</summary>
    public string? Name { get; init; }

    /// <summary>How many records are handled at a time. <see cref="Ordering"/> says which stay in order. Only for handlers of single records.</summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>Which records stay in order if <see cref="Concurrency"/> is more than 1.</summary>
    public RecordOrdering Ordering { get; init; }

    /// <summary>
    /// How often a record that has failed is retried in place, after <see cref="RetryPause"/>. The records that have to follow it wait. Only for handlers of
    /// single records.
    /// </summary>
    public int Retries { get; init; }

    /// <summary>
    /// One retry topic for each delay, named <c>{topic}.{group}.retry-1</c> and so on. A record that still fails after its <see cref="Retries"/> moves to the
    /// next of them, and is handled again after the delay. Later records of its key overtake it. Needs <see cref="DeadLetters"/>.
    /// </summary>
    public IReadOnlyList<TimeSpan> RetryTopicDelays { get; init; } = [];

    /// <summary>
    /// Whether a record that still fails after all retries moves to the topic <c>{topic}.{group}.dead-letter</c>. Otherwise it stops the service. Only for
    /// handlers of single records.
    /// </summary>
    public bool DeadLetters { get; init; }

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
    public TimeSpan? SlowHandlerThreshold { get; init; }

    /// <summary>How long work may wait without progress. Tests shorten it.</summary>
    internal TimeSpan StallTime { get; init; } = Waits.MaxQuietTime;

    /// <summary>A readable description of the subscription.</summary>
    internal string Subscription => Pattern is null ? string.Join(", ", Topics) : $"topics like {Pattern}";

    internal bool HasHandlerTimeout => HandlerTimeout != Timeout.InfiniteTimeSpan;

    internal bool Reads(string topic) => Pattern?.IsMatch(topic) ?? Topics.Contains(topic);

    internal bool IsWorthRetrying(Exception failure) => RetryIf?.Invoke(failure) ?? true;

    internal TimeSpan PauseAfter(int failures) => ExponentialBackoff.After(failures, RetryPause, RetryPauseMax);
}
