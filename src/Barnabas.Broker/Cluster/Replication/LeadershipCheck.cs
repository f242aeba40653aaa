using Barnabas.Broker.Checks;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Replication;

/// <summary>Reports the partitions that this broker leads without a usable log. Their metadata looks healthy. Thread-safe.</summary>
internal sealed class LeadershipCheck(PartitionTable table, PartitionPublisher publisher, Func<MetadataImage> metadata)
{
    public void Run(Inspection inspection)
    {
        int broker = inspection.NodeId;
        TopicsImage topics = metadata().Topics;
        var unusable = (from topic in table.Topics
                        from index in topic.Unopened
                        where topics.Partition(topic.Id, index)?.Leader == broker
                        orderby topic.Name, index
                        select (Id: new PartitionName(topic.Name, index), Error: publisher.Waiting.GetValueOrDefault((topic.Id, index)))).ToArray();
        if (unusable is [])
        {
            return;
        }

        Problem problem = ProblemKind.PartitionsOffline.Of(
            $"Broker {broker} leads partitions whose logs it cannot use: clients can neither write nor read there.",
            $"Follow the errors in the log of broker {broker}.");
        inspection.Report(problem with
        {
            Nodes = [broker],
            Partitions = [.. unusable.Select(static one => one.Id)],
            Details = [.. unusable.Select(static one => one.Error).OfType<string>().Distinct().Take(Problem.MaxDetails)],
        });
    }
}
