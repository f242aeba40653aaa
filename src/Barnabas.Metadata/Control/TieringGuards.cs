using System.Globalization;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Settings = System.Collections.Generic.IReadOnlyDictionary<string, string>;

namespace Barnabas.Metadata.Control;

/// <summary>Refuses changes that would take tiered replicas offline, or destroy the catalog of remote segments. Pure.</summary>
internal static class TieringGuards
{
    private const string CatalogIsNeeded =
        $"{TopicName.RemoteLogMetadata} lists what is in the remote store. While a topic is tiered or a broker has a store, ";

    public static ApiError CheckDeletion(MetadataImage image, string topic) => IsCatalogInUse(image, topic)
        ? new ApiError(ErrorCode.PolicyViolation, CatalogIsNeeded + "neither it nor its records can be deleted.")
        : ApiError.None;

    public static ApiError CheckSettings(MetadataImage image, TopicImage topic, Settings before, Settings after)
    {
        if (IsCatalogInUse(image, topic.Name) && KeepsLess(before, after))
        {
            return new ApiError(ErrorCode.InvalidConfig, CatalogIsNeeded + "it cannot be compacted or get a shorter retention.");
        }

        return !IsTiered(before) && CheckPlacement(image, after, topic.Partitions) is { IsFailure: true } lack
            ? new ApiError(ErrorCode.InvalidConfig, lack.Message)
            : ApiError.None;
    }

    public static ApiError CheckPlacement(MetadataImage image, Settings topic, IEnumerable<PartitionRegistration> partitions) =>
        CheckPlacement(image, topic, partitions.SelectMany(static partition => partition.Replicas));

    public static ApiError CheckPlacement(MetadataImage image, Settings topic, IEnumerable<int> brokers)
    {
        int[] lacking = IsTiered(topic) ? [.. brokers.Distinct().Where(id => image.Cluster.Broker(id)?.HasStore == false)] : [];
        return lacking.Length == 0 ? ApiError.None : new ApiError(
            ErrorCode.InvalidReplicaAssignment,
            $"A tiered topic cannot have replicas on broker {string.Join(" or ", lacking.Order())}, where no remote store "
            + "is configured. Set barnabas.remote.storage.url there, and restart first.");
    }

    private static bool IsTiered(Settings topic) =>
        bool.TryParse(topic.GetValueOrDefault("remote.storage.enable"), out bool isOn) && isOn;

    private static bool IsCatalogInUse(MetadataImage image, string topic) => topic == TopicName.RemoteLogMetadata
        && (image.Cluster.Brokers.Values.Any(static broker => broker.HasStore == true)
            || image.Topics.ByName.Keys.Any(name => IsTiered(image.Configurations.OfTopic(name))));

    private static bool KeepsLess(Settings before, Settings after) =>
        Limit(after, "retention.ms") < Limit(before, "retention.ms")
        || Limit(after, "retention.bytes") < Limit(before, "retention.bytes")
        || (MayCompact(after) && !MayCompact(before));

    /// <summary>Without a value of its own, the topic follows the brokers, whose limit may be any.</summary>
    private static long Limit(Settings topic, string key)
    {
        long limit = long.TryParse(topic.GetValueOrDefault(key), CultureInfo.InvariantCulture, out long own) ? own : 0;
        return limit < 0 ? long.MaxValue : limit;
    }

    private static bool MayCompact(Settings topic) =>
        topic.GetValueOrDefault("cleanup.policy")?.Contains("compact", StringComparison.Ordinal) != false;
}
