using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Positions;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// Decides what to fetch from which broker. It visits only the <see cref="Assignment.Active"/> partitions; the others stay in their fetch sessions as they are.
/// Each broker has one request in flight, and a second after a seek, and each partition a bounded number of responses in the buffer. The <see cref="FetchBudget"/> bounds their
/// sum. Part of the <see cref="FetchMachine"/>.
/// </summary>
internal sealed class FetchPlanner(Assignment assignment, ConsumerOptions options, FetchBudget budget, PausedResponses paused)
{
    /// <summary>
    /// Fetch responses buffered per partition: one that the application is reading and one that is ready, so that it does not wait for the network in between.
    /// </summary>
    private const int MaxBufferedFetches = 2;

    /// <summary>How often the quiet partitions of a broker are fetched while its backlog waits for room.</summary>
    private const long QuietIntervalMs = 200;

    private readonly Dictionary<int, BrokerPlan> _brokers = [];

    /// <summary>When the first advice to read from a follower expires.</summary>
    private long _firstExpiryMs = long.MaxValue;

    /// <summary>When <see cref="FetchQuiet"/> is due next.</summary>
    private long _nextQuietMs = long.MaxValue;

    public FetchSession SessionOf(PlannedFetch fetch) => fetch.Overtakes ? _brokers[fetch.Node].Overtaking : _brokers[fetch.Node].Session;

    public List<PlannedFetch> Plan(ClusterView view, long nowMs)
    {
        assignment.See(view);
        if (nowMs >= _firstExpiryMs)
        {
            _firstExpiryMs = long.MaxValue;
            assignment.ActivateAll();
        }

        foreach (PartitionState state in assignment.Active)
        {
            Place(state, view, nowMs);
        }

        List<PlannedFetch> planned = [];
        FetchBudget.BrokerCounts counts = CountBrokers(view);
        paused.BeginPlan();
        _nextQuietMs = long.MaxValue;
        foreach (BrokerPlan broker in _brokers.Values)
        {
            // Without new records the broker would hold the request, and meanwhile the partitions with full buffers would run dry. So wait until one of those
            // has room, and fetch all of them together.
            bool waits = broker.HasFullBuffers && !broker.HasNewRecords;
            SessionMembers members = broker.Session.Members;
            members.AwaitsRoom = false;
            if (!waits && !members.IsInFlight && members.Count + broker.Wanted.Count > 0)
            {
                broker.Wanted.ForEach(state => state.Session = members);
                int node = broker.Session.Node;
                if (budget.TryReserve(node, broker.HasNewRecords, counts) is { } maxBytes)
                {
                    planned.Add(broker.Session.Next(broker.Wanted.Select(state => Ask(state, view)), maxBytes));
                }
                else
                {
                    members.AwaitsRoom = true;
                    bool waitsLong = paused.MakeRoom(budget.HasUsedItsShare(node, counts) ? node : null, nowMs);
                    if (waitsLong && FetchQuiet(broker, view, counts, nowMs) is { } quiet)
                    {
                        planned.Add(quiet);
                    }
                }
            }
            else if (waits && !members.IsInFlight)
            {
                broker.Wanted.ForEach(state => state.Session = members);
                members.AwaitsRoom = true;
            }
            else if (members.IsInFlight && Overtake(broker, view, counts) is { } second)
            {
                planned.Add(second);
            }

            broker.Wanted.Clear();
            (broker.HasNewRecords, broker.HasFullBuffers) = (false, false);
        }

        assignment.Deactivate(state => IsQuiet(state, view, planned));
        return planned;
    }

    /// <inheritdoc cref="FetchMachine.NextLookMs"/>
    public long NextLookMs(long nowMs) => assignment.Active
        .Where(state => Wants(state) && state.NotBeforeMs > nowMs)
        .Select(static state => state.NotBeforeMs).Append(_nextQuietMs).Min();

    private static bool IsFull(PartitionState state) => state.BufferedFetches >= (state.EndsWithBuffer ? 1 : MaxBufferedFetches);

    private static bool Wants(PartitionState state) => state is { Phase: PositionPhase.Fetching, IsSuspended: false, IsInFlight: false } && !IsFull(state);

    /// <summary>The broker may hold its request for <c>fetch.max.wait.ms</c>, but the application waits for the records that it has sought.</summary>
    private PlannedFetch? Overtake(BrokerPlan broker, ClusterView view, FetchBudget.BrokerCounts counts)
    {
        SessionMembers members = broker.Overtaking.Members;
        broker.Wanted.RemoveAll(state => !state.MayOvertake || IsAtEnd(state));
        if (broker.Wanted.Count == 0 || members.IsInFlight || budget.TryReserveSecond(broker.Session.Node, counts) is not { } maxBytes)
        {
            return null;
        }

        return AskAtOnce(broker, broker.Wanted, view, maxBytes);
    }

    /// <summary>
    /// Partitions with few new records or none must not wait until the application has worked through a backlog. The broker does not hold this request, because
    /// the backlog has to be fetched as soon as there is room.
    /// </summary>
    private PlannedFetch? FetchQuiet(BrokerPlan broker, ClusterView view, FetchBudget.BrokerCounts counts, long nowMs)
    {
        bool isDue = nowMs >= broker.NextQuietMs;
        if (isDue)
        {
            broker.NextQuietMs = nowMs + QuietIntervalMs;
        }

        _nextQuietMs = Math.Min(_nextQuietMs, broker.NextQuietMs);
        if (!isDue || broker.Overtaking.Members.IsInFlight)
        {
            return null;
        }

        List<PartitionState> quiet = [.. assignment.All.Where(state => state.Session == broker.Session.Members && !HasBacklog(state))];
        return quiet.Count > 0 && budget.TryReserveForQuiet(counts) is { } maxBytes ? AskAtOnce(broker, quiet, view, maxBytes) : null;
    }

    private PlannedFetch AskAtOnce(BrokerPlan broker, List<PartitionState> states, ClusterView view, int maxBytes)
    {
        foreach (PartitionState state in states)
        {
            state.Session = broker.Overtaking.Members;
            state.MayOvertake = false;
            assignment.Activate(state);
        }

        return broker.Overtaking.Next(states.Select(state => Ask(state, view)), maxBytes) with { Overtakes = true };
    }

    private FetchBudget.BrokerCounts CountBrokers(ClusterView view)
    {
        int busy = 0;
        int inUse = 0;
        foreach (var (node, broker) in _brokers)
        {
            bool isBusy = broker.HasNewRecords || budget.IsBusy(node);
            busy += isBusy ? 1 : 0;
            inUse += isBusy || broker.Session.Members.Count + broker.Wanted.Count > 0 ? 1 : 0;
        }

        return new(Math.Max(1, busy), Math.Max(1, inUse), Math.Max(1, Math.Max(inUse, view.Brokers.Count)));
    }

    /// <summary>Adds a partition to the next fetch from its broker if it can be fetched now. Otherwise it leaves its session.</summary>
    private void Place(PartitionState state, ClusterView view, long nowMs)
    {
        if (state.Session is { IsInFlight: true })
        {
            return;
        }

        state.Session = null;
        if (state is not { Phase: PositionPhase.Fetching, IsSuspended: false } || NodeOf(state, view, nowMs) is not { } node)
        {
            return;
        }

        if (!_brokers.TryGetValue(node, out BrokerPlan? broker))
        {
            _brokers[node] = broker = new(new FetchSession(node, assignment), new FetchSession(node, assignment));
        }

        broker.HasFullBuffers |= IsFull(state);
        if (Wants(state) && state.NotBeforeMs <= nowMs)
        {
            broker.Wanted.Add(state);
            broker.HasNewRecords |= !IsAtEnd(state);
        }
    }

    private int? NodeOf(PartitionState state, ClusterView view, long nowMs)
    {
        if (view.FindPartition(state.Partition) is not { LeaderId: >= 0 } partition)
        {
            return null;
        }

        if (state.PreferredReplica(nowMs) is { } replica && view.Brokers.ContainsKey(replica))
        {
            _firstExpiryMs = Math.Min(_firstExpiryMs, state.PreferredUntilMs);
            return replica;
        }

        return view.Brokers.ContainsKey(partition.LeaderId) ? partition.LeaderId : null;
    }

    private bool IsAtEnd(PartitionState state) => state.FetchPosition.Offset >= state.EndFor(options.IsolationLevel);

    private bool HasBacklog(PartitionState state) => state.LagFor(options.IsolationLevel) > options.MaxPollRecords;

    /// <summary>Whether a partition needs no attention until it changes, the metadata changes, or a response mentions it.</summary>
    private bool IsQuiet(PartitionState state, ClusterView view, List<PlannedFetch> planned) =>
        (state.IsSuspended ? state.Session is null : IsAtEnd(state) && IsIn(planned, state))
        && view.FindTopic(state.Partition.Topic) is { } topic
        && topic.Find(state.Partition.Partition) is { } partition
        && view.Brokers.ContainsKey(partition.LeaderId)
        && state.IsCheckedAgainst(topic.Id, partition.LeaderEpoch);

    /// <summary>A request that was already in flight may have been made before the partition's last change.</summary>
    private bool IsIn(List<PlannedFetch> planned, PartitionState state)
    {
        foreach (PlannedFetch fetch in planned)
        {
            if (!fetch.Overtakes && state.Session == SessionOf(fetch).Members)
            {
                return true;
            }
        }

        return false;
    }

    private RequestedPartition Ask(PartitionState state, ClusterView view) => new(
        state.Partition,
        view.FindTopic(state.Partition.Topic)!.Id,
        state.FetchPosition.Offset,
        state.FetchPosition.LeaderEpoch ?? -1,
        view.FindPartition(state.Partition)!.LeaderEpoch,
        (int)Math.Min(state.FetchLimitBytes, options.MaxPartitionFetchBytes),
        state.Version);

    /// <summary>A broker's session, the requests that overtake it, and what one call of <see cref="Plan"/> has found out about its active partitions.</summary>
    private sealed record BrokerPlan(FetchSession Session, FetchSession Overtaking)
    {
        public List<PartitionState> Wanted { get; } = [];

        public bool HasNewRecords { get; set; }

        public bool HasFullBuffers { get; set; }

        public long NextQuietMs { get; set; }
    }
}
