using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.Backups;

/// <summary>What the point of one round has of a topic. Pure.</summary>
/// <param name="Point">The point.</param>
/// <param name="TopicId">The topic that had the name in it.</param>
/// <param name="Ends">By partition.</param>
/// <param name="Shortfall">Why the point may lack records that were acknowledged before its round; null if it has all.</param>
internal sealed record TopicCoverage(RestorePoint Point, Guid TopicId, List<long> Ends, string? Shortfall)
{
    /// <summary>Returns null if the round has written no point, or one without the topic's records.</summary>
    public static TopicCoverage? Of(RoundResult? round, string name)
    {
        if (round?.List?.Latest is not { } point
            || point.Cluster.Topics.FirstOrDefault(one => one.Name == name) is not { } topic
            || point.Excluded.Contains(topic.Id))
        {
            return null;
        }

        var copies = point.Logs.Where(log => log.TopicId == topic.Id).ToDictionary(static log => log.Partition, static log => log.Copy);
        List<long> ends = [.. Enumerable.Range(0, topic.Partitions.Count).Select(index => copies.GetValueOrDefault(index)?.End ?? 0)];
        string? damage = copies.Values.Any(static copy => copy.IsDamaged || copy.Gap is not null)
            ? $"Some records of {name} are damaged, in the backup or on their leader."
            : null;
        return new TopicCoverage(point, topic.Id, ends, round.Shortfalls.GetValueOrDefault(topic.Id) ?? damage);
    }

    /// <summary>Whether the point has every record that the caller is about to delete.</summary>
    public bool HasEndsOf(PointQuery query) => Shortfall is null
        && query.TopicId == TopicId
        && query.Ends.Count == Ends.Count
        && query.Ends.Zip(Ends).All(static pair => pair.First <= pair.Second);

    public PointReply ToReply(PointOutcome outcome) =>
        new() { Outcome = (sbyte)outcome, Round = Point.Round, IsConsistent = Point.Flaw is null, Ends = Ends };
}
