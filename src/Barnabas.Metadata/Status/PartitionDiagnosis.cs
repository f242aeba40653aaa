using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Metadata.Status;

/// <summary>Finds the partitions that lack a leader or replicas, and traces each missing replica to its cause. Pure.</summary>
internal sealed class PartitionDiagnosis
{
    private static readonly ProblemKind[] OfReplicas =
        [ProblemKind.DiskFailed, ProblemKind.DiskFull, ProblemKind.DiskStalled, ProblemKind.ReplicaDamaged, ProblemKind.BrokerSick];

    private readonly ClusterFacts _facts;
    private readonly ILookup<(int Broker, PartitionName Id), string> _causes;
    private readonly PartitionFact[] _troubled;

    public PartitionDiagnosis(ClusterFacts facts)
    {
        _facts = facts;
        var causes = from problem in facts.Reported
                     where OfReplicas.Any(problem.Is)
                     from node in problem.Nodes
                     from id in problem.Partitions
                     select (Replica: (node, id), problem.Text);
        _causes = causes.ToLookup(static cause => cause.Replica, static cause => cause.Text);
        _troubled = [.. facts.Partitions.Where(IsTroubled)];
    }

    /// <summary>The worst first. Each is put into words only when it is read, because there may be a million.</summary>
    public IEnumerable<Trouble> Troubles => _troubled.OrderBy(StateOf).Select(TroubleOf);

    public int CountOf(PartitionState state) => _troubled.Count(partition => StateOf(partition) == state);

    /// <summary>Returns the kind of the problem that lists a partition, or null if none of these problems does.</summary>
    public ProblemKind? KindOf(PartitionFact partition) => partition switch
    {
        _ when !IsTroubled(partition) => null,
        _ when StateOf(partition) == PartitionState.Offline => ProblemKind.PartitionsOffline,
        { IsBelowMinIsr: true } => ProblemKind.PartitionsBelowMinIsr,
        _ => IsBehindWithoutCause(partition) ? ProblemKind.PartitionsUnderReplicated : null,
    };

    public IEnumerable<Problem> Problems() => new[]
    {
        Summarize(
            ProblemKind.PartitionsOffline,
            "offline: clients can neither write nor read there",
            static id => $"Bring back the missing replicas. If they are lost, `barnabas why partition {id}` shows how to go on."),
        Summarize(
            ProblemKind.PartitionsBelowMinIsr,
            "below min.insync.replicas: producers cannot write there",
            static id => "Bring back the missing replicas. To accept writes with fewer copies meanwhile, at the risk of losing "
                + $"them, run `barnabas topics set {id.Topic} min.insync.replicas=1`."),
        Summarize(
            ProblemKind.PartitionsUnderReplicated,
            "under-replicated",
            static id => "Replicas catch up by themselves after a restart. Otherwise check the follower's log and network, "
                + $"and run `barnabas why partition {id}`."),
    }.OfType<Problem>();

    private Problem? Summarize(ProblemKind kind, string state, Func<PartitionName, string> fix)
    {
        var found = _troubled.Where(one => ReferenceEquals(KindOf(one), kind)).OrderBy(static one => one.IsInternal).ToArray();
        if (found is [])
        {
            return null;
        }

        string text = $"{Wording.Count(found.Length, "partition")} {(found.Length == 1 ? "is" : "are")} {state}.";
        ThrottleFact? throttle = found.SelectMany(static one => one.Throttles).FirstOrDefault();
        return kind.Of(text, throttle is null ? fix(found[0].Id) : $"{throttle.Text} {throttle.Fix}") with
        {
            SinceMs = found.Min(static one => one.SinceMs),
            Partitions = [.. found.Select(static one => one.Id)],
            Details = [.. found.SelectMany(ReasonsOf).Distinct().Take(Problem.MaxDetails)],
        };
    }

    /// <summary>As in Kafka's metrics, replicas that a reassignment is still adding do not count.</summary>
    private bool IsTroubled(PartitionFact partition) => _facts.StateOf(partition.Leader) != BrokerState.Up
        || partition.IsBelowMinIsr
        || partition.Isr.Count < partition.Replicas.Count - partition.Adding.Count;

    /// <summary>A cause with an entry of its own already lists the partition. Without a controller, no ISR can grow.</summary>
    private bool IsBehindWithoutCause(PartitionFact partition) =>
        StateOf(partition) == PartitionState.UnderReplicated && !_facts.LacksController
        && MissingOf(partition).Any(broker => _facts.StateOf(broker) == BrokerState.Up
            && !partition.Adding.Contains(broker)
            && CauseOf(partition, broker) is null);

    private PartitionState StateOf(PartitionFact partition) => _facts.StateOf(partition.Leader) switch
    {
        BrokerState.Up => PartitionState.UnderReplicated,
        BrokerState.Unknown when !_facts.LacksController => PartitionState.Unreachable,
        _ => PartitionState.Offline,
    };

    private Trouble TroubleOf(PartitionFact partition) =>
        new(partition.Id.Topic, partition.Id.Index, partition.IsInternal, StateOf(partition), [.. ReasonsOf(partition)]);

    private IEnumerable<string> ReasonsOf(PartitionFact partition)
    {
        var reasons = MissingOf(partition).Order().Select(broker => CauseOf(partition, broker) ?? SymptomOf(partition, broker))
            .Concat(partition.Throttles.Select(static throttle => throttle.Text));
        return partition.Awaited is { } awaited ? reasons.Append($"The election waits for {awaited}.") : reasons;
    }

    private IEnumerable<int> MissingOf(PartitionFact partition) => partition.Replicas.Where(
        broker => !partition.Isr.Contains(broker) || partition.Offline.Contains(broker) || _facts.StateOf(broker) != BrokerState.Up);

    private string? CauseOf(PartitionFact partition, int broker) => _facts.StateOf(broker) switch
    {
        BrokerState.Down => $"Broker {broker} is down.",
        BrokerState.Unknown => $"Broker {broker} cannot be reached.",
        _ => _causes[(broker, partition.Id)].FirstOrDefault() ?? FailedDiskOf(partition, broker),
    };

    /// <summary>A broker may not know which replicas a failed directory holds.</summary>
    private string? FailedDiskOf(PartitionFact partition, int broker) => partition.Offline.Contains(broker)
        ? _facts.Reported.FirstOrDefault(problem => problem.Is(ProblemKind.DiskFailed) && problem.Nodes.Contains(broker))?.Text
        : null;

    private static string SymptomOf(PartitionFact partition, int broker) => partition switch
    {
        _ when partition.Offline.Contains(broker) => $"The replica on broker {broker} is offline.",
        _ when partition.Adding.Contains(broker) => $"Broker {broker} is still copying the partition.",
        _ => $"Broker {broker} is not in sync.",
    };
}
