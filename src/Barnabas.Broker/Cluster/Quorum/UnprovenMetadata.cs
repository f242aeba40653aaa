using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;

namespace Barnabas.Broker.Quorum;

/// <summary>Compares this node's metadata with what an <see cref="UnprovenChange"/> would make of it. Stateless.</summary>
internal static class UnprovenMetadata
{
    private const int ApacheBatchRecords = 10_000;

    /// <summary>Returns null if the change loses nothing.</summary>
    /// <exception cref="ConflictingLogException">The leader has another history.</exception>
    public static UnverifiedChanges? Review(UnprovenChange change, BrokerConfiguration node)
    {
        Snapshot? own = change.Log.LatestSnapshot is { } latest ? change.Log.ReadSnapshot(latest) : null;
        MetadataImage offered = LogImage.Replay(change.Log, change.Snapshot ?? own, change.EndOffset);
        if (Contradiction(LogImage.Replay(change.Log, own, change.KnownCommit), offered) is { } subject)
        {
            throw new ConflictingLogException($"The active controller's snapshot contradicts this node's committed metadata about {subject}.");
        }

        return Compare(LogImage.Replay(change.Log, own, change.Log.EndOffset), offered, node);
    }

    /// <summary>Returns null if <paramref name="offered"/> has everything that matters of <paramref name="own"/>.</summary>
    public static UnverifiedChanges? Compare(MetadataImage own, MetadataImage offered, BrokerConfiguration node)
    {
        List<string> differences = [.. MetadataDifferences.Between(own, offered)];
        if (Contradiction(own, offered) is { } subject)
        {
            differences.Add($"the state of {subject} is older");
        }

        return differences is [] ? null : new UnverifiedChanges([.. differences.Distinct()], node.IsBroker ? Endangered(own, offered, node) : []);
    }

    /// <summary>Names something in <paramref name="offered"/> that no records after <paramref name="committed"/> can cause.</summary>
    public static string? Contradiction(MetadataImage committed, MetadataImage offered)
    {
        // During a migration, ZooKeeper supplies these numbers.
        if (committed.Features.UsesZooKeeper || offered.Features.UsesZooKeeper)
        {
            return null;
        }

        // A broker's epoch is the offset of its registration. Apache Kafka uses the start of that decision, whose last batch
        // has the registration, so the commit may lie between the two.
        IEnumerable<string> brokers =
            from broker in offered.Cluster.Brokers.Values
            let records = committed.Provenance.LastOffset + 1 - broker.Epoch
            where records > 0 && records % ApacheBatchRecords != 0
            where committed.Cluster.Broker(broker.Id) is not { } known || (known.Epoch, known.IncarnationId) != (broker.Epoch, broker.IncarnationId)
            select $"broker {broker.Id}";
        IEnumerable<string> topics =
            from topic in committed.Topics.ById.Values
            where offered.Topics.Find(topic.Id) is { } later && HasGoneBack(topic, later)
            select $"topic {topic.Name}";
        return brokers.Concat(topics).FirstOrDefault()
            ?? (offered.ProducerIds.NextProducerId < committed.ProducerIds.NextProducerId ? "producer ids" : null);
    }

    /// <summary>The topics of which a broker would delete more under <paramref name="offered"/> than under its own metadata.</summary>
    private static HeldTopic[] Endangered(MetadataImage own, MetadataImage offered, BrokerConfiguration node)
    {
        Func<string, LogConfig> before = SettingsIn(own, node);
        Func<string, LogConfig> after = SettingsIn(offered, node);
        return
        [
            .. from topic in own.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
               let earlier = before(topic.Name)
               let reason = ReasonFor(topic, earlier)
               where reason is not null
               select new HeldTopic(topic.Id, topic.Name, reason.Value, earlier.RetentionMs, earlier.RetentionBytes),
        ];

        HoldReason? ReasonFor(TopicImage topic, LogConfig earlier) => offered.Topics.Find(topic.Id) switch
        {
            // Any broker may coordinate a group that reads the topic.
            null => HoldReason.Missing,
            var later when Hosted(later).Any() && KeepsLess(after(topic.Name), earlier) is { } reason => reason,
            var later when Hosted(topic).Except(Hosted(later)).Any() => HoldReason.Moved,
            _ => null,
        };

        IEnumerable<int> Hosted(TopicImage topic) =>
            Enumerable.Range(0, topic.Partitions.Length).Where(index => topic.Partitions[index].Replicas.Contains(node.NodeId));
    }

    private static bool HasGoneBack(TopicImage topic, TopicImage later) => later.Partitions.Length < topic.Partitions.Length
        || topic.Partitions.Zip(later.Partitions).Any(static pair => pair.Second.LeaderEpoch < pair.First.LeaderEpoch);

    private static Func<string, LogConfig> SettingsIn(MetadataImage image, BrokerConfiguration node)
    {
        ConfigurationsImage all = image.Configurations;
        BrokerConfiguration broker = node.WithDynamic(all.Of(ConfigResource.ClusterDefault), all.Of(ConfigResource.Broker(node.NodeId)));
        return topic => broker.ForTopic(all.OfTopic(topic)).Log;
    }

    private static HoldReason? KeepsLess(LogConfig after, LogConfig before)
    {
        if (CleansMore(after, before))
        {
            return HoldReason.OtherCleanup;
        }

        bool isShorter = IsLower(after.RetentionMs, before.RetentionMs) || IsLower(after.RetentionBytes, before.RetentionBytes);
        return isShorter && after.CleanupPolicy.HasFlag(CleanupPolicy.Delete) ? HoldReason.ShorterRetention : null;
    }

    private static bool CleansMore(LogConfig after, LogConfig before) =>
        (after.CleanupPolicy & ~before.CleanupPolicy) != CleanupPolicy.None
        || (after.IsCompacted && (after.DeleteRetentionMs < before.DeleteRetentionMs || after.MinCompactionLagMs < before.MinCompactionLagMs))
        || (before.Tiering is not null && after.Tiering is null)
        || (before.IsCleanupPaused && !after.IsCleanupPaused);

    /// <summary>A negative value means no limit.</summary>
    private static bool IsLower(long limit, long earlier) => limit >= 0 && (earlier < 0 || limit < earlier);
}
