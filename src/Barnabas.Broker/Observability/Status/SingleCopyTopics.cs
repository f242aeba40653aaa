using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>
/// Reports the topics that would require two in-sync replicas, but inherit <c>min.insync.replicas=1</c>. Earlier releases and
/// Apache Kafka store that value for a new cluster. Every broker is asked, because it may be in only one file. Stateless.
/// </summary>
internal static class SingleCopyTopics
{
    public static void Report(Inspection inspection, PartitionTable partitions, MetadataImage image, BrokerConfiguration configuration)
    {
        if (!inspection.Query.WithNotices || configuration.TopicDefaults.MinInSyncReplicas != 1)
        {
            return;
        }

        PartitionName[] topics =
        [
            .. from hosted in partitions.Topics
               where image.Topics.Find(hosted.Name) is { } topic && DefaultReplicas.MinInSyncOf(topic) > 1
               where !image.Configurations.OfTopic(hosted.Name).ContainsKey(DefaultReplicas.MinInSyncKey)
               select new PartitionName(hosted.Name),
        ];
        if (topics.Length > 0)
        {
            inspection.Report(new Problem(ProblemKind.TopicsAcknowledgeOneCopy, IsCritical: false, "", "") { Partitions = topics });
        }
    }
}
