using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.DeadLettering;

namespace Barnabas.Client.Hosting.Consuming.Scheduling;

/// <summary>
/// The work on one partition, from its first record until it is given up. Owned by the dispatcher. The token sources have no timers and are not disposed,
/// because that could drop callbacks that have yet to run.
/// </summary>
internal sealed class PartitionWork
{
    /// <summary>Polled records that are not in the schedule yet, oldest first. Those of a retry topic wait here until they are due.</summary>
    public Queue<(ConsumerRecord<byte[]?, byte[]?> Record, RetryDelay? Delay)> Waiting { get; } = [];

    /// <summary>The offset of the record that was polled last.</summary>
    public long LastOffset { get; set; } = -1;

    /// <summary>Whether the oldest unfinished record may not be the one with the lowest offset, because the consumer's position has jumped back.</summary>
    public bool HasJumpedBack { get; set; }

    /// <summary>Cancelled when the partition is about to be given up.</summary>
    public CancellationTokenSource Leaving { get; } = new();

    /// <summary>Cancelled when the service cannot wait for the partition's handlers any longer.</summary>
    public CancellationTokenSource Cancellation { get; } = new();
}
