using Barnabas.Broker.Configuration;
using Barnabas.Broker.Quorum;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// The metadata of a stopped controller, from which a quorum that has lost its majority can continue (decision 45). The caller
/// holds the lock of the directory. For one thread.
/// </summary>
internal sealed class SurvivingController : IDisposable
{
    /// <summary>3.9-IV0, which kraft.version 1 needs.</summary>
    private const short MinMetadataVersion = 21;

    private readonly StorageContext _storage;
    private readonly MetadataLog _log;
    private readonly Voter _self;
    private readonly string _directory;

    private SurvivingController(BrokerConfiguration node, StorageContext storage, MetadataLog log, Voter self)
    {
        _storage = storage;
        _log = log;
        _self = self;
        _directory = LogDirectory.FullPath(node.MetadataLogDir);
        Snapshot? snapshot = log.Resume();
        Image = LogImage.Replay(log, snapshot);
        var configured = new VoterSet(node.QuorumVoters.Select(voter => new Voter(new ReplicaKey(voter.Id, Guid.Empty))
        {
            Endpoints = [new VoterEndpoint(self.Endpoints[0].Listener, new NodeAddress(voter.Host, voter.Port))],
        }));
        VoterHistory history = log.ReadVoters(configured, snapshot);
        Others = history.Current.Voters.Without(self.Id).Voters;

        // A replacement has only a copy of a broker's log, which may be outdated.
        bool isCopy = !history.Current.Admits(ReplacementMark.Read(storage.Disk, _directory));
        IsOnlyVoter = Others.Count == 0 && history.Current.Voters.Contains(self.Key) && !isCopy;
    }

    /// <summary>Everything in the log, committed or not: the node cannot know which records the others have confirmed.</summary>
    public MetadataImage Image { get; }

    public OffsetAndEpoch End => new(_log.EndOffset, _log.LastEpoch);

    /// <summary>The voters that a recovery gives up.</summary>
    public IReadOnlyList<Voter> Others { get; }

    /// <summary>Whether the node leads without a recovery, for example after one.</summary>
    public bool IsOnlyVoter { get; }

    /// <exception cref="RestoreException">The quorum cannot continue from this node.</exception>
    /// <exception cref="RaftStorageException">The metadata log is damaged.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static SurvivingController Open(BrokerConfiguration node, StorageContext storage)
    {
        string directory = LogDirectory.FullPath(node.MetadataLogDir);
        if (QuorumEndpoints.OfSelf(node) is not [_, ..] endpoints)
        {
            throw new RestoreException(
                $"Node {node.NodeId} is not a controller. Run this command on a controller. If no controller is left, "
                    + "copy this broker's metadata "
                + "to a new controller: see docs/operate/lost-majority.md.");
        }

        if (MetaProperties.Read(storage.Disk, directory) is not { } identity
            || QuorumDirectory.Read(storage.Disk, directory) is not { HasRecords: true })
        {
            throw new RestoreException($"{directory} has no metadata. Choose a controller that has kept its disk.");
        }

        if (identity.NodeId != node.NodeId)
        {
            throw new RestoreException($"{directory} belongs to node {identity.NodeId}, but node.id is {node.NodeId}.");
        }

        Guid directoryId = identity.DirectoryId
            ?? throw new RestoreException($"{directory} has no directory.id. Start the node once, which adds the id, "
                + "and then stop the node.");
        var self = new Voter(new ReplicaKey(node.NodeId, directoryId)) { Endpoints = endpoints, MaxKRaftVersion = Voter.HighestKRaftVersion };
        MetadataLog log = MetadataLog.Open(new MetadataLogOptions { LogDirectory = directory, Storage = storage });
        try
        {
            var survivor = new SurvivingController(node, storage, log, self);
            return survivor.WhyUnfit() is { } reason ? throw new RestoreException(reason) : survivor;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Makes this node the only voter. An interrupted recovery can be repeated.</summary>
    /// <returns>The directory with a copy of the metadata log as it was.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public string Recover()
    {
        string copy = MetadataStrays.Copy(_storage, _log.Directory);
        int electionEpoch = new QuorumStateFile(_storage.Disk, _log.Directory).Read()?.LeaderEpoch ?? 0;
        IEnumerable<VersionedRecord> records = RecoveredMetadata.Of(Image, [.. Others.Select(static voter => voter.Id)]);
        _log.WriteSnapshot(
            QuorumRecovery.SnapshotAfter(End, electionEpoch),
            _storage.Now,
            QuorumRecovery.VotersOf(_self).ToRecords(),
            records.Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record)));
        ReplacementMark.Save(_storage.Disk, _directory, Replacement.None);
        return copy;
    }

    public void Dispose() => _log.Dispose();

    private string? WhyUnfit()
    {
        if (Image.IsEmpty)
        {
            return $"{_log.Directory} has no metadata. Choose a controller that has kept its disk.";
        }

        if (Image.Features.UsesZooKeeper)
        {
            return "The cluster is migrating from ZooKeeper, which has the metadata too. Revert the migration instead.";
        }

        return Image.Features.MetadataVersion.Level < MinMetadataVersion
            ? $"A recovery needs metadata.version 3.9-IV0, and this cluster has {Image.Features.MetadataVersion.Name}. "
                + "docs/operate/controllers.md says how to go on with configured voters."
            : null;
    }
}
