using Barnabas.Client.Consuming;

namespace Barnabas.Client.Administration.Offsets;

/// <summary>Options for finding offsets. Immutable.</summary>
public sealed record ListOffsetsOptions : CallOptions
{
    public IsolationLevel IsolationLevel { get; init; } = IsolationLevel.ReadUncommitted;

    /// <summary>Leaders that the caller has just learned, which saves the first attempt a metadata request.</summary>
    internal IReadOnlyDictionary<TopicPartition, int>? Leaders { get; init; }
}
