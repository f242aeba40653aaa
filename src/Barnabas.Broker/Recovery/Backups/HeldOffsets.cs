using System.Text.Json.Serialization;

namespace Barnabas.Broker.Backups;

/// <summary>
/// The offsets of a partition that earlier restore points read from tiered segments. Rounds widen them, last in
/// <paramref name="Round"/>, and sweeps narrow them. <paramref name="End"/> is exclusive. Immutable.
/// </summary>
internal sealed record HeldOffsets(Guid TopicId, int Partition, long Start, long End, long Round)
{
    [JsonIgnore]
    public (Guid TopicId, int Partition) Key => (TopicId, Partition);

    /// <summary>A list that release 0.5.0 has written last may have a history without holds. Then all offsets are held until the next sweep.</summary>
    public static IEnumerable<HeldOffsets> Of(PointList list)
    {
        if (list.Held is not null || list.Kept.All(static kept => kept.Reason != KeptFor.History))
        {
            return list.Held ?? [];
        }

        return list.Latest.Logs.Select(log => new HeldOffsets(log.TopicId, log.Partition, 0, log.Copy.From, list.Latest.Round));
    }

    /// <summary>Adds what the list's latest point needs, and the next point does not.</summary>
    public static List<HeldOffsets> After(PointList list, RestorePoint next)
    {
        var copies = next.Logs.ToDictionary(static log => log.Key, static log => log.Copy);
        var added = from log in list.Latest.Logs
                    let copy = copies.GetValueOrDefault(log.Key)
                    where log.Copy.Start < log.Copy.From && (copy?.Start != log.Copy.Start || copy.From < log.Copy.From)
                    select new HeldOffsets(log.TopicId, log.Partition, log.Copy.Start, log.Copy.From, next.Round);
        return
        [
            .. from held in added.Concat(Of(list))
               group held by held.Key into same
               select same.First() with { Start = same.Min(static one => one.Start), End = same.Max(static one => one.End) },
        ];
    }
}
