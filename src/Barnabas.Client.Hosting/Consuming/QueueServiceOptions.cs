using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Options of a queue service. Immutable.</summary>
public sealed record QueueServiceOptions
{
    /// <summary>The topics to subscribe to.</summary>
    public IReadOnlyCollection<string> Topics { get; init; } = [];

    /// <summary>Names the service in the log and in health checks.</summary>
    public string? Name { get; init; }

    /// <summary>How many records are handled at a time. The service acquires no more records than it has free handlers.</summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// For how long the lock of a record is renewed while its handler runs. The last lock then runs out, the handler's token is cancelled, and the record is
    /// delivered again. Zero turns renewals off, and <see cref="Timeout.InfiniteTimeSpan"/> removes the limit.
    /// </summary>
    public TimeSpan MaxLockRenewal { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long a record whose first delivery has failed is held before it is released. It doubles with every delivery. Meanwhile the record counts against
    /// <see cref="Concurrency"/>, so that a short outage does not use up the deliveries of the whole queue. Set it to zero if the group has a back-off.
    /// </summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause.</summary>
    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether a failure is worth another delivery; if null, every failure is. If not, the record is rejected, or moves to the <see cref="DeadLetters"/>. A
    /// record that cannot be deserialized fails with a <see cref="RecordDeserializationException"/>.
    /// </summary>
    public Func<Exception, bool>? RetryIf { get; init; }

    /// <summary>
    /// Whether the service itself moves a record that keeps failing to <c>{topic}.{group}.dead-letter</c>, with the headers of a hosted consumer, and reads
    /// <c>{topic}.{group}.redrive</c>. Otherwise the group's settings decide what happens to such a record.
    /// </summary>
    public bool DeadLetters { get; init; }

    /// <summary>
    /// The delivery whose failure moves a record to the <see cref="DeadLetters"/>. Keep it below the group's <c>share.delivery.count.limit</c>, 5 by default,
    /// so that the record comes back if its dead letter cannot be written.
    /// </summary>
    public int DeadLetterAfter { get; init; } = 4;
}
