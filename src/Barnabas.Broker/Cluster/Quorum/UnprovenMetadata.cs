using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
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

    /// <summary>Returns the ids of the topics that the change endangers.</summary>
    /// <exception cref="ConflictingLogException">The leader has another history.</exception>
    public static Guid[] Review(UnprovenChange change, BrokerConfiguration node)
    {
        Snapshot? own = change.Log.LatestSnapshot is { } latest ? change.Log.ReadSnapshot(latest) : null;
        MetadataImage offered = LogImage.Replay(change.Log, change.Snapshot ?? own, change.EndOffset);
        if (Contradiction(LogImage.Replay(change.Log, own, change.KnownCommit), offered) is { } subject)
        {
            throw new ConflictingLogException($"The active controller's snapshot contradicts this node's committed metadata about {subject}.");
        }

        return node.IsBroker ? Endangered(LogImage.Replay(change.Log, own, change.Log.EndOffset), offered, node) : [];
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
    public static Guid[] Endangered(MetadataImage own, MetadataImage offered, BrokerConfiguration node)
    {
        Func<string, LogConfig> before = SettingsIn(own, node);
        Func<string, LogConfig> after = SettingsIn(offered, node);
        bool hasStore = node.Get(TieredStorageConfigs.RemoteStorageUrl).Length > 0;
        return [.. own.Topics.ById.Values.Where(IsEndangered).Select(static topic => topic.Id).Order()];

        bool IsEndangered(TopicImage topic) => offered.Topics.Find(topic.Id) is { } later
            ? Hosted(topic).Except(Hosted(later)).Any() || (Hosted(later).Any() && KeepsLess(after(topic.Name), before(topic.Name)))
            : hasStore || Hosted(topic).Any();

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

    private static bool KeepsLess(LogConfig after, LogConfig before) =>
        (after.CleanupPolicy & ~before.CleanupPolicy) != CleanupPolicy.None
        || IsLower(after.RetentionMs, before.RetentionMs)
        || IsLower(after.RetentionBytes, before.RetentionBytes)
        || after.DeleteRetentionMs < before.DeleteRetentionMs
        || after.MinCompactionLagMs < before.MinCompactionLagMs
        || (before.Tiering is not null && after.Tiering is null)
        || (before.IsCleanupPaused && !after.IsCleanupPaused);

    /// <summary>A negative value means no limit.</summary>
    private static bool IsLower(long limit, long earlier) => limit >= 0 && (earlier < 0 || limit < earlier);
}
