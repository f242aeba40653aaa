using Barnabas.Metadata.Status;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Status;

/// <summary>A weakness of a cluster's setup. The operator may have chosen it, so it changes no exit code and raises no alert. Immutable.</summary>
internal sealed record Notice(string Code, string Text, string Fix)
{
    /// <summary>Names the internal topics that one failure takes offline, unless the cluster has no broker for another replica.</summary>
    public static IEnumerable<Notice> OfInternalTopics(MetadataResponse metadata, int brokers)
    {
        string[] topics =
        [
            .. metadata.Topics.Where(static topic => topic.Partitions.Exists(static partition => partition.ReplicaNodes.Count == 1))
                .Select(static topic => topic.Name!).Where(static name => InternalTopic.WarningFor(name) is not null).Order(StringComparer.Ordinal),
        ];
        if (brokers > 1 && topics is [_, ..])
        {
            yield return new Notice(
                "internal-topics-unreplicated",
                $"One broker's failure takes partitions of {StatusWords.Listed(topics)} offline, because they have only one replica.",
                $"Run `barnabas topics --bootstrap-server HOST:PORT --alter --topic '{string.Join('|', topics)}' "
                + $"--replication-factor {Math.Min(brokers, 3)}`.");
        }
    }
}
