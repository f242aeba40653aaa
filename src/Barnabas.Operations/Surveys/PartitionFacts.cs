using System.Runtime.InteropServices;
using Barnabas.Client;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>What the brokers report about a partition. Null means unknown.</summary>
internal sealed class PartitionFacts(string topic, MetadataResponse.MetadataResponsePartition metadata)
{
    public string Topic => topic;

    public int Index { get; } = metadata.PartitionIndex;

    /// <summary>-1 if there is none.</summary>
    public int Leader { get; } = metadata.LeaderId;

    /// <summary>Whether there is a leader, but it did not respond.</summary>
    public bool IsUnreachable { get; set; }

    public int[] Replicas { get; } = [.. metadata.ReplicaNodes];

    public int[] OutOfSync { get; } = OutOfSyncIn(metadata);

    /// <summary>Those of <see cref="OutOfSync"/> that a move is adding, and that are still copying the partition.</summary>
    public int[] Adding { get; set; } = [];

    public int[] Offline { get; } = metadata.OfflineReplicas.ToArray();

    /// <summary>In the order of <see cref="Replicas"/>.</summary>
    public long?[] ReplicaBytes { get; } = new long?[metadata.ReplicaNodes.Count];

    public long? Start { get; set; }

    /// <summary>The high watermark.</summary>
    public long? End { get; set; }

    internal TopicPartition Id => new(topic, Index);

    internal LogBounds Log => new(Start, Stable: null, End);

    public long? Bytes => BytesOn(Leader);

    /// <summary>The bytes that are only in the object store, and so not part of <see cref="Bytes"/>.</summary>
    public long? RemoteBytes { get; set; }

    /// <summary>Whether the leader and the replicas are still as described here.</summary>
    public bool Matches(MetadataResponse.MetadataResponsePartition now) => now.LeaderId == Leader
        && CollectionsMarshal.AsSpan(now.ReplicaNodes).SequenceEqual(Replicas)
        && CollectionsMarshal.AsSpan(now.OfflineReplicas).SequenceEqual(Offline)
        && OutOfSyncIn(now).AsSpan().SequenceEqual(OutOfSync);

    public long? BytesOn(int broker) => Array.IndexOf(Replicas, broker) is >= 0 and var at ? ReplicaBytes[at] : null;

    private static int[] OutOfSyncIn(MetadataResponse.MetadataResponsePartition partition) =>
        partition.IsrNodes.Count == partition.ReplicaNodes.Count ? [] : [.. partition.ReplicaNodes.Except(partition.IsrNodes)];
}
