using Barnabas.Metadata.Status;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Operations.Status;

/// <summary>The result of a <see cref="StatusCheck"/>. Immutable.</summary>
internal sealed class ClusterStatus(ClusterFacts facts)
{
    private readonly Diagnosis _diagnosis = new(facts);

    public ClusterFacts Facts => facts;

    /// <summary>The worst first.</summary>
    public IReadOnlyList<Problem> Problems => _diagnosis.Problems;

    public PartitionDiagnosis Partitions => _diagnosis.Partitions;

    /// <summary>What could not be checked, and why. A cluster is healthy only if this is empty too.</summary>
    public required IReadOnlyList<string> Unchecked { get; init; }

    /// <summary>The entries of <see cref="Unchecked"/> that are due to nodes of Apache Kafka.</summary>
    public required IReadOnlyList<string> Unsupported { get; init; }

    /// <summary>Whether every check that the nodes' software offers has run, and no problem blocks a rolling restart.</summary>
    public bool IsSettled => !Problems.Any(static problem => problem.BlocksRestarts) && Unchecked.All(Unsupported.Contains);

    public required IReadOnlyList<Notice> Notices { get; init; }

    public required string? ClusterId { get; init; }

    /// <summary>In Unix milliseconds.</summary>
    public required long TimeMs { get; init; }

    /// <summary>The broker whose metadata was used.</summary>
    public required int Source { get; init; }

    /// <summary>The number of partitions of each topic that the user may see.</summary>
    public required IReadOnlyDictionary<string, int> Topics { get; init; }

    public required ControllerView Controller { get; init; }

    public required IReadOnlyList<DescribeClusterResponse.DescribeClusterBroker> Fenced { get; init; }

    public required IReadOnlyList<StatusReply.NodeReport> Reports { get; init; }

    public bool HasBackup => Reports.Any(static report => report.HasBackup);

    public long? BackupAgeMs => Reports.Min(static report => StatusField.TimeOf(report.BackupAgeMs));

    public bool HasMirrors => Reports.Any(static report => report.HasMirrors);

    /// <summary>The age of the mirror topic that is furthest behind.</summary>
    public long? MirrorAgeMs => Reports.Max(static report => StatusField.TimeOf(report.MirrorAgeMs));

    /// <summary>Whether every broker that the metadata lists as running has sent its report.</summary>
    public bool HasAllReports => facts.Brokers.All(
        broker => broker.Value == BrokerState.Down || (broker.Value == BrokerState.Up && ReportOf(broker.Key) is not null));

    public StatusReply.NodeReport? ReportOf(int node) => Reports.FirstOrDefault(report => report.NodeId == node);

    /// <summary>The problems of a topic or partition, as lines of <c>barnabas why</c>.</summary>
    public IEnumerable<HistoryEvent> EventsOf(HistoryQuery query)
    {
        foreach (Problem problem in Problems)
        {
            PartitionName[] affected = [.. problem.Partitions.Where(IsAsked)];
            if (affected.Length > 0 || problem.Is(ProblemKind.NoQuorum) || problem.Is(ProblemKind.BackupFailing))
            {
                string text = HistoryText.Printable($"problem {problem.Code}: {problem.Text}");
                yield return new HistoryEvent(TimeMs, Source, text) { Topic = query.Name, Partition = affected is [var one] ? one.Index : -1 };
            }
        }

        foreach (PartitionFact partition in facts.Partitions.Where(partition => IsAsked(partition.Id)))
        {
            foreach (ThrottleFact throttle in partition.Throttles)
            {
                string text = $"a follower is out of sync. {throttle.Text} {throttle.Fix}";
                yield return new HistoryEvent(TimeMs, throttle.Broker, text) { Topic = query.Name, Partition = partition.Id.Index };
            }
        }

        bool IsAsked(PartitionName id) => id.Topic == query.Name && (query.Partition < 0 || id.Index < 0 || id.Index == query.Partition);
    }
}
