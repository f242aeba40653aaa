namespace Barnabas.Protocol.History;

/// <summary>The outcome of a request for a restore point. The numbers go over the wire.</summary>
internal enum PointOutcome : sbyte
{
    /// <summary>The broker has ignored the request: it has no remote store, or runs Apache Kafka.</summary>
    Unsupported = 0,

    Saved = 1,

    /// <summary>The remote store is not a full backup, or the topic is excluded from it.</summary>
    NoBackup = 2,

    /// <summary>The caller lacks Delete on both the topic and the cluster.</summary>
    Denied = 3,

    /// <summary>The topic has a backup, but no point with its latest records was saved in the given time.</summary>
    NotInTime = 4,
}
