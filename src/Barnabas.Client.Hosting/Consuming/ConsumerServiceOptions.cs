using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Transactions;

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

    /// <summary>The longest pause. Keep it well below <c>max.poll.interval.ms</c>, or the consumer drops out of its group.</summary>
    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A readable description of the subscription.</summary>
    internal string Subscription => Pattern is null ? string.Join(", ", Topics) : $"topics like {Pattern}";

    /// <exception cref="ClientConfigurationException">There are neither topics nor a pattern, or both.</exception>
    internal void Check()
    {
        if ((Pattern is null) == (Topics.Count == 0))
        {
            throw new ClientConfigurationException($"A hosted consumer needs either {nameof(Topics)} or a {nameof(Pattern)} to subscribe to.");
        }
    }

    internal void Subscribe<TKey, TValue>(IKafkaConsumer<TKey, TValue> consumer, IConsumerRebalanceListener? listener)
    {
        if (Pattern is null)
        {
            consumer.Subscribe(Topics, listener);
            return;
        }

        consumer.Subscribe(Pattern, listener);
    }

    internal TimeSpan PauseAfter(int failures) => TimeSpan.FromTicks((long)Math.Min(RetryPauseMax.Ticks, RetryPause.Ticks * Math.Pow(2, failures - 1)));
}
