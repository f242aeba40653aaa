using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata;
using Barnabas.Metadata.Features;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Each method returns why a restore must not go on, or null if it may. Pure.</summary>
internal static class RestoreRules
{
    /// <summary>A restore may lose the records of this many backup intervals.</summary>
    public const int BoundIntervals = 2;

    /// <summary>A broker counts as stopped when it has missed this many heartbeats.</summary>
    private const int MissedHeartbeats = 3;

    /// <summary>For slow rounds, and for clocks that differ.</summary>
    private const long SlackMs = 30_000;

    public static bool IsRecent(Heartbeat beat, long nowMs) => nowMs < SilentFrom(beat);

    /// <param name="clusterId">The cluster that owns the store.</param>
    /// <param name="heartbeats">Those of its brokers.</param>
    /// <param name="isRestored">Whether a restore has created it.</param>
    /// <param name="nowMs">The time on this machine.</param>
    public static string? WhyNoTakeover(string clusterId, IReadOnlyList<Heartbeat> heartbeats, bool isRestored, long nowMs)
    {
        string join = $"If this node belongs to that cluster, use --cluster-id {clusterId}.";
        if (isRestored && heartbeats.Count == 0)
        {
            return $"Another restore has created cluster {clusterId}, which has not started yet. {join} To start over, add --force.";
        }

        if (heartbeats.Where(beat => IsRecent(beat, nowMs)).MaxBy(SilentFrom) is not { } latest)
        {
            return null;
        }

        return $"Cluster {clusterId} seems to be running: its broker {latest.BrokerId} "
            + $"wrote to the store at {RestoreWords.Time(latest.WrittenAtMs)}. "
            + $"Stop all its nodes, and wait until {RestoreWords.Time(SilentFrom(latest))} or add --force.{(isRestored ? " " + join : "")}";
    }

    /// <summary>A plan is out of date for a node once that has run, and for a controller once the quorum has.</summary>
    public static string? WhyTooLate(string clusterId, IReadOnlyList<Heartbeat> heartbeats, BrokerConfiguration node) =>
        heartbeats.Any(beat => beat.BrokerId == node.NodeId || !node.IsBroker)
            ? $"Cluster {clusterId} has already run{(node.IsBroker ? $" with broker {node.NodeId}" : "")}. "
                + "If only this node lacks its data, prepare the node "
                + "with barnabas storage format, and it copies the data from the other nodes. "
                + "If all nodes have lost their data, restore with a new --cluster-id."
            : null;

    public static string? WhyNoMember(ClusterBackup cluster, BrokerConfiguration node) =>
        node.IsBroker && !cluster.Brokers.Contains(node.NodeId)
        ? $"This is broker {node.NodeId}, but the replicas belong on {RestoreWords.Brokers(cluster.Brokers)}. "
            + "Set node.id to one of those, or name "
            + "all brokers of the new cluster with --brokers."
        : null;

    /// <summary>Of what the store has, a restore gives up no more than its bound, unless the operator chooses so.</summary>
    public static string? WhyNoDefaultPoint(RestoreFacts facts, long? uploadedByMs = null)
    {
        if (facts.Point is not { IsUsable: true, List: var list, Point: var point } chosen)
        {
            return null;
        }

        // Records of the point itself are uploaded again later, as segments or in a new copy.
        var uploads = from stored in facts.Stored
                      from segment in stored.Value.Segments
                      where segment.EndOffset >= chosen.CopyOf(stored.Key, other: null)?.End
                      where segment.EventTimestampMs <= (uploadedByMs ?? long.MaxValue)
                      select segment.EventTimestampMs;
        bool hasGrown = list.Latest.Logs.Any(log => log.Copy.End != chosen.CopyOf(log.Key, other: null)?.End);
        long newest = uploads.Append(hasGrown ? list.GrewAtMs : point.TakenAtMs).Max();
        return newest - point.TakenAtMs > BoundIntervals * list.IntervalMs
            ? $"The last consistent restore point is from {RestoreWords.Time(point.TakenAtMs)}, but the store has records up to "
                + $"{RestoreWords.Time(newest)}. Give up the later records with --point {point.Round}, or accept partial transactions "
                + $"with --point {ChosenPoint.Latest}. {list.Latest.Flaw}".TrimEnd()
            : null;
    }

    /// <summary>Only the operator may choose a point that probably has parts of transactions.</summary>
    public static string? WhyPartialTransactions(RestoreFacts facts)
    {
        if (facts.Point is not { IsUsable: true } chosen
            || chosen.Offline.FirstOrDefault(static log => log.Copy?.HasTransactions == true).Name is not { } name)
        {
            return null;
        }

        KeptPoint? earlier = chosen.List.Points.LastOrDefault(
            point => point is { IsWhole: true, Grade: PointGrade.Consistent } && point.Round < chosen.Point.Round);
        return $"{name} was offline, so the last transactions that wrote to it may be partial. Accept that with --point {chosen.Name}"
            + (earlier is null ? "." : $", or give up all records after {RestoreWords.Time(earlier.TakenAtMs)} with --point {earlier.Round}.");
    }

    /// <summary>
    /// A node that writes no metadata cannot see the controllers' flags. It may follow a node that has passed this check,
    /// but takes the store only if its own flags show that the operator adds a user.
    /// </summary>
    /// <param name="cluster">The backup.</param>
    /// <param name="request">That of this node.</param>
    /// <param name="isStoreTaken">Whether a node of this restore has taken the store.</param>
    public static string? WhyNoLogin(ClusterBackup cluster, RestoreRequest request, bool isStoreTaken)
    {
        if (isStoreTaken && !request.WritesMetadata)
        {
            return null;
        }

        IReadOnlyList<string>? required = request.Node.IsBroker ? ScramLogins.RequiredBy(request.Node) : cluster.RequiredMechanisms;
        if (required is not [var mechanism, ..] || request.AddedMechanisms is not { } added)
        {
            return null;
        }

        var saved = (cluster.Credentials ?? []).Select(static user => user.Mechanism);
        return saved.Concat(added).Select(ScramLogins.NameOf).Intersect(required).Any()
            ? null
            : $"Nobody could log in to the restored cluster: its clients need {mechanism}, and the backup has no such credentials. "
                + $"On every controller, add --add-scram '{mechanism}=[name=admin,password=PASSWORD]' for a super user. "
                + (request.WritesMetadata ? "" : "Restore such a controller before this node, or give this node the same flag. ")
                + "For a cluster from cluster init, take the password from admin.properties.";
    }

    /// <summary>Consumers stop at a missing segment, but would pass the records of a missing pack without noticing.</summary>
    public static string? WhyIncomplete(RestoreFacts facts)
    {
        const int Shown = 10;
        IReadOnlyList<string> damage = facts.Packs?.Damage ?? [];
        if (facts is { Point: null } and ({ HasPacks: true } or { Cluster.Version: BackupDocument.VersionWithPoints }))
        {
            damage = [$"The cluster saved the records of all topics, but the backup lacks its {PointList.Name}."];
        }

        return damage.Count == 0
            ? null
            : $"{string.Join(' ', damage.Take(Shown))}{(damage.Count > Shown ? " A dry run lists the rest." : "")} "
                + "Put the objects back, or add --accept-loss to restore without their records.";
    }

    /// <summary>Checks what the parser cannot. The names of topics become paths.</summary>
    public static string? WhyUnusable(ClusterBackup cluster)
    {
        if (!cluster.Features.ContainsKey(FeatureName.MetadataVersion))
        {
            return $"The backup has no {FeatureName.MetadataVersion}.";
        }

        foreach (var (feature, level) in cluster.Features)
        {
            if (!SupportedFeatures.All.TryGetValue(feature, out VersionRange supported) || !supported.Contains(level))
            {
                return $"The backup has {feature} at level {level}, which this release does not support. "
                    + "Use the release that the cluster ran.";
            }
        }

        HashSet<string> names = [];
        HashSet<Guid> ids = [];
        foreach (SavedTopic topic in cluster.Topics)
        {
            bool isValid = TopicName.Fault(topic.Name) is null && topic.Name != TopicName.ClusterMetadata;
            if (!isValid || !names.Add(topic.Name) || !ids.Add(topic.Id))
            {
                return $"The topic '{topic.Name}' has an invalid name, or the name or the id of another.";
            }

            if (topic.Partitions.Count == 0 || !topic.Partitions.All(IsValid))
            {
                return $"The topic {topic.Name} has no partitions, or one with invalid replicas or an invalid leader epoch.";
            }
        }

        return names.Contains(RemoteMetadataRecords.Topic) ? null : $"The backup lacks the topic {RemoteMetadataRecords.Topic}.";

        bool IsValid(SavedPartition partition) => partition is { Replicas.Count: > 0, LeaderEpoch: >= 0 and < int.MaxValue / 2 }
            && partition.Replicas.Intersect(cluster.Brokers).Count() == partition.Replicas.Count;
    }

    private static long SilentFrom(Heartbeat beat) => beat.WrittenAtMs + (MissedHeartbeats * beat.IntervalMs) + SlackMs;
}
