namespace Barnabas.Protocol.History;

/// <summary>Why a group's lag is not simply the records that it has yet to read after its commit.</summary>
[Flags]
internal enum LagReasons
{
    None = 0,
    LeaderUnavailable = 1,
    NeverCommitted = 2,
    DeletedUnread = 4,
    OpenTransaction = 8,
    BeyondEnd = 16,
    TransactionMarker = 32,

    /// <summary>Of a whole group: its assignment could not be read, so only topics with commits count.</summary>
    AssignmentUnknown = 64,
}
