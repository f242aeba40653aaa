using System.Text;
using Barnabas.Client;
using Barnabas.Protocol.Copying;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>Spreads a comparison's result over the partitions' progress, because a missing topic has none of its own. Pure.</summary>
internal static class RecordedDifferences
{
    /// <summary>Leaves room for the rest of the progress in the default <c>offset.metadata.max.bytes</c>.</summary>
    private const int MaxBytesPerPartition = 2500;

    public static ILookup<TopicPartition, MirrorDifference> Spread(IEnumerable<MirrorDifference> differences, TopicPartition[] partitions)
    {
        var byTopic = partitions.ToLookup(static partition => partition.Topic);
        var room = partitions.ToDictionary(static partition => partition, static _ => MaxBytesPerPartition);
        List<(TopicPartition Partition, MirrorDifference Difference)> placed = [];

        // The progress already has the holds and the age.
        foreach (var difference in differences.Where(static one => one.Kind is not (DifferenceKind.Held or DifferenceKind.Stale))
            .OrderBy(static one => one.IsAccepted))
        {
            int size = Encoding.UTF8.GetByteCount($"\n{difference}");
            bool isMirrored = byTopic.Contains(difference.Topic);
            var candidates = isMirrored ? byTopic[difference.Topic] : partitions;
            if (candidates.Where(partition => room[partition] >= size).Take(1).ToArray() is [var free])
            {
                room[free] -= size;
                placed.Add((free, difference));
            }
            else if (!difference.IsAccepted && partitions.Length > 0)
            {
                const string More = "There are more differences than can be recorded: 'barnabas mirror verify' lists them.";
                placed.Add((candidates.First(), new MirrorDifference(DifferenceKind.Missing, isMirrored ? difference.Topic : "", More)));
            }
        }

        return placed.Distinct().ToLookup(static one => one.Partition, static one => one.Difference);
    }
}
