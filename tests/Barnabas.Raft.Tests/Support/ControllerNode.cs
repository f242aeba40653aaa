using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Raft.Tests.Support;

/// <summary>One controller of a quorum of several, on a directory of its own.</summary>
internal sealed class ControllerNode : IMetadataPublisher, IAsyncDisposable
{
    /// <summary>The broker of the tests sends no heartbeats.</summary>
    private const long OneHour = 3600_000;

    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw";

    private static readonly QuorumTimes Times = new() { ElectionTimeout = 150, FetchTimeout = 600, ElectionBackoffMax = 100, RequestTimeout = 600 };

    private readonly PeerNetwork _network;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ControllerNode(int id, ControllerLoop loop, PeerNetwork network)
    {
        Id = id;
        Loop = loop;
        _network = network;
        loop.Subscribe(this);
        Started = loop.StartAsync();
    }

    /// <summary>Completes when the node is the active controller, or follows it.</summary>
    public Task Started { get; }

    /// <summary>Completes with the next change of the metadata here. A new active controller makes one.</summary>
    public Task Changed => _changed.Task;

    public int Id { get; }

    public required ReplicatedQuorum Quorum { get; init; }

    /// <summary>The id of its metadata directory.</summary>
    public required Guid DirectoryId { get; init; }

    public ControllerLoop Loop { get; }

    public MetadataImage Image => Loop.Image;

    public bool IsActive => Loop.Quorum.Leader.IsLeader(Id);

    /// <summary>The directory that a node of a dynamic quorum is formatted with.</summary>
    public static Guid DirectoryOf(int id) => new(id, 7, 0, new byte[8]);

    /// <param name="id">The node.</param>
    /// <param name="voters">The voters of the configuration or, with a dynamic quorum, of its beginning.</param>
    /// <param name="directory">Where its data is.</param>
    /// <param name="network">Connects it to the others.</param>
    /// <param name="seed">For its ids and elections.</param>
    /// <param name="maxBytesBetweenSnapshots">Snapshots are written after so many bytes.</param>
    /// <param name="isDynamic">Whether the log names the voters.</param>
    public static ControllerNode Start(
        int id, IReadOnlyList<int> voters, string directory, PeerNetwork network, int seed, long maxBytesBetweenSnapshots = long.MaxValue, bool isDynamic = false)
    {
        var random = new Random(seed);
        var storage = new StorageContext(TimeProvider.System, random);
        var formatter = new StorageFormatter(storage, random);
        if (MetaProperties.Read(FileDisk.Instance, directory) is null)
        {
            formatter.Format(new FormatOptions
            {
                LogDirectories = [directory],
                ClusterId = ClusterId,
                NodeId = id,
                BootstrapRecords = [.. BootstrapRecords.Create(MetadataVersion.Latest).Select(r => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(r))],
                InitialVoters = isDynamic && voters.Contains(id) ? [.. voters.Select(voter => new InitialVoter(voter, DirectoryOf(voter), "CONTROLLER", "127.0.0.1", 9093))] : null,
            });
        }

        Guid directoryId = MetaProperties.Read(FileDisk.Instance, directory)!.DirectoryId!.Value;
        ControllerLoop? loop = null;
        var logOptions = new MetadataLogOptions { LogDirectory = directory, Storage = storage, RetentionBytes = 1, RetentionMs = 0 };
        var quorum = new ReplicatedQuorum(
            new()
            {
                Node = new(new(new(id, directoryId)) { MaxKRaftVersion = 1, Endpoints = [new("CONTROLLER", new("127.0.0.1", 9093))] }) { Contacts = voters },
                Voters = isDynamic ? [] : voters,
                Threads = Threads.System,
                Network = network.From(id),
                Random = new Random(random.Next()),
                Times = Times,
                FollowsRollback = true,
                MaxFetchBytes = network.MaxFetchBytes,
            },
            MetadataLog.Open(logOptions),
            logOptions,
            action => loop!.PostToQuorum(action));
        var controllerOptions = new ControllerOptions { NodeId = id, ClusterId = ClusterId, QuorumNodeIds = [.. voters], BrokerSessionTimeoutMs = OneHour };
        var validator = new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        loop = new ControllerLoop(
            new()
            {
                Bootstrap = [.. formatter.ReadBootstrap(directory).Select(MetadataRecordCodec.Decode)],
                MaxBytesBetweenSnapshots = maxBytesBetweenSnapshots,
                Registration = new() { ControllerId = id, IncarnationId = new Guid(id, (short)seed, 0, new byte[8]) },
            },
            quorum,
            new Controller(controllerOptions, validator, random),
            TimeProvider.System,
            NullLogger<ControllerLoop>.Instance);
        network.Join(id, quorum);
        return new ControllerNode(id, loop, network) { Quorum = quorum, DirectoryId = directoryId };
    }

    void IMetadataPublisher.OnMetadataChange(MetadataChange change) =>
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    /// <summary>Registers a broker, so that there is one to place partitions on.</summary>
    public async Task RegisterBrokerAsync(int broker)
    {
        var registration = new BrokerRegistrationRequest
        {
            BrokerId = broker,
            ClusterId = ClusterId,
            IncarnationId = DirectoryId,
            LogDirs = [new Guid(broker, 1, 0, new byte[8])],
            Listeners = [new() { Name = "PLAINTEXT", Host = "127.0.0.1", Port = 9092 }],
            Features = [.. SupportedFeatures.All.Select(f => new BrokerRegistrationRequest.Feature { Name = f.Key, MinSupportedVersion = f.Value.Min, MaxSupportedVersion = f.Value.Max })],
        };
        BrokerRegistrationResponse registered = await Loop.SubmitAsync((controller, context) => controller.RegisterBroker(registration, context));
        Assert.Equal(ErrorCode.None, registered.ErrorCode);
        var heartbeat = new BrokerHeartbeatRequest { BrokerId = broker, BrokerEpoch = registered.BrokerEpoch, CurrentMetadataOffset = long.MaxValue, CordonedLogDirs = [] };
        Assert.Equal(ErrorCode.None, (await Loop.SubmitAsync((controller, context) => controller.Heartbeat(heartbeat, context))).ErrorCode);
    }

    /// <summary>Creates a topic; completes when a majority has it on disk.</summary>
    /// <exception cref="RaftStorageException">This node is not, or no longer, the active controller.</exception>
    public async Task<ErrorCode> CreateAsync(string topic)
    {
        var request = new CreateTopicsRequest { Topics = [new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }] };
        return (await Loop.SubmitAsync((controller, _) => controller.CreateTopics(request))).Topics[0].ErrorCode;
    }

    public async ValueTask DisposeAsync()
    {
        _network.Leave(Id);
        await Loop.DisposeAsync();
    }
}
