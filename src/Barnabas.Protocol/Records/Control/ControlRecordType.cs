namespace Barnabas.Protocol.Records;

/// <summary>The type of a control record, numbered as in its key.</summary>
internal enum ControlRecordType : short
{
    /// <summary>A type that a later version defined. Such records must be skipped.</summary>
    Unknown = -1,

    /// <summary>The transaction was aborted.</summary>
    Abort = 0,

    /// <summary>The transaction was committed.</summary>
    Commit = 1,

    /// <summary>KRaft: the leader of an epoch and its voters.</summary>
    LeaderChange = 2,

    /// <summary>KRaft: the first record of a snapshot.</summary>
    SnapshotHeader = 3,

    /// <summary>KRaft: the last record of a snapshot.</summary>
    SnapshotFooter = 4,

    /// <summary>KRaft: the protocol version of the quorum (KIP-853).</summary>
    KRaftVersion = 5,

    /// <summary>KRaft: the voter set (KIP-853).</summary>
    KRaftVoters = 6,
}
