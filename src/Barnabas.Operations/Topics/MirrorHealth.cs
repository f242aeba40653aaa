using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Topics;

/// <summary>Asks a mirror's destination how it differs from the source. Stateless.</summary>
internal static class MirrorHealth
{
    /// <summary>The threshold of the manual's alert.</summary>
    private const int MaxAgeSeconds = 120;

    /// <summary>Returns nothing if the cluster has no mirror topics that the user may see.</summary>
    /// <exception cref="Client.Errors.KafkaException">The topics or the mirror's progress cannot be read.</exception>
    public static async Task<List<MirrorDifference>> ReadAsync(AdminClient admin, long nowMs, CancellationToken cancellation)
    {
        var listed = await admin.ListTopicsAsync(cancellation: cancellation).ConfigureAwait(false);
        var settings = await admin.DescribeConfigsAsync(listed.Select(static topic => ConfigResource.Topic(topic.Name)), null, cancellation)
            .ConfigureAwait(false);
        string[] names =
        [
            .. from pair in settings
               where pair.Value.Error?.Code is not (ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition)
               where MirrorSetting.Parse(pair.Value.Value.Find(MirrorSetting.Key)?.Value) is { SourceCluster: not MirrorSetting.Backup }
               select pair.Key.Name,
        ];
        if (names.Length == 0)
        {
            return [];
        }

        var topics = await admin.DescribeTopicsAsync(names, cancellation: cancellation).ConfigureAwait(false);
        var commits = await admin.ListConsumerGroupOffsetsAsync(MirrorProgress.Group, null, null, cancellation).ConfigureAwait(false);
        List<MirrorDifference> differences = [];
        foreach (string name in names.Order(StringComparer.Ordinal))
        {
            var topic = topics[name].Value;
            var metadata = topic.Partitions.Select((_, index) => commits.GetValueOrDefault(new TopicPartition(name, index))?.Value?.Metadata);
            differences.AddRange(MirrorVerdict.Of(name, MirrorProgress.OfTopic(topic.Id, metadata), nowMs, MaxAgeSeconds));
        }

        return [.. differences.Distinct()];
    }
}
