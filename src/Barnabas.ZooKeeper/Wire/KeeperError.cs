namespace Barnabas.ZooKeeper.Wire;

/// <summary>The outcomes of an operation, with their numbers on the wire.</summary>
internal enum KeeperError
{
    Ok = 0,

    /// <summary>Within a multi: not tried, because an earlier operation failed.</summary>
    RuntimeInconsistency = -2,

    /// <summary>No response arrived. A write may or may not have happened.</summary>
    ConnectionLoss = -4,
    MarshallingError = -5,
    Unimplemented = -6,
    BadArguments = -8,
    NoNode = -101,
    NoAuth = -102,
    BadVersion = -103,
    NoChildrenForEphemerals = -108,
    NodeExists = -110,
    NotEmpty = -111,
    SessionExpired = -112,
    InvalidAcl = -114,
    AuthFailed = -115,
    SessionMoved = -118,
    NotReadOnly = -119,
    NoWatcher = -121,
    ReconfigDisabled = -123,
    SessionClosedRequireSasl = -124,
}
