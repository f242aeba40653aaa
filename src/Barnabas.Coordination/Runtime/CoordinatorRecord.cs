using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// A record of a coordinator's partition. <paramref name="Type"/> comes first in the key on disk and determines the message types of key and value. A
/// null value is a tombstone. Immutable by convention: the messages are not changed once they are in a record.
/// </summary>
internal sealed record CoordinatorRecord(short Type, IMessage Key, IMessage? Value, short ValueVersion)
{
    public bool IsTombstone => Value is null;
}
