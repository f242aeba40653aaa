using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;

namespace Barnabas.Metadata.Rules;

/// <summary>What the rules see of a topic. Immutable.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Replicas">The number of replicas of the partition concerned, once any reassignment has ended.</param>
/// <param name="Settings">The topic's own settings.</param>
internal sealed record TopicShape(string Name, int Partitions, int Replicas, IReadOnlyDictionary<string, string> Settings)
{
    public const string NameKey = "name";
    public const string PartitionsKey = "partitions";
    public const string ReplicasKey = "replicas";

    private const string LocalPrefix = "local.";
    private const decimal FollowsTotal = -2;

    /// <summary>The values that the topic inherits. A change that leaves the settings and the replicas alone does not need them.</summary>
    public Func<string, string?> Defaults { get; init; } = static _ => null;

    /// <summary>The mark of a restore or a mirror that writes to the topic; null if there is none.</summary>
    public MirrorSetting? Mark => MirrorSetting.Of(Settings);

    /// <summary>Whether all records come from a backup or another cluster.</summary>
    public bool IsCopy => Mark is { IsOriginal: false };

    /// <summary>Whether all records come from a backup.</summary>
    public bool IsRestoring => Mark is { IsOriginal: false, SourceCluster: MirrorSetting.Backup };

    public static TopicShape Of(MetadataImage image, TopicImage topic) => new(
        topic.Name,
        topic.Partitions.Length,
        topic.Partitions is [var first, ..] ? ReplicasOf(first) : 0,
        image.Configurations.OfTopic(topic.Name));

    public static int ReplicasOf(PartitionRegistration partition) => partition.Replicas.Length - partition.RemovingReplicas.Length;

    /// <summary>The value that takes effect; null if there is none.</summary>
    public string? ValueOf(string key) => key switch
    {
        NameKey => Name,
        PartitionsKey => $"{Partitions}",
        ReplicasKey => $"{Replicas}",
        DefaultReplicas.MinInSyncKey => Setting(key) ?? $"{DefaultReplicas.MinInSyncOf(Replicas)}",
        "segment.bytes" => Setting("internal.segment.bytes") ?? Setting(key),
        "local.retention.ms" or "local.retention.bytes" when ValueDemand.NumberOf(Setting(key)) == FollowsTotal =>
            Setting(key[LocalPrefix.Length..]),
        _ => Setting(key),
    };

    private string? Setting(string key) => Settings.GetValueOrDefault(key) ?? Defaults(key);
}
