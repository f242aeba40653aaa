using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Keeps deleted records from returning under a leader that has missed their deletion. The leader learns of the deletion from
/// the record of its election, or from the first fetch of a replica that returns. Stateless.
/// </summary>
internal static class MissedDeletions
{
    /// <summary>
    /// The latest deletion by a leader that a replica knows of. The replica's own retention does not count, nor do segments
    /// that were removed by hand.
    /// </summary>
    public static RecordDeletion? KnownTo(Partition replica) =>
        replica.Log.Retention.Notes.Below is { Epoch: >= 0 } note && AppliesTo(replica) ? new(note.Offset, note.Epoch) : null;

    /// <summary>Applies a deletion to a log that has just begun its leader epoch.</summary>
    public static void Adopt(Partition leader, RecordDeletion deletion)
    {
        if (AppliesTo(leader))
        {
            leader.ChangeLog(log => log.Retention.Adopt(deletion.Offset, deletion.Epoch));
        }
    }

    /// <summary>Starts to apply a follower's deletion. Returns false if the leader gives up none of its records for it.</summary>
    public static bool TryStart(Partition leader, RecordDeletion deletion) =>
        AppliesTo(leader) && leader.Log.Retention.TryPostAdoption(deletion.Offset, deletion.Epoch);

    /// <summary>
    /// A report may delete no more than DeleteRecords could. Besides, an internal topic deletes records that later ones
    /// replace, and a leader may lack those.
    /// </summary>
    private static bool AppliesTo(Partition replica) =>
        (replica.Log.Config.CleanupPolicy & CleanupPolicy.Delete) != 0
        && !TopicName.IsInternal(replica.Id.Topic)
        && replica.Id.Topic != RemoteMetadataRecords.Topic;
}
