using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Requests;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Raft.Wire;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// A node's part in the metadata quorum: its copy of the log, the connections to the other nodes, and the handlers of their requests. The quorum itself belongs to the
/// quorum loop, which disposes it.
/// </summary>
internal sealed partial class QuorumMember : IAsyncDisposable
{
    /// <summary>Small, because a voter's fetch may wait behind one of every broker.</summary>
    private const int MaxFetchBytes = 1024 * 1024;

    private static readonly TimeSpan ResignTimeout = TimeSpan.FromSeconds(1);

    private readonly QuorumLinks _quorumLinks;
    private readonly QuorumLinks _controllerLinks;
    private readonly QuorumLinks _forwardingLinks;
    private readonly Threads _threads;
    private readonly TimeProvider _time;
    private readonly TimeSpan _patience;
    private readonly ControllerReachability _reachability;
    private readonly QuorumNetwork _network;
    private readonly StoppedVotersWatch _vacancy;

    /// <summary>The quorum does all its work through <paramref name="post"/>, which runs it on the quorum loop.</summary>
    public QuorumMember(
        BrokerOptions options, CurrentConfiguration current, NodeLinks nodes, PreparedNode prepared, MetadataLogOptions log,
        Action<Action> post, Random random)
    {
        var configuration = options.Configuration;
        var (identity, directoryId, _, voters) = prepared;
        _threads = options.Threads;
        _time = options.Time;
        // After that long without a controller, the cluster has given up on this broker, so there is no point in waiting, least of all at shutdown.
        _patience = TimeSpan.FromMilliseconds(Math.Min(configuration.RequestTimeoutMs, configuration.BrokerSessionTimeoutMs));
        IReadOnlyList<VoterEndpoint> endpoints = QuorumEndpoints.OfSelf(configuration);
        IReadOnlyDictionary<int, NodeAddress> contacts = QuorumEndpoints.Contacts(configuration);
        var self = new LocalReplica(identity.ClusterId, identity.NodeId) { DirectoryId = directoryId, Listeners = endpoints };
        var logger = options.Logging.CreateLogger<QuorumMember>();
        _reachability = new ControllerReachability(_time, logger);
        var links = nodes.To(configuration.ControllerListenerNames is [var name, ..] ? name : configuration.InterBrokerListenerName, $"node-{identity.NodeId}", logger) with
        {
            // ControllerReachability logs which controllers are unreachable, and callers of the active controller log their own failures.
            FailureLevel = LogLevel.Debug,
            Connection = nodes.Connection with { RequestTimeout = TimeSpan.FromMilliseconds(configuration.QuorumTimes.RequestTimeout) },
        };
        _quorumLinks = new QuorumLinks(links, new Random(random.Next()));
        int seed = random.Next();
        // Requests to the active controller would wait behind the fetches of its log.
        _controllerLinks = new QuorumLinks(links with { Connection = links.Connection with { RequestTimeout = _patience } }, new Random(seed));
        var forwarding = links.Connection with { RequestTimeout = TimeSpan.FromMilliseconds(configuration.RequestTimeoutMs) };
        _forwardingLinks = new QuorumLinks(links with { Connection = forwarding }, new Random(seed));
        var node = new QuorumNode(new Voter(new ReplicaKey(identity.NodeId, directoryId)) { Endpoints = endpoints, MaxKRaftVersion = Voter.HighestKRaftVersion })
        {
            Contacts = [.. contacts.Keys.Order()],
            AutoJoins = configuration is { IsController: true, JoinsQuorum: true },
            JoinsOnce = options.HasManagedQuorum,
            Replacement = configuration.IsController ? ReplacementMark.Read(log.Storage.Disk, log.LogDirectory) : Replacement.None,
            Membership = MembershipFile.Read(log.Storage.Disk, log.LogDirectory, directoryId),
            IsConfiguredVoter = configuration.IsController && configuration.QuorumVoters.Any(voter => voter.Id == identity.NodeId),
        };
        if (node.Replacement != Replacement.None)
        {
            LogReplacing(logger, ReplacementMark.PathOf(log.LogDirectory, node.Replacement));
        }

        Copies = new UnverifiedCopies(log.Storage.Disk, log.LogDirectory, current, logger);
        _network = new QuorumNetwork(_quorumLinks, self, _reachability);
        Quorum = new ReplicatedQuorum(
            new()
            {
                Node = node,
                Voters = voters,
                Network = configuration.ControllerListenerNames.Count > 0 ? _network : null,
                Addresses = configuration.QuorumVoters.Select(static voter => KeyValuePair.Create(voter.Id, new NodeAddress(voter.Host, voter.Port))).Concat(contacts).ToDictionary(),
                ListenerNames = configuration.ControllerListenerNames,
                Threads = options.Threads,
                Random = new Random(random.Next()),
                Times = configuration.QuorumTimes,
                MaxFetchBytes = MaxFetchBytes,
                SavesMembership = true,
                FollowsRollback = true,
                OnSeveralVoters = configuration is { IsBroker: true, QuorumVoters.Count: 0 } && !options.HasManagedQuorum
                    ? () => _threads.Post(() => WarnIfAlone(configuration, logger))
                    : null,
            },
            OpenLog(log),
            log,
            post);
        IQuorumPeer peer = _reachability.Observe(Quorum);
        _vacancy = new StoppedVotersWatch(Quorum.AddressesOfOthers, nodes.Dialer, _threads, _time);
        Handlers =
        [
            new VoteHandler(self, peer),
            new BeginQuorumEpochHandler(self, peer),
            new EndQuorumEpochHandler(self, peer),
            new QuorumFetchHandler(self, peer),
            new FetchSnapshotHandler(self, peer),
            new AddRaftVoterHandler(self, Quorum),
            new RemoveRaftVoterHandler(self, Quorum),
            new UpdateRaftVoterHandler(self, Quorum),
        ];
    }

    public ReplicatedQuorum Quorum { get; }

    public UnverifiedCopies Copies { get; }

    /// <summary>Whether this node leads the quorum and is its only voter.</summary>
    public bool IsOnlyVoter => Quorum.Describe() is { Voters: [var only], Leader: var leader } && leader.IsLeader(only.NodeId) && Quorum.AddressesOfOthers().Count == 0;

    /// <summary>How many fetches a leader has answered.</summary>
    public long Fetches => _network.Fetches;

    /// <summary>Recent problems with the other controllers.</summary>
    public IEnumerable<string> Problems => _reachability.Problems;

    /// <summary>The end of what was committed before this node's start; -1 if it has not fetched from a leader.</summary>
    public long FirstHighWatermark => _network.FirstHighWatermark;

    /// <summary>The handlers for the controller listeners.</summary>
    public IReadOnlyList<IApiHandler> Handlers { get; }

    /// <summary>The channel to the active controller, wherever it is.</summary>
    public IControllerChannel Controllers =>
        new ControllerChannel(_controllerLinks, () => Quorum.LatestLeader, _patience, _threads, _time) { Forwarding = _forwardingLinks };

    /// <summary>For a node that is about to stop: see <see cref="StoppedVotersWatch.WhenVacantAsync"/>.</summary>
    public Task WhenVacantAsync(CancellationToken cancellation)
    {
        _reachability.Mute();
        return _vacancy.WhenVacantAsync(cancellation);
    }

    /// <summary>Hands the leadership to another voter before this one stops.</summary>
    public async Task ResignAsync()
    {
        _reachability.Mute();
        if (IsOnlyVoter)
        {
            // It would only elect itself again.
            return;
        }

        try
        {
            await Quorum.ResignAsync().WaitAsync(ResignTimeout, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // Voters that are unreachable will notice by themselves.
        }
    }

    public async ValueTask DisposeAsync()
    {
        _reachability.Mute();
        await _quorumLinks.DisposeAsync().ConfigureAwait(false);
        await _controllerLinks.DisposeAsync().ConfigureAwait(false);
        await _forwardingLinks.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>May do a DNS lookup, so it runs off the quorum loop.</summary>
    private static void WarnIfAlone(BrokerConfiguration configuration, ILogger logger)
    {
        if (BootstrapServers.FirstMalformed(configuration) is null && BootstrapServers.AreThisNode(configuration))
        {
            LogNamesNoOthers(logger);
        }
    }

    /// <summary>Opening the log may complete a copy that a crash has interrupted.</summary>
    private MetadataLog OpenLog(MetadataLogOptions options)
    {
        var log = MetadataLog.Open(options);
        try
        {
            Copies.Load();
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "This node replaces a lost controller, and votes once it has copied the metadata from the active controller. If half of the "
            + "controllers or more have lost their metadata, none becomes active until you run 'barnabas storage recover-quorum' on a survivor. "
            + "If you have put this node's own, complete metadata log back, delete {Mark} and restart the node")]
    private static partial void LogReplacing(ILogger logger, string mark);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This node is one of several voters, but controller.quorum.bootstrap.servers names no other voter. "
            + "If this node loses its disk, it will create a new cluster "
            + "instead of joining this one. List all controllers in that setting")]
    private static partial void LogNamesNoOthers(ILogger logger);
}
