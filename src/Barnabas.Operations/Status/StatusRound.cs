using Barnabas.Client.Errors;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Operations.Status;

/// <summary>
/// One run of a <see cref="StatusCheck"/>. It first asks all brokers at once for their reports, and sends all later requests only
/// to brokers that have responded. Used once.
/// </summary>
internal sealed class StatusRound(StatusCalls calls, bool withTraffic, long nowMs)
{
    private const short FirstVersionWithFenced = 2;

    private readonly Dictionary<int, Attempt<StatusReply>> _replies = [];
    private readonly List<string> _unchecked = [];
    private readonly List<string> _unsupported = [];

    private IEnumerable<int> Responding => _replies.Where(static reply => reply.Value.HasResponded).Select(static reply => reply.Key);

    private bool KnowsNoLeader => Responding.All(id => ReportOf(id)?.LeaderId < 0);

    public async Task<ClusterStatus> RunAsync()
    {
        int source = await FindSourceAsync().ConfigureAwait(false);
        bool hasQuorum = (await calls.VersionsAsync(source).ConfigureAwait(false)).Require().Find(ApiKey.DescribeQuorum) is not null;

        // These share one round trip. The largest response comes last, so that it delays no other.
        var listing = FencedAsync(source);
        var explaining = ReportOf(source) is null ? Task.FromResult(default(Attempt<StatusReply>)) : AskAsync(source, isForCluster: true);
        var reading = calls.AllTopicsAsync(source);
        Task<ControllerView>? asking = hasQuorum && !KnowsNoLeader ? QuorumAsync(source) : null;
        await Task.WhenAll(reading, listing, explaining, asking ?? Task.CompletedTask).ConfigureAwait(false);

        MetadataResponse metadata = (await reading.ConfigureAwait(false)).Require();
        await AskAllAsync(metadata.Brokers.Select(static broker => broker.NodeId).Except(_replies.Keys)).ConfigureAwait(false);
        var fenced = await listing.ConfigureAwait(false);
        StatusReply whole = (await explaining.ConfigureAwait(false)).Value ?? new StatusReply();
        ControllerView controller = await ControllerAsync(source, hasQuorum, metadata.ControllerId, asking).ConfigureAwait(false);

        var brokers = StatesOf(metadata, fenced.Select(static broker => broker.BrokerId), whole);
        StatusReply.NodeReport[] reports = [.. Responding.Order().Select(ReportOf).OfType<StatusReply.NodeReport>(), .. whole.Nodes.Skip(1)];
        int[] voters = [.. controller.Quorum?.CurrentVoters.Select(static voter => voter.ReplicaId) ?? ReportOf(source)?.Voters ?? []];
        int[] unheard = [.. voters.Except(brokers.Keys).Except(reports.Select(static report => report.NodeId))];
        _unchecked.AddRange(from reply in _replies
                            where !reply.Value.HasResponded && brokers.GetValueOrDefault(reply.Key) == BrokerState.Unknown
                            select $"Broker {reply.Key}: {reply.Value.Failure!.Message}");
        _unchecked.AddRange(_replies[source].Value?.Nodes.SelectMany(static report => report.Unchecked) ?? []);
        NoteGaps(reports, controller, source, unasked: whole.Nodes.Count == 0 ? unheard : []);

        var plain = new KafkaChecks(calls, _unchecked);
        var disks = await plain.DisksAsync(Responding.Where(id => _replies[id].Value is null)).ConfigureAwait(false);
        var suspects = SuspectsOf(metadata, brokers, controller, whole);
        if (controller is { IsMissing: false, Unchecked: null } && suspects.Exists(one => MayBeMoving(one, brokers)))
        {
            suspects = await RecheckAsync(suspects, brokers, source, hasQuorum ? source : metadata.ControllerId).ConfigureAwait(false);
        }

        var partitions = await plain.MarkMinIsrAsync(suspects, Responding, id => ReportOf(id) is not null).ConfigureAwait(false);
        partitions = await new ThrottleSearch(calls, brokers).MarkAsync(partitions, source).ConfigureAwait(false);
        Problem[] reported = [.. reports.SelectMany(static report => report.Problems).Select(Problem.Of)];
        var facts = new ClusterFacts(brokers, partitions)
        {
            Reported = [.. reported.Where(static problem => !Notice.IsOne(problem)), .. disks],
            DownSinceMs = whole.DownBrokers.ToDictionary(static down => down.BrokerId, static down => StatusField.TimeOf(down.SinceMs)),
            LacksController = controller.IsMissing,
            LastHeartbeatMs = StatusField.TimeOf(ReportOf(source)?.LastHeartbeatMs ?? -1),
            Voters = hasQuorum ? voters : null,
            SilentControllers = whole.Nodes.Count == 0 ? [] : unheard,
            LastFetches = [.. controller.Quorum?.CurrentVoters.Select(static voter => (voter.ReplicaId, voter.LastFetchTimestamp)) ?? []],
        };
        return new ClusterStatus(facts)
        {
            Unchecked = [.. _unchecked.Distinct()],
            Unsupported = [.. _unsupported, .. _unchecked.Where(static gap => gap.EndsWith($"{StatusWords.OtherSoftware}.", StringComparison.Ordinal))],
            Notices =
            [
                .. Notice.OfSingleReplicas(metadata), .. Notice.OfSingleCopies(reported), .. Notice.OfRules(whole), .. Notice.OfUnflushed(reported),
                .. Notice.OfExemptions(whole),
            ],
            ClusterId = metadata.ClusterId,
            TimeMs = nowMs,
            Source = source,
            Topics = metadata.Topics.ToDictionary(static topic => topic.Name!, static topic => topic.Partitions.Count),
            Controller = controller,
            Fenced = fenced,
            Reports = reports,
        };
    }

    private static List<PartitionFact> SuspectsOf(
        MetadataResponse metadata, Dictionary<int, BrokerState> brokers, ControllerView controller, StatusReply whole)
    {
        var notes = whole.Partitions.ToLookup(static note => new PartitionName(note.Topic, note.Index));
        return
        [
            .. from topic in metadata.Topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
               from one in topic.Partitions.Where(IsSuspect).OrderBy(static one => one.PartitionIndex)
               let id = new PartitionName(topic.Name!, one.PartitionIndex)
               let note = notes[id].FirstOrDefault()
               select new PartitionFact(id, one.LeaderId, one.ReplicaNodes, one.IsrNodes)
               {
                   IsInternal = topic.IsInternal,
                   Offline = one.OfflineReplicas,
                   Adding = controller.Moves.GetValueOrDefault(id)?.AddingReplicas ?? [],
                   SinceMs = StatusField.TimeOf(note?.SinceMs ?? -1),
                   Awaited = note?.Awaited,
               },
        ];

        bool IsSuspect(MetadataResponse.MetadataResponsePartition one) =>
            one.LeaderId < 0 || one.IsrNodes.Count < one.ReplicaNodes.Count || one.ReplicaNodes.Exists(id => brokers[id] != BrokerState.Up);
    }

    private static bool MayBeMoving(PartitionFact partition, Dictionary<int, BrokerState> brokers) =>
        partition.Isr.Count < partition.Replicas.Count - partition.Adding.Count && partition.Replicas.All(id => brokers[id] == BrokerState.Up);

    /// <summary>The metadata and the moves were read side by side, so a move that began or ended in between looks like a missing replica.</summary>
    private async Task<List<PartitionFact>> RecheckAsync(List<PartitionFact> suspects, Dictionary<int, BrokerState> brokers, int source, int controller)
    {
        var moves = (await ControllerView.OfBrokerAsync(calls, controller).ConfigureAwait(false)).Moves;
        var later = (await calls.AllTopicsAsync(source).ConfigureAwait(false)).Value?.Topics ?? [];
        var complete = later.SelectMany(static topic => topic.Partitions
            .Where(static one => one.LeaderId >= 0 && one.IsrNodes.Count == one.ReplicaNodes.Count)
            .Select(one => new PartitionName(topic.Name!, one.PartitionIndex))).ToHashSet();
        return
        [
            .. from one in suspects
               where !(MayBeMoving(one, brokers) && complete.Contains(one.Id))
               select one.Adding.Count == 0 && moves.TryGetValue(one.Id, out var move)
                   ? one with { Adding = [.. move.AddingReplicas.Intersect(one.Replicas)] }
                   : one,
        ];
    }

    private StatusReply.NodeReport? ReportOf(int broker) => _replies[broker].Value?.Nodes.FirstOrDefault();

    /// <summary>Finds the broker with the newest metadata, because one that is cut off still describes the cluster as it was.</summary>
    private async Task<int> FindSourceAsync()
    {
        Task asking = AskAllAsync((await calls.ConnectAsync().ConfigureAwait(false)).Require().Brokers.Keys);
        calls.PrepareHeldRequests();
        await asking.ConfigureAwait(false);
        if (!Responding.Any())
        {
            throw _replies.Values.FirstOrDefault().Failure ?? new KafkaException(ErrorCode.BrokerNotAvailable, "No broker is in service.");
        }

        return Responding.Order().MaxBy(id => (ReportOf(id)?.LeaderId >= 0, ReportOf(id)?.MetadataOffset));
    }

    private async Task AskAllAsync(IEnumerable<int> brokers)
    {
        int[] ids = [.. brokers];
        foreach (var (id, reply) in ids.Zip(await Task.WhenAll(ids.Select(id => AskAsync(id, isForCluster: false))).ConfigureAwait(false)))
        {
            _replies[id] = reply;
        }
    }

    private Task<Attempt<StatusReply>> AskAsync(int broker, bool isForCluster)
    {
        var query = new StatusQuery { IsForCluster = isForCluster, WithTraffic = withTraffic, WithRestores = true, WithNotices = !isForCluster };
        var request = StatusField.RequestOf(query);
        return calls.AskAsync<DescribeClusterResponse, StatusReply>(broker, ApiKey.DescribeCluster, _ => request, StatusField.ReplyIn);
    }

    private async Task<List<DescribeClusterResponse.DescribeClusterBroker>> FencedAsync(int source)
    {
        var (response, failure) = await calls.AskAsync<DescribeClusterResponse, DescribeClusterResponse>(
            source,
            ApiKey.DescribeCluster,
            static version => new DescribeClusterRequest { IncludeFencedBrokers = version >= FirstVersionWithFenced },
            static response => response).ConfigureAwait(false);
        if (failure is not null)
        {
            AddGap($"Stopped brokers without replicas: {failure.Message}", isUnsupported: failure.Code == ErrorCode.UnsupportedVersion);
        }

        return response?.Brokers.FindAll(static broker => broker.IsFenced) ?? [];
    }

    /// <summary>In ZooKeeper mode, a stopped broker shows up only in the lists of replicas.</summary>
    private Dictionary<int, BrokerState> StatesOf(MetadataResponse metadata, IEnumerable<int> fenced, StatusReply whole)
    {
        var replicas = metadata.Topics.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.ReplicaNodes);
        var states = replicas.Union(fenced).ToDictionary(static id => id, static _ => BrokerState.Down);

        // The metadata also omits a running broker that lacks this client's listener.
        foreach (int id in whole.Nodes.Skip(1).Select(static report => report.NodeId).Where(states.ContainsKey))
        {
            states[id] = BrokerState.Unknown;
        }

        foreach (int id in metadata.Brokers.Select(static broker => broker.NodeId))
        {
            states[id] = _replies[id].HasResponded ? BrokerState.Up : BrokerState.Unknown;
        }

        return states;
    }

    /// <summary>A broker sends its report only to a user who may describe the cluster. Others would only be logged as denied.</summary>
    private Task<ControllerView> QuorumAsync(int source) => _replies[source].Value is { ErrorCode: ErrorCode.ClusterAuthorizationFailed }
        ? Task.FromResult(ControllerView.Denied)
        : ControllerView.OfQuorumAsync(calls, source, isPermitted: ReportOf(source) is not null);

    private async Task<ControllerView> ControllerAsync(int source, bool hasQuorum, int inZooKeeperMode, Task<ControllerView>? asking)
    {
        bool isMissing = hasQuorum ? KnowsNoLeader : !Responding.Contains(inZooKeeperMode);
        if (isMissing)
        {
            return new ControllerView { IsMissing = true };
        }

        asking ??= hasQuorum ? QuorumAsync(source) : ControllerView.OfBrokerAsync(calls, inZooKeeperMode);
        ControllerView view = await asking.ConfigureAwait(false);

        // A leader without a majority resigns, so a node's word that it leads counts above a timeout.
        return view.IsMissing && Responding.Any(id => ReportOf(id)?.LeaderId == id)
            ? new ControllerView { Unchecked = "The quorum and reassignments: the active controller did not respond in time." }
            : view;
    }

    private void NoteGaps(StatusReply.NodeReport[] reports, ControllerView controller, int source, int[] unasked)
    {
        int[] others = [.. Responding.Where(id => _replies[id].Value is null)];
        Note(
            "Full disks, damaged replicas, certificates, the backup, mirrors and transactions on {0}: Apache Kafka and earlier "
            + "releases do not report these.",
            others,
            isUnsupported: true);
        Note(
            "Disks, certificates, the backup, mirrors and transactions on {0}: you lack the Describe permission on the cluster.",
            [.. Responding.Where(id => _replies[id].Value is { Nodes: [] })]);
        Note("The disks and certificates of {0}: no broker has passed on the controllers' reports.", unasked, others.Contains(source));
        if (reports.Any(static report => report.HasMirrors) && !reports.Any(static report => report.HasCheckedMirrors))
        {
            AddGap("The mirror topics: the group coordinator that holds their progress is unavailable.", isUnsupported: others is [_, ..]);
        }

        _unchecked.AddRange(reports.SelectMany(static report => report.Unchecked).Append(controller.Unchecked).OfType<string>());

        void Note(string sentence, int[] nodes, bool isUnsupported = false)
        {
            if (nodes.Length > 0)
            {
                AddGap(sentence.Replace("{0}", StatusWords.Named("node", nodes), StringComparison.Ordinal), isUnsupported);
            }
        }
    }

    private void AddGap(string gap, bool isUnsupported)
    {
        _unchecked.Add(gap);
        if (isUnsupported)
        {
            _unsupported.Add(gap);
        }
    }
}
