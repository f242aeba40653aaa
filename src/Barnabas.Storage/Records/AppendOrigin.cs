namespace Barnabas.Storage.Records;

/// <summary>Where appended batches come from, which decides how strictly they are checked.</summary>
internal enum AppendOrigin : byte
{
    /// <summary>A produce request: everything is checked.</summary>
    Client,

    /// <summary>The group or transaction coordinator of this broker: sequence numbers are not checked, and control batches are allowed.</summary>
    Coordinator,

    /// <summary>The leader of the metadata quorum: batches already have offsets and a leader epoch, and are appended unchanged.</summary>
    RaftLeader,

    /// <summary>A follower that copies its leader: batches already have offsets and a leader epoch.</summary>
    Replication,

    /// <summary>
    /// The coordinator, with the marker of a transaction that has ended its producer's epoch (transaction.version 2). The marker's epoch is newer than that of
    /// the transaction's records, so one with their epoch is a late duplicate of an earlier one.
    /// </summary>
    EpochEnd,
}
