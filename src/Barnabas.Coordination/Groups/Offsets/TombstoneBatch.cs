using System.Text;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// The tombstones of one decision. They are appended as one batch, which is kept within the partition's size limit; later decisions write the
/// rest. Owned by the shard's loop, for one event.
/// </summary>
internal sealed class TombstoneBatch(Decision decision)
{
    /// <summary>An upper bound for a tombstone's bytes apart from the strings of its key.</summary>
    private const int RecordOverheadBytes = 32;

    private readonly BatchBudget _budget = new(decision);

    public Decision Decision { get; } = decision;

    public bool IsFull => _budget.IsFull;

    public bool TryAppend(in OffsetKey key)
    {
        if (!_budget.TryTake(Encoding.UTF8.GetByteCount(key.Group) + Encoding.UTF8.GetByteCount(key.Topic) + RecordOverheadBytes))
        {
            return false;
        }

        Decision.Append(OffsetRecords.Tombstone(key));
        return true;
    }

    /// <summary>Appends the tombstones that end a group: all of them or none.</summary>
    public bool TryAppendEnd(Group group)
    {
        Decision end = new(Decision.NowMs, Decision.Topics);
        group.AppendTombstones(end);
        using MessageWriter keys = new();
        foreach (var record in end.Records)
        {
            GroupRecordTypes.Codec.EncodeKey(record, keys);
        }

        if (!_budget.TryTake(keys.Position + (end.Records.Count * RecordOverheadBytes)))
        {
            return false;
        }

        foreach (var record in end.Records)
        {
            Decision.Append(record);
        }

        return true;
    }
}
