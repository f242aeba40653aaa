using Barnabas.Client.Administration.Clusters;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Says what is wrong with a cluster: causes first, then their effects. Immutable.</summary>
/// <param name="Brokers">All brokers, also the stopped ones.</param>
/// <param name="Troubles">The partitions that lack a leader or replicas.</param>
internal sealed record ClusterState(IReadOnlyList<BrokerRow> Brokers, IReadOnlyList<Trouble> Troubles)
{
    /// <summary>A voter fetches at least twice a second.</summary>
    private const long SilenceMs = 15_000;

    private const int MaxNames = 6;

    public bool LacksController { get; init; }

    /// <summary>The ids of the quorum's voters, as far as they are known. Null in ZooKeeper mode.</summary>
    public int[]? Voters { get; init; }

    public QuorumDescription? Quorum { get; init; }

    /// <summary>One sentence or two for each problem.</summary>
    public IEnumerable<Problem> Problems() => new[]
    {
        LacksController ? new Problem(NoController(), IsSevere: true) : null,
        About(IdsOf(BrokerState.Down), "Broker {0} is down.", "Brokers {0} are down."),
        About(IdsOf(BrokerState.Unknown), "Broker {0} cannot be reached.", "Brokers {0} cannot be reached."),
        About(SilentVoters(), "Controller {0} does not follow the quorum's leader.", "Controllers {0} do not follow the quorum's leader."),
        About(FailedDisks(), "The log directory {0} has failed.", "The log directories {0} have failed."),
        About(PartitionState.Offline, "offline: clients can neither write nor read there"),
        About(PartitionState.Unreachable, "led by a broker that cannot be reached"),
        LacksController ? null : About(PartitionState.UnderReplicated, "under-replicated"),
    }.OfType<Problem>();

    private static Problem? About(string[] names, string one, string many) =>
        names is [] ? null : new((names.Length == 1 ? one : many).Replace("{0}", Listed(names), StringComparison.Ordinal), IsSevere: false);

    private static string[] Named(IEnumerable<int> ids) => [.. ids.Order().Select(static id => $"{id}")];

    private static string Listed(string[] names) => names.Length > MaxNames ? $"{string.Join(", ", names[..MaxNames])} and {names.Length - MaxNames} more"
        : names is [.. var others, var last] && others is not [] ? $"{string.Join(", ", others)} and {last}"
        : string.Concat(names);

    private Problem? About(PartitionState state, string words) => Troubles.Count(trouble => trouble.State == state) is > 0 and var count
        ? new($"{(count == 1 ? "1 partition is" : $"{count} partitions are")} {words}.", IsSevere: state == PartitionState.Offline)
        : null;

    private string NoController()
    {
        if (Voters is null)
        {
            return "No controller: no broker that can be reached has that role. Check that the brokers can reach ZooKeeper.";
        }

        // Only a voter that is also a broker can be seen from here.
        int[] lost = [.. Voters.Where(voter => Brokers.Any(broker => broker.Id == voter && broker.State != BrokerState.Up))];
        int left = Voters.Length - lost.Length, majority = (Voters.Length / 2) + 1;
        string nodes = $"{(lost.Length == 1 ? "node" : "nodes")} {Listed(Named(lost))}";
        return Voters is [] ? "No controller: none responds. A majority of the controllers must run and reach each other."
            : left < majority ? $"No controller: only {left} of {Voters.Length} can be reached, and a majority of {majority} is needed. Start {nodes}."
            : $"No controller: none responds. Of the controllers {Listed(Named(Voters))}, a majority of {majority} must run and reach each other.";
    }

    private string[] IdsOf(BrokerState state) => Named(Brokers.Where(broker => broker.State == state).Select(static broker => broker.Id));

    private string[] FailedDisks() =>
        [.. from broker in Brokers from directory in broker.Directories ?? [] where directory.IsOffline select $"{directory.Path} of broker {broker.Id}"];

    /// <summary>Compares with the leader's own time, so that clocks need not agree. Leaves out nodes that are already reported as brokers.</summary>
    private string[] SilentVoters() => Quorum?.Voters.FirstOrDefault(voter => voter.Id == Quorum.LeaderId)?.LastFetchTimestamp is not { } now ? [] : Named(
        from voter in Quorum.Voters
        where !(now - voter.LastFetchTimestamp < SilenceMs) && !Brokers.Any(broker => broker.Id == voter.Id && broker.State != BrokerState.Up)
        select voter.Id);

    /// <summary>A severe problem stops clients or administrators now; the others are risks.</summary>
    internal sealed record Problem(string Text, bool IsSevere);
}
