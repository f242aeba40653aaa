using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// What a restore writes: a saved topic at its offsets, followed by the topics that clients have created under its name since it was
/// deleted. Every run that reads the same mark gives a record the same offset. It only reads the store. Owned by one task.
/// </summary>
internal sealed class TopicChain
{
    /// <summary>For each part, the ranges of the parts before it.</summary>
    private readonly List<RestoredRanges> _before = [];

    public TopicChain(IReadOnlyList<TopicCopy> parts)
    {
        Parts = parts;
        Ranges = new RestoredRanges([], []);
        foreach (TopicCopy part in parts)
        {
            _before.Add(Ranges);
            Ranges = Ranges.FollowedBy(RangesOf(part));
        }
    }

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<TopicCopy> Parts { get; }

    public TopicCopy First => Parts[0];

    public RestoredRanges Ranges { get; }

    public IEnumerable<string> Damage => Parts.SelectMany(static part => part.Damage).Distinct();

    /// <inheritdoc cref="TopicCopy.Undecided"/>
    public IReadOnlyList<AbortReport> Undecided =>
    [
        .. Parts.SelectMany((part, index) =>
            part.Undecided.Select(open => open with { FirstOffset = open.FirstOffset + ShiftOf(index, open.Partition) })),
    ];

    /// <summary>
    /// Joins the points of a mark's source. The topics that were held for that source follow it, and then the present
    /// one.
    /// </summary>
    /// <param name="segments">The store.</param>
    /// <param name="points">The backup.</param>
    /// <param name="name">The name of the source.</param>
    /// <param name="mark">Names the source and its first point.</param>
    /// <param name="presentId">The cluster's topic of that name, if it is to be replaced.</param>
    /// <param name="cancellation">Also ends the reads of the chain.</param>
    /// <exception cref="RestoreException">The backup no longer has the source.</exception>
    public static async Task<TopicChain> JoinAsync(
        RemoteSegments segments, PointHistory points, string name, RestoreMark mark, Guid? presentId, CancellationToken cancellation)
    {
        // The first point may have been thinned out. Then the one before it has its records.
        long first = points.Whole.LastOrDefault(point => point.IsUsable && point.Round <= mark.Since)?.Round ?? 0;
        TopicHistory all = await TopicHistory.ReadAsync(points, name, first, long.MaxValue, cancellation).ConfigureAwait(false);
        TopicHistory source = all.Of(mark.Source);
        if (source.States is [])
        {
            throw new RestoreException([NoSource(name), .. all.Unreadable]);
        }

        var followers =
            from last in TopicHistory.LastOfEach(all.States)
            where last.Follows(mark.Source) || (last.Topic.Id == presentId && presentId != mark.Source)
            select all.Of(last.Topic.Id);
        List<TopicCopy> parts = [];
        foreach (TopicHistory history in followers.Prepend(source))
        {
            parts.Add(await TopicCopy.JoinAsync(segments, history, history.BecameCompacted, cancellation).ConfigureAwait(false));
        }

        return new TopicChain(parts);
    }

    public static string NoSource(string name) => $"The backup does not have the records that belong into {name}. "
        + "They have expired, or are in another backup, which --from selects. See barnabas restore --list.";

    /// <summary>What the chain will have once the backup has caught up with the cluster's topic of that name.</summary>
    public RestoredRanges RangesWith(TopicState present) => Parts[^1].Topic.Id == present.Topic.Id
        ? _before[^1].FollowedBy(RangesOf(Parts[^1]).ExtendedTo(present))
        : Ranges.FollowedBy(RestoredRanges.Of(present));

    /// <summary>By how much the offsets of a part rise.</summary>
    public long ShiftOf(int part, int partition) => _before[part].EndOf(partition);

    /// <summary>A group continues where it was in the last part that it has read from.</summary>
    public async Task<TopicGroups> ReadGroupsAsync()
    {
        var groups = new TopicGroups([], [], []);
        foreach (var (index, part) in Parts.Index())
        {
            TopicGroups own = await part.ReadGroupsAsync().ConfigureAwait(false);
            groups = groups.FollowedBy(own, partition => ShiftOf(index, partition));
        }

        return groups;
    }

    /// <summary>Returns the committed batches with their offsets in the restored topic, each partition's in order.</summary>
    /// <param name="onProgress">Gets how many offsets are done, and how many there are.</param>
    public async IAsyncEnumerable<(int Partition, ReadOnlyMemory<byte> Batch)> ReadCommittedAsync(Action<long, long> onProgress)
    {
        long total = Parts.Sum(SizeOf);
        foreach (var (index, part) in Parts.Index())
        {
            long before = Parts.Take(index).Sum(SizeOf);
            long[] shifts = [.. part.Partitions.Select(report => ShiftOf(index, report.Partition))];
            var batches = part.ReadCommittedAsync((done, _) => onProgress(before + done, total));
            await foreach (var (partition, batch) in batches.ConfigureAwait(false))
            {
                yield return (partition, shifts[partition] == 0 ? batch : Shifted(batch, shifts[partition]));
            }
        }

        static long SizeOf(TopicCopy part) => part.Partitions.Sum(static report => report.End - report.Start);
    }

    /// <summary>If the first point has no records of a partition, those that no point has saved lie before its start.</summary>
    private static IEnumerable<(int, Hole)> LeadingGapsOf(TopicCopy part) =>
        from report in part.Partitions
        where part.Joined is not null
        let end = part.Joined!.States[0].Copies.GetValueOrDefault(report.Partition)?.End ?? 0
        where end < report.Start
        select (report.Partition, new Hole(end, report.Start));

    /// <summary>What a later part lacks at its start becomes a hole when it follows the others.</summary>
    private RestoredRanges RangesOf(TopicCopy part) =>
        new(part.Partitions, part == First ? [.. LeadingGapsOf(part), .. part.Gaps] : [.. part.Gaps]);

    /// <summary>The checksum does not cover the base offset.</summary>
    private static byte[] Shifted(ReadOnlyMemory<byte> batch, long shift)
    {
        byte[] moved = batch.ToArray();
        RecordBatchStamp.SetBaseOffset(moved, new RecordBatchHeader(moved).BaseOffset + shift);
        return moved;
    }
}
