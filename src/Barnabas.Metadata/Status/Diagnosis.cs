using static Barnabas.Metadata.Status.StatusWords;

namespace Barnabas.Metadata.Status;

/// <summary>
/// The one list of a cluster's problems, for <c>cluster status</c>, <c>why</c>, the console and the gauge. It adds the
/// problems that no single node has to those that the nodes report. Pure.
/// </summary>
internal sealed class Diagnosis
{
    /// <summary>A voter fetches at least twice a second.</summary>
    private const long MaxSilenceMs = 15_000;

    private readonly ClusterFacts _facts;

    public Diagnosis(ClusterFacts facts)
    {
        _facts = facts;
        Partitions = new PartitionDiagnosis(facts);
        Problems = Problem.Merge([.. OfQuorum(), .. OfNodes(), .. facts.Reported.Where(IsNews), .. Partitions.Problems()]);
    }

    /// <summary>The worst first.</summary>
    public IReadOnlyList<Problem> Problems { get; }

    public PartitionDiagnosis Partitions { get; }

    private static Problem Unreachable(string role, int id) => ProblemKind.NodeUnreachable.Of(
        $"{role} {id} cannot be reached.", $"Start node {id}. If it is running, check its log and the network.") with
    {
        Nodes = [id],
    };

    /// <summary>Without a controller, a dead leader is never fenced. That leader has an entry of its own.</summary>
    private bool IsNews(Problem problem) =>
        !problem.Is(ProblemKind.LeaderUnreachable) || problem.Nodes.All(id => _facts.StateOf(id) == BrokerState.Up);

    private IEnumerable<Problem> OfNodes()
    {
        var missing = _facts.Partitions
            .SelectMany(static partition => partition.Replicas, static (partition, broker) => (Broker: broker, Partition: partition))
            .Where(replica => _facts.StateOf(replica.Broker) != BrokerState.Up)
            .ToLookup(static replica => replica.Broker, static replica => replica.Partition);
        foreach (var (id, state) in _facts.Brokers.Where(static one => one.Value != BrokerState.Up).OrderBy(static one => one.Key))
        {
            Problem problem = state == BrokerState.Down ? Down(id, missing[id]) : Unreachable("Broker", id);
            yield return problem with { Partitions = [.. missing[id].Select(static partition => partition.Id)] };
        }

        foreach (int id in _facts.SilentControllers)
        {
            yield return Unreachable("Controller", id);
        }
    }

    private Problem Down(int id, IEnumerable<PartitionFact> partitions)
    {
        string retire = $"barnabas drain --broker {id}{(_facts.Voters is null ? "" : " --unregister")}";
        string fix = $"Start node {id}. If its data is lost, replace the node: see docs/operate/nodes.md."
            + (CanDrain(partitions) ? $" To go on with one broker fewer, run `{retire}`." : "");
        return ProblemKind.BrokerDown.Of($"Broker {id} is down.", fix) with
        {
            Nodes = [id],
            SinceMs = _facts.DownSinceMs.GetValueOrDefault(id),
        };
    }

    /// <summary>A drain needs a controller, a leader to copy from, and a running broker for each replica.</summary>
    private bool CanDrain(IEnumerable<PartitionFact> partitions)
    {
        int running = _facts.Brokers.Count(static broker => broker.Value == BrokerState.Up);
        return !_facts.LacksController && partitions.All(partition =>
            _facts.StateOf(partition.Leader) == BrokerState.Up && partition.Replicas.Count - partition.Adding.Count <= running);
    }

    private IEnumerable<Problem> OfQuorum()
    {
        if (_facts.LacksController)
        {
            yield return NoController() with { SinceMs = _facts.LastHeartbeatMs };
        }

        long nowMs = _facts.LastFetches.Select(static fetch => fetch.TimeMs).DefaultIfEmpty().Max();
        foreach (var (id, timeMs) in _facts.LastFetches.Where(fetch => nowMs - fetch.TimeMs >= MaxSilenceMs && !IsLost(fetch.Voter)))
        {
            string fix = $"Check that node {id} is running and can reach the other controllers. If its disk was replaced, "
                + "replace the voter with `barnabas metadata-quorum remove-controller` and `add-controller`.";
            yield return ProblemKind.VoterLagging.Of($"Controller {id} does not follow the quorum's leader.", fix) with
            {
                Nodes = [id],
                SinceMs = StatusField.TimeOf(timeMs),
            };
        }
    }

    private Problem NoController()
    {
        if (_facts.Voters is not { } voters)
        {
            return ProblemKind.NoQuorum.Of(
                "No controller: no broker that can be reached has that role.", "Check that the brokers can reach ZooKeeper.");
        }

        int[] lost = [.. voters.Where(IsLost)];
        int left = voters.Count - lost.Length;
        int majority = (voters.Count / 2) + 1;
        const string Recover = "If a majority is lost for good, see `barnabas storage recover-quorum --help`.";
        if (lost.Length > 0 && left < majority)
        {
            string text = $"No controller: only {left} of {voters.Count} can be reached, and a majority of {majority} is needed.";
            return ProblemKind.NoQuorum.Of(text, $"Start {Named("node", lost)}. {Recover}") with { Nodes = lost };
        }

        string named = voters.Count == 0 ? "the controllers" : Named("controller", voters);
        return ProblemKind.NoQuorum.Of(
            "No controller: the quorum has no leader.", $"Check that a majority of {named} run and can reach each other. {Recover}");
    }

    private bool IsLost(int voter) =>
        _facts.SilentControllers.Contains(voter) || _facts.Brokers.GetValueOrDefault(voter, BrokerState.Up) != BrokerState.Up;
}
