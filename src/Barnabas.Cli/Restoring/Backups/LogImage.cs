using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Reads the metadata in a log without publishing it. Stateless.</summary>
internal static class LogImage
{
    /// <summary>Replays a snapshot, and then the log.</summary>
    public static MetadataImage Replay(MetadataLog log, Snapshot? snapshot)
    {
        var replay = new MetadataReplay();

        // A snapshot at offset 0 has no state.
        if (snapshot is { Id.Offset: > 0 })
        {
            replay.Load(snapshot.Records, new MetadataProvenance(snapshot.Id.Offset - 1, snapshot.Id.Epoch, snapshot.Timestamp));
        }

        long start = snapshot?.Id.Offset ?? log.StartOffset;
        foreach (QuorumBatch batch in log.Read(start, VoterSetState.Static, static _ => { }))
        {
            int known = (int)Math.Clamp(start - batch.BaseOffset, 0, batch.Records.Count);
            VersionedRecord[] records = [.. batch.Records.Skip(known).Select(MetadataRecordCodec.Decode)];
            replay.ReplayMerged(records, batch.BaseOffset + known, batch.Epoch, batch.Timestamp, static _ => { });
        }

        return replay.Image;
    }
}
