using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>
/// Pauses, resumes and rewinds a running hosted consumer. Its service key is the consumer's <see cref="ConsumerServiceOptions.Name"/>. It acts on this
/// instance of the application only, not on the other members of the group. Thread-safe.
/// </summary>
public sealed class ConsumerServiceControl
{
    private volatile bool _isPaused;

    internal ConsumerServiceControl()
    {
    }

    /// <summary>Whether <see cref="Pause"/> is in effect.</summary>
    public bool IsPaused => _isPaused;

    internal ReplayRequests Replays { get; } = new();

    /// <summary>
    /// Stops passing records to the handlers. Those that have a record finish it. The consumer keeps its partitions, and its health is degraded. May be called
    /// from a handler, and before the host starts.
    /// </summary>
    public void Pause() => _isPaused = true;

    /// <summary>Continues where <see cref="Pause"/> has stopped.</summary>
    public void Resume() => _isPaused = false;

    /// <summary>
    /// Moves each partition of this instance back to its first record at or after a time, and commits that. No partition moves forward, and retry topics do not
    /// move. The call waits until the instance has partitions and its handlers have finished their records, so a handler must not await it.
    /// </summary>
    /// <param name="from">The time to go back to; <see cref="DateTimeOffset.MinValue"/> for the oldest records.</param>
    /// <param name="cancellation">Cancels the wait. If the replay has begun, it still takes effect.</param>
    /// <returns>The offset at which each partition continues.</returns>
    /// <exception cref="InvalidOperationException">The service has stopped.</exception>
    public Task<IReadOnlyDictionary<TopicPartition, long>> ReplayAsync(DateTimeOffset from, CancellationToken cancellation = default) =>
        Replays.Add(from, cancellation).WaitAsync(cancellation);
}
