using System.Text.Json.Serialization;

namespace Barnabas.Broker.Backups;

/// <summary>What the list says about a restore point, which is in an object of its own. Immutable.</summary>
/// <param name="Name">The object.</param>
/// <param name="Reason">Decided again in each round.</param>
/// <param name="Round">The point's number.</param>
/// <param name="TakenAtMs">When its round began.</param>
/// <param name="KeptAtMs">When the next point replaced it. Its age counts from then.</param>
/// <param name="Topics">The deleted or excluded topics of which this is the last point.</param>
internal sealed record KeptPoint(string Name, KeptFor Reason, long Round, long TakenAtMs, long KeptAtMs, IReadOnlyList<Guid> Topics)
{
    /// <summary>Release 0.5.0 does not record it, so there only the reason can show a consistent point.</summary>
    public PointGrade Grade
    {
        get => Reason == KeptFor.Consistency ? PointGrade.Consistent : field;
        init;
    }

    /// <summary>Whether the cluster has since lost records that the point has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PrecedesLoss
    {
        get => field || Reason == KeptFor.Loss;
        init;
    }

    /// <summary>Whether it may be the only point with some deleted records, and so is not thinned out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOwnOffsets { get; init; }

    /// <inheritdoc cref="RestorePoint.MarkedAtMs"/>
    public long? MarkedAtMs { get; init; }

    /// <summary>The earliest time that selects the point.</summary>
    [JsonIgnore]
    public long TimeMs => MarkedAtMs ?? TakenAtMs;

    [JsonIgnore]
    public bool IsWhole => Reason != KeptFor.Deletion;

    [JsonIgnore]
    public bool IsUsable => Grade != PointGrade.Flawed;

    public static KeptPoint Of(RestorePoint point, string name, long keptAtMs) =>
        new(name, KeptFor.History, point.Round, point.TakenAtMs, keptAtMs, []) { Grade = point.Grade, MarkedAtMs = point.MarkedAtMs };

    /// <summary>Leaves out the logs that the backup no longer keeps for this point.</summary>
    public RestorePoint Narrow(RestorePoint point)
    {
        if (IsWhole)
        {
            return point;
        }

        HashSet<Guid> kept = [.. Topics, .. from topic in point.Cluster.Topics where SavedTopics.HasPositions(topic.Name) select topic.Id];
        return point with { Logs = [.. point.Logs.Where(log => kept.Contains(log.TopicId))] };
    }
}

/// <summary>The numbers are stored.</summary>
internal enum KeptFor
{
    /// <summary>No later point is consistent.</summary>
    Consistency = 0,

    /// <summary>The cluster has lost records of it, as in an unclean election.</summary>
    Loss = 1,

    /// <summary>The point has left the history. Only its deleted or excluded topics stay, with the groups' offsets.</summary>
    Deletion = 2,

    History = 3,
}

/// <summary>The numbers are stored, and a higher one is better.</summary>
internal enum PointGrade
{
    Flawed = 0,
    ConsistentExceptOffline = 1,
    Consistent = 2,
}
