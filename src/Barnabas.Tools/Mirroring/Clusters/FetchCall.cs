using Barnabas.Client;
using Barnabas.Protocol.Messages;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>One fetch from one broker. Immutable.</summary>
internal sealed record FetchCall(int Broker, IReadOnlyList<FetchFrom> Partitions, int MaxBytes)
{
    /// <summary>Whether the fetch waits for records, on the connection of <see cref="IMirrorSource.ConnectAsync"/>.</summary>
    public bool Follows { get; init; }

    public bool IsUncommitted { get; init; }
}

internal readonly record struct FetchFrom(TopicPartition Partition, Guid TopicId, int LeaderEpoch, long Offset);

/// <summary>The response to a fetch. Its records are valid until it is disposed.</summary>
/// <param name="Partitions">A broker that throttles the client may leave partitions out.</param>
/// <param name="Connection">The number of the connection that it came over, if the fetch follows.</param>
/// <param name="Frame">The memory of the records.</param>
internal sealed record FetchReply(
    IReadOnlyDictionary<TopicPartition, FetchResponse.PartitionData> Partitions, long Connection, IDisposable? Frame) : IDisposable
{
    public void Dispose() => Frame?.Dispose();
}
