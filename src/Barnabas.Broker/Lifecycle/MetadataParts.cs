using Barnabas.Broker.Cluster;
using Barnabas.Broker.Credentials;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Quorum;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>A node's metadata loop, and its way to the active controller, which is itself or another voter of the quorum. Owned by <see cref="BrokerParts"/>.</summary>
internal sealed class MetadataParts : IAsyncDisposable
{
    private readonly QuorumMember? _member;
    private readonly DeadBrokerWatch? _watch;
    private readonly ControllerRegistrationRequest? _registration;
    private readonly Threads _threads;
    private readonly TimeProvider _time;
    private readonly TimeSpan _joinLimit;
    private volatile bool _isLoaded;

    /// <param name="options">Configuration, clock and logging.</param>
    /// <param name="links">Lead to the other nodes.</param>
    /// <param name="identity">This node.</param>
    /// <param name="directoryId">The directory of the metadata log.</param>
    /// <param name="isAlone">Whether the node is a quorum of its own, which nobody can join.</param>
    /// <param name="bootstrap">The first records of a new cluster.</param>
    /// <param name="storage">The disk.</param>
    /// <param name="random">For ids and elections.</param>
    public MetadataParts(
        BrokerOptions options,
        NodeLinks links,
        BrokerIdentity identity,
        Guid directoryId,
        bool isAlone,
        IReadOnlyList<VersionedRecord> bootstrap,
        StorageContext storage,
        Random random)
    {
        var configuration = options.Configuration;
        (_threads, _time) = (options.Threads, options.Time);
        _joinLimit = MembershipOptions.Of(configuration).JoinLimit;
        var log = new MetadataLogOptions
        {
            LogDirectory = LogDirectory.FullPath(configuration.MetadataLogDir),
            Storage = storage,
            SegmentBytes = configuration.MetadataLogSegmentBytes,
            SegmentMs = configuration.MetadataLogSegmentMs,
            RetentionBytes = configuration.MetadataMaxRetentionBytes,
            RetentionMs = configuration.MetadataMaxRetentionMs,
        };
        _member = isAlone
            ? null
            : new QuorumMember(options, links, identity, directoryId, log, action => Loop!.Post(action), new Random(random.Next()));
        int[] voters = isAlone ? [identity.NodeId] : [.. configuration.QuorumVoters.Select(static voter => voter.Id)];
        var controller = new Controller(
            new()
            {
                NodeId = identity.NodeId,
                ClusterId = identity.ClusterId,
                IsCombined = configuration.IsBroker,
                QuorumNodeIds = voters,
                DefaultPartitions = configuration.NumPartitions,
                DefaultReplicationFactor = (short)configuration.DefaultReplicationFactor,
                MinInSyncReplicas = configuration.MinInSyncReplicas,
                DeleteTopicEnabled = configuration.DeleteTopicEnable,
                UncleanLeaderElection = configuration.UncleanLeaderElectionEnable,
                UncleanElectionIntervalMs = configuration.UncleanLeaderElectionIntervalMs,
                AutoLeaderRebalance = configuration.AutoLeaderRebalanceEnable,
                LeaderImbalanceCheckIntervalMs = configuration.LeaderImbalanceCheckIntervalMs,
                BrokerSessionTimeoutMs = configuration.BrokerSessionTimeoutMs,
                TokenExpiryCheckIntervalMs = configuration.TokenExpiryCheckIntervalMs,
            },
            new ControllerConfigValidator(configuration) { Logger = options.Logging.CreateLogger<Controller>() },
            random);
        _registration = Registration.OfController(configuration, identity, random);
        Loop = new(
            new()
            {
                Threads = options.Threads,
                Bootstrap = bootstrap,
                Registration = _registration,
                MaxBytesBetweenSnapshots = configuration.MetadataLogMaxRecordBytesBetweenSnapshots,
                MaxSnapshotIntervalMs = configuration.MetadataLogMaxSnapshotIntervalMs,
            },
            _member is null ? new SingleVoterQuorum(identity.NodeId, directoryId, MetadataLog.Open(log), log) : _member.Quorum,
            controller,
            options.Time,
            options.Logging.CreateLogger<ControllerLoop>());
        if (configuration.IsController && !isAlone)
        {
            _watch = new DeadBrokerWatch(
                identity.NodeId,
                configuration.InterBrokerListenerName,
                links.Dialer,
                TryFenceAsync,
                options.Threads,
                options.Time,
                options.Logging.CreateLogger<DeadBrokerWatch>());
            Loop.Subscribe(_watch);
        }

        Applied = new MetadataWaitList(options.Threads, options.Time);
        IQuorumPeer peer = _member is null ? new SoleVoter(identity.NodeId, () => Loop.Quorum.Leader.Epoch) : _member.Quorum;
        LocalController = new LocalController(Loop)
        {
            QuorumUpgrade = new QuorumUpgrade(peer, () => Loop.Quorum.KRaftVersion),
            Mutations = new(() => Loop.Image, configuration.ControllerQuotaWindowsMs, options.Time),
        };
        var self = new LocalReplica(identity.ClusterId, identity.NodeId);
        VoterHandlers = [new AddRaftVoterHandler(self, peer) { Leader = Controllers }, new RemoveRaftVoterHandler(self, peer) { Leader = Controllers }];
        ActiveController = _member is { } member
            ? new NearestController(
                LocalController, new RemoteController(member.Controllers, Applied, options.Time), () => member.Quorum.Leader.IsLeader(identity.NodeId))
            : LocalController;
    }

    public ControllerLoop Loop { get; }

    /// <summary>The controller of this node, which decides only while it is the active one.</summary>
    public IClusterController LocalController { get; }

    /// <summary>The active controller, wherever it is.</summary>
    public IClusterController ActiveController { get; }

    /// <summary>The connections to the active controller; null for a node that is the only one.</summary>
    public IControllerChannel? Controllers => _member?.Controllers;

    /// <summary>What this broker has applied. Subscribe it last.</summary>
    public MetadataWaitList Applied { get; }

    /// <summary>Whether the metadata is recent enough to judge by its ACLs. The first images of a node that was away may lack a DENY, or have a revoked ALLOW.</summary>
    public bool IsLoaded
    {
        get
        {
            if (!_isLoaded && !Applied.Image.IsEmpty && _member?.HasCaughtUp != false)
            {
                _isLoaded = true;
            }

            return _isLoaded;
        }
    }

    /// <summary>Answer the other voters, on the controller listeners.</summary>
    public IReadOnlyList<IApiHandler> QuorumHandlers => _member?.Handlers ?? [];

    /// <summary>Change the voters on behalf of clients, whichever controller leads.</summary>
    public IReadOnlyList<IApiHandler> VoterHandlers { get; }

    /// <summary>Tells the cluster where this controller listens. The active controller has registered itself.</summary>
    /// <exception cref="ControllerUnavailableException">There was no active controller for as long as a broker would wait for one.</exception>
    public async Task RegisterAsync()
    {
        long began = _time.GetTimestamp();
        while (_registration is { } registration && _member is { } member && !member.Quorum.Leader.IsLeader(registration.ControllerId))
        {
            try
            {
                await ActiveController.RegisterControllerAsync(registration).ConfigureAwait(false);
                return;
            }
            catch (ControllerUnavailableException) when (_time.GetElapsedTime(began) < _joinLimit)
            {
                // This has taken some seconds. Perhaps another controller is elected now, or this one.
            }
        }
    }

    /// <summary>Waits for something that needs a controller. Returns false as soon as it is clear that there will be none, because all other voters have ended.</summary>
    public async Task<bool> TryAwaitAsync(Task work)
    {
        if (_member is { } member)
        {
            using var over = new CancellationTokenSource();
            Task vacant = member.WhenVacantAsync(over.Token);
            if (await Task.WhenAny(work, vacant).ConfigureAwait(false) != work)
            {
                return false;
            }

            await _threads.CancelAsync(over).ConfigureAwait(false);
        }

        await work.ConfigureAwait(false);
        return true;
    }

    /// <summary>Leaves the control to another node before this one stops.</summary>
    public Task ResignAsync() => _member?.ResignAsync() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Loop.DisposeAsync().ConfigureAwait(false);
        _watch?.Dispose();
        if (_member is not null)
        {
            await _member.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<bool> TryFenceAsync(int brokerId, long epoch)
    {
        try
        {
            return await Loop.SubmitAsync((controller, _) => controller.FenceEndedBroker(brokerId, epoch)).ConfigureAwait(false);
        }
        catch (RaftStorageException)
        {
            // Another node is the active controller, and watches too.
            return false;
        }
    }
}
