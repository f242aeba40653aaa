using Barnabas.Broker.Controllers;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Where a node's metadata comes from, and how the node joins and leaves its cluster: through a KRaft quorum or through ZooKeeper. The properties are thread-safe;
/// the rest is called only while the node starts and stops.
/// </summary>
internal interface INodeMetadata : IAsyncDisposable
{
    /// <summary>The latest published metadata.</summary>
    MetadataImage Image { get; }

    /// <summary>The latest known metadata. It is ahead of <see cref="Image"/> while applying a change waits for a disk.</summary>
    MetadataImage Committed { get; }

    /// <summary>Null if the node has no metadata log.</summary>
    UnverifiedCopies? Copies { get; }

    MetadataStall Stall { get; }

    /// <summary>What this broker has applied. Subscribe it last.</summary>
    MetadataWaitList Applied { get; }

    /// <summary>
    /// Whether the metadata is recent enough for its ACLs to be enforced. The first images of a node that was down may lack a DENY, or have a revoked ALLOW.
    /// </summary>
    bool IsLoaded { get; }

    /// <summary>In ZooKeeper mode it has no voters, and the controller is its leader.</summary>
    QuorumDescription Quorum { get; }

    /// <summary>Decides on client requests.</summary>
    IClusterController ActiveController { get; }

    /// <summary>The controller of this node, which decides only while it is the active one. Null in ZooKeeper mode, which has no controller listeners.</summary>
    IClusterController? LocalController { get; }

    /// <summary>Decides on the ISRs that this broker proposes.</summary>
    IClusterController IsrController { get; }

    /// <summary>The APIs that the listeners of a broker have only in this mode.</summary>
    IReadOnlyList<IApiHandler> BrokerHandlers { get; }

    /// <summary>The quorum's APIs on the controller listeners.</summary>
    IReadOnlyList<IApiHandler> ControllerHandlers { get; }

    /// <summary>The controller's questions about logs, and this broker's reports.</summary>
    SurveyMailbox Survey { get; }

    /// <summary>How many heartbeats a controller has accepted. Null in ZooKeeper mode, which has none.</summary>
    long? Heartbeats { get; }

    /// <summary>The metadata records that ZooKeeper lacks during a migration.</summary>
    long MigrationLag { get; }

    /// <summary>Null if the metadata alone says which logs to delete.</summary>
    RetainedLogs? RetainedLogs { get; }

    /// <summary>
    /// The topics that this node knew before its start, if the present metadata provably continues that history. A replica that
    /// has left since was then removed on purpose. Empty without that proof.
    /// </summary>
    /// <exception cref="IOException">The disk of the metadata log failed.</exception>
    TopicsImage VerifiedTopics { get; }

    /// <summary>Fails if the node cannot follow the metadata any more, and must stop.</summary>
    Task Completion { get; }

    /// <summary>Adds a subscriber. Call it only before the start.</summary>
    void Subscribe(IMetadataPublisher publisher);

    /// <summary>Loads the metadata and publishes the first image.</summary>
    Task StartAsync();

    /// <summary>Registers the node. When this returns, its broker leads and follows its partitions.</summary>
    /// <param name="broker">Null for a node that is only a controller.</param>
    /// <param name="listen">Called when the broker's listeners have to start serving.</param>
    /// <param name="cancellation">Cancels the wait for other nodes.</param>
    Task JoinAsync(BrokerRegistrationRequest? broker, Action listen, CancellationToken cancellation);

    /// <inheritdoc cref="ControllerLoop.PublishAgainAsync"/>
    Task PublishAgainAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions);

    /// <summary>Tells the controller that a log directory has failed, or that the set of withdrawn replicas has changed. Thread-safe.</summary>
    void ReportLostDirectory();

    /// <summary>Hands over this broker's partition leaderships.</summary>
    /// <exception cref="ControllerUnavailableException">The handover is incomplete.</exception>
    Task LeaveAsync();

    /// <summary>Hands the controller role to another node before this one stops.</summary>
    Task ResignAsync();

    /// <summary>The epoch for the clean-shutdown marker, given the one in the marker that this process found.</summary>
    long EpochAtStop(OwnRegistration own, long previous);

    /// <summary>Makes the disposal look like a crash to the other nodes.</summary>
    void Abandon();
}
