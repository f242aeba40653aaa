namespace Barnabas.Client.Consuming;

/// <summary>
/// Called when a group assigns partitions to the consumer or takes them away. The calls come from <c>PollAsync</c>, and from closing or unsubscribing, so there
/// are never two at once. They may use the consumer: a commit in <see cref="OnPartitionsRevokedAsync"/> is still in time. The poll passes their exceptions on.
/// </summary>
public interface IConsumerRebalanceListener
{
    /// <summary>These partitions are newly assigned. Previously assigned ones stay, and keep their positions.</summary>
    Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => Task.CompletedTask;

    /// <summary>These partitions are about to be given up. No other member has them yet.</summary>
    Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions) => Task.CompletedTask;

    /// <summary>
    /// These partitions are already lost. Another member may have them, so a commit would fail. By default, calls <see cref="OnPartitionsRevokedAsync"/>.
    /// </summary>
    Task OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions) => OnPartitionsRevokedAsync(partitions);
}
