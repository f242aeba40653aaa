using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>Finds the share group that a request names. A group of another type never becomes a share group, even if it is empty.</summary>
internal static class ShareGroupLookup
{
    /// <summary>A group that this creates enters the table when its first record is replayed.</summary>
    public static Refusal? Find(GroupTable groups, string id, bool creates, out ShareGroup? group)
    {
        Group? found = groups.Find(id);
        group = found is null && creates ? new(id) : found as ShareGroup;
        return group is not null ? null : new(ErrorCode.GroupIdNotFound, WireText.Shorten(found is null
            ? $"There is no share group {id}."
            : $"Group {id} is a {found.TypeName} group, not a share group. Use another group.id, or delete the group first."));
    }
}
