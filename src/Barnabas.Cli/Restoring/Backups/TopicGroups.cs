namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The offsets of consumer groups and share groups in one topic. With <paramref name="Damage"/>, some may be old or missing.</summary>
internal sealed record TopicGroups(IReadOnlyList<OffsetOfGroup> Consumers, IReadOnlyList<OffsetOfGroup> Queues, IReadOnlyList<string> Damage)
{
    public IEnumerable<OffsetOfGroup> All => Consumers.Concat(Queues);

    /// <summary>Later offsets replace these, after they have risen by the shift of their partition.</summary>
    public TopicGroups FollowedBy(TopicGroups later, Func<int, long> shiftOf)
    {
        return new TopicGroups(Merge(Consumers, later.Consumers), Merge(Queues, later.Queues), [.. Damage.Union(later.Damage)]);

        // A group that has read nothing of a later topic has not passed the rest of the earlier one.
        OffsetOfGroup[] Merge(IReadOnlyList<OffsetOfGroup> earlier, IReadOnlyList<OffsetOfGroup> next) =>
        [
            .. next.Where(one => one.Offset > 0 || shiftOf(one.Partition) == 0 || !earlier.Any(old => old.Key == one.Key))
                .Select(one => one with { Offset = one.Offset + shiftOf(one.Partition) })
                .UnionBy(earlier, static one => one.Key)
                .OrderBy(static one => one.Group, StringComparer.Ordinal)
                .ThenBy(static one => one.Partition),
        ];
    }
}

/// <summary>The offset lies within the restored records.</summary>
internal sealed record OffsetOfGroup(string Group, int Partition, long Offset, string Metadata)
{
    public (string Group, int Partition) Key => (Group, Partition);
}
