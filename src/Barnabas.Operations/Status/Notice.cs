using Barnabas.Metadata.Status;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Operations.Status;

/// <summary>A weakness of a cluster's setup. The operator may have chosen it, so it changes no exit code and raises no alert. Immutable.</summary>
internal sealed record Notice(string Code, string Text, string Fix)
{
    /// <summary>Names the topics that the broker which explains the cluster has found to break a rule.</summary>
    public static IEnumerable<Notice> OfRules(StatusReply whole) =>
        from reported in whole.Nodes.Take(1).SelectMany(static node => node.Problems)
        where reported is { Code: ProblemKind.TopicsBreakRules, Topics.Count: > 0 }
        select new Notice(
            reported.Code,
            $"These topics keep working, but do not comply with the rules: {StatusWords.Listed(Problem.Of(reported).Topics)}.",
            "Run `barnabas rules check --bootstrap-server HOST:PORT` for all of them, with the reasons.");

    /// <summary>Names the topics that any broker acknowledges before the flush.</summary>
    public static IEnumerable<Notice> OfUnflushed(IEnumerable<Problem> reported) =>
        from merged in Problem.Merge(reported.Where(static problem => problem.Code == ProblemKind.TopicsUnflushed))
        where merged.Partitions.Count > 0
        select new Notice(
            merged.Code,
            $"A power failure can lose acknowledged writes of these topics, which are not flushed first: {StatusWords.Listed(merged.Topics)}.",
            "Unless you accept that, delete barnabas.flush.before.ack=false from the topics and the brokers. "
            + "See docs/operate/power-failures.md.");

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
