using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Operations.Status;

/// <summary>A weakness of a cluster's setup. The operator may have chosen it, so it changes no exit code and raises no alert. Immutable.</summary>
internal sealed record Notice(string Code, string Text, string Fix)
{
    private const int MaxTopicsInCommand = 10;

    /// <summary>Whether a node's report holds a notice in the form of this problem.</summary>
    public static bool IsOne(Problem reported) => reported.Code is ProblemKind.TopicsUnflushed or ProblemKind.TopicsAcknowledgeOneCopy;

    /// <summary>Names the topics that the broker which explains the cluster has found to break a rule.</summary>
    public static IEnumerable<Notice> OfRules(StatusReply whole) =>
        from reported in whole.Nodes.Take(1).SelectMany(static node => node.Problems)
        where reported is { Code: ProblemKind.TopicsBreakRules, Topics.Count: > 0 }
        select new Notice(
            reported.Code,
            $"These topics keep working, but do not comply with the rules: {StatusWords.Listed(Problem.Of(reported).Topics)}.",
            "Run `barnabas rules check --bootstrap-server HOST:PORT` for all of them, with the reasons.");

    /// <summary>Only administrators get the details, which have the rules and the times.</summary>
    public static IEnumerable<Notice> OfExemptions(StatusReply whole) =>
        from reported in whole.Nodes.Take(1).SelectMany(static node => node.Problems)
        where reported is { Code: ProblemKind.TopicsExempt, Topics.Count: > 0 }
        let problem = Problem.Of(reported)
        select new Notice(
            reported.Code,
            $"These topics are exempt from their protection: {StatusWords.Listed(problem.Details.Count > 0 ? problem.Details : problem.Topics)}.",
            "To end an exemption earlier, run `barnabas rules exempt RULE TOPIC --end --bootstrap-server HOST:PORT`.");

    /// <summary>Names the topics that any broker acknowledges before the flush.</summary>
    public static IEnumerable<Notice> OfUnflushed(IEnumerable<Problem> reported) =>
        from merged in Problem.Merge(reported.Where(static problem => problem.Code == ProblemKind.TopicsUnflushed))
        where merged.Partitions.Count > 0
        select new Notice(
            merged.Code,
            $"A power failure can lose acknowledged writes of these topics, which are not flushed first: {StatusWords.Listed(merged.Topics)}.",
            "Unless you accept that, delete barnabas.flush.before.ack=false from the topics and the brokers. "
            + "See docs/operate/power-failures.md.");

    /// <summary>Names the topics with three replicas or more that inherit <c>min.insync.replicas=1</c> on any broker.</summary>
    public static IEnumerable<Notice> OfSingleCopies(IEnumerable<Problem> reported) =>
        from merged in Problem.Merge(reported.Where(static problem => problem.Code == ProblemKind.TopicsAcknowledgeOneCopy))
        where merged.Partitions.Count > 0
        select new Notice(
            merged.Code,
            $"These topics inherit min.insync.replicas=1, so a write can succeed with a single copy: {StatusWords.Listed(merged.Topics)}.",
            "Run `barnabas configs --bootstrap-server HOST:PORT --alter --broker-defaults --delete-config min.insync.replicas`, "
            + "and delete the key from the brokers' files.");

    /// <summary>Names the topics that one failure takes offline, unless the cluster has no broker for another replica.</summary>
    public static IEnumerable<Notice> OfSingleReplicas(MetadataResponse metadata) =>
        from topic in metadata.Topics
        where metadata.Brokers.Count > 1 && topic.Partitions.Exists(static partition => partition.ReplicaNodes.Count == 1)
        group topic.Name! by InternalTopic.WarningFor(topic.Name!) is not null into alike
        orderby alike.Key descending
        select OfSingleReplicas(
            alike.Key ? "internal-topics-unreplicated" : "topics-unreplicated",
            [.. alike.Order(StringComparer.Ordinal)],
            Math.Min(metadata.Brokers.Count, DefaultReplicas.MaxFactor));

    /// <summary>The command names only the first of many topics. A wider pattern would also lower the factor of others.</summary>
    private static Notice OfSingleReplicas(string code, string[] topics, int factor) => new(
        code,
        $"One broker's failure takes partitions of {StatusWords.Listed(topics)} offline, because they have only one replica.",
        $"Run `barnabas topics --bootstrap-server HOST:PORT --alter --topic '{string.Join('|', topics.Take(MaxTopicsInCommand))}' "
        + $"--replication-factor {factor}`{(topics.Length > MaxTopicsInCommand ? ", and then the same for the other topics" : "")}.");
}
