using System.Runtime.InteropServices;

namespace Barnabas.Metadata.Images;

/// <summary>Changes to one topic's partitions. Owned by whoever owns the <see cref="MetadataDelta"/>.</summary>
internal sealed class TopicDelta
{
    private readonly SortedList<int, PartitionRegistration> _changes = new(capacity: 1);

    internal TopicDelta(string name, Guid id, TopicImage? image)
    {
        Name = name;
        Id = id;
        Image = image;
        Origin = image?.Origin;
        HasDefaultFactor = image is { HasDefaultFactor: true };
    }

    public string Name { get; }

    public Guid Id { get; }

    /// <summary>The topic before the delta, or null if the delta creates it.</summary>
    public TopicImage? Image { get; }

    /// <summary>The new state of each partition that was changed or added, by partition id.</summary>
    public IReadOnlyDictionary<int, PartitionRegistration> PartitionChanges => _changes;

    /// <inheritdoc cref="TopicImage.Origin"/>
    internal string? Origin { get; set; }

    /// <inheritdoc cref="TopicImage.HasDefaultFactor"/>
    internal bool HasDefaultFactor { get; set; }

    /// <summary>The topic after the delta. Null until the delta is applied.</summary>
    internal TopicImage? Result { get; private set; }

    internal PartitionRegistration? Partition(int id) => _changes.TryGetValue(id, out var changed) ? changed : Image?.Partition(id);

    internal void Set(int id, PartitionRegistration partition) => _changes[id] = partition;

    /// <summary>Lists all partitions of a topic as new.</summary>
    internal static TopicDelta Creating(TopicImage topic)
    {
        var delta = new TopicDelta(topic.Name, topic.Id, null) { Origin = topic.Origin, HasDefaultFactor = topic.HasDefaultFactor };
        delta._changes.Capacity = topic.Partitions.Length;
        for (int id = 0; id < topic.Partitions.Length; id++)
        {
            delta.Set(id, topic.Partitions[id]);
        }

        return delta;
    }

    internal TopicImage Apply()
    {
        ReadOnlySpan<PartitionRegistration> before = Image is null ? [] : Image.Partitions.AsSpan();
        int count = before.Length;
        for (int i = 0; i < _changes.Count; i++)
        {
            int id = _changes.GetKeyAtIndex(i);
            if (id > count)
            {
                throw new MetadataRecordException($"Topic {Name} has a partition {id} but no partition {count}.");
            }

            count = Math.Max(count, id + 1);
        }

        var partitions = new PartitionRegistration[count];
        before.CopyTo(partitions);
        for (int i = 0; i < _changes.Count; i++)
        {
            partitions[_changes.GetKeyAtIndex(i)] = _changes.GetValueAtIndex(i);
        }

        return Result = new TopicImage(Name, Id, ImmutableCollectionsMarshal.AsImmutableArray(partitions))
        {
            Origin = Origin,
            HasDefaultFactor = HasDefaultFactor,
        };
    }
}
