namespace Barnabas.Client.Hosting.Health;

/// <summary>Work that waits at this moment, or a question about waiting work that the brokers have not answered. Immutable.</summary>
/// <param name="Key">Recognizes the same work in the next sample.</param>
/// <param name="Reason">What to report if it waits for too long.</param>
/// <param name="Progress">Changes whenever the work advances.</param>
internal sealed record WaitingWork(object Key, Trouble Reason, long Progress = 0)
{
    /// <summary>Replaces the usual limit, if the wait is for a handler.</summary>
    public TimeSpan? Limit { get; init; }

    /// <summary>How long it has waited, if that is known. Otherwise the wait counts from the first sample.</summary>
    public TimeSpan? Waited { get; init; }

    public static WaitingWork BehindTransaction(TopicPartition partition, long offset) =>
        new((partition, "transaction"), new Trouble($"waits for an open transaction at {partition}@{offset}"), offset);
}
