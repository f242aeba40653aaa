using System.Collections.Immutable;
using Barnabas.Broker.History;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A topic with partitions on this broker, in an array by partition index. Offline partitions are assigned to this broker, but their log is not available.
/// Immutable: a change creates a new instance.
/// </summary>
internal sealed class HostedTopic(string name, Guid id, Partition?[] partitions, ImmutableHashSet<int> offline)
{
    public string Name { get; } = name;

    public Guid Id { get; } = id;

    public bool IsEmpty => offline.IsEmpty && !Hosted.Any();

    public IEnumerable<Partition> Hosted => partitions.OfType<Partition>();

    public IEnumerable<AppendTimes> AppendTimes => Hosted.Select(static partition => partition.AppendTimes).OfType<AppendTimes>();

    /// <summary>The indexes of the partitions whose log was not opened.</summary>
    public IReadOnlyCollection<int> Unopened => offline;

    public int OfflineCount => offline.Count + Hosted.Count(static partition => partition.Log.IsFailed);

    public Partition? Find(int index) => (uint)index < (uint)partitions.Length ? partitions[index] : null;

    /// <summary>Returns the error for a partition that <see cref="Find"/> did not find.</summary>
    public ErrorCode ErrorOf(int index) => offline.Contains(index) ? ErrorCode.KafkaStorageError : ErrorCode.UnknownTopicOrPartition;

    /// <summary>Returns a copy in which the given partitions are added or replaced, and the given indexes are offline.</summary>
    public HostedTopic With(IReadOnlyCollection<Partition> hosted, IReadOnlyCollection<int> offlineToo)
    {
        var copy = new Partition?[Math.Max(partitions.Length, hosted.Count == 0 ? 0 : hosted.Max(static partition => partition.Id.Partition) + 1)];
        partitions.CopyTo(copy, 0);
        foreach (var partition in hosted)
        {
            copy[partition.Id.Partition] = partition;
        }

        return new(Name, Id, copy, offline.Except(hosted.Select(static partition => partition.Id.Partition)).Union(offlineToo));
    }

    public HostedTopic Without(IReadOnlyCollection<int> indexes)
    {
        var copy = partitions.ToArray();
        foreach (int index in indexes.Where(index => index < copy.Length))
        {
            copy[index] = null;
        }

        return new(Name, Id, copy, offline.Except(indexes));
    }
}
