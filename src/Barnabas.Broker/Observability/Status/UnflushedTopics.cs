using Barnabas.Broker.Checks;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>
/// Reports the topics whose replicas on this broker acknowledge before the flush. Every broker is asked, because the key may be
/// in only one broker's file. Stateless.
/// </summary>
internal static class UnflushedTopics
{
    public static void Report(Inspection inspection, PartitionTable partitions)
    {
        if (!inspection.Query.WithNotices)
        {
            return;
        }

        PartitionName[] topics =
        [
            .. partitions.Topics.SelectMany(static topic => topic.Hosted.Take(1))
                .Where(static replica => replica.Log.Config.FlushMessages > 1)
                .Select(static replica => new PartitionName(replica.Id.Topic)),
        ];
        if (topics.Length > 0)
        {
            inspection.Report(new Problem(ProblemKind.TopicsUnflushed, IsCritical: false, "", "") { Partitions = topics });
        }
    }
}
