using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Streams;

/// <summary>Makes sure that the group of an application has no members before it is reset. Owned by one run.</summary>
internal sealed class ApplicationGroup(IAdminClient admin, string group, CancellationToken cancellation)
{
    private const int RemovalRetries = 3;

    /// <summary>Checks that the group may be reset, and returns whether it has members that must be removed first.</summary>
    /// <exception cref="ToolException">It has members, and they may not or cannot be removed.</exception>
    public async Task<bool> CheckAsync(bool mayRemove)
    {
        var described = (await admin.DescribeConsumerGroupsAsync([group], cancellation: cancellation).ConfigureAwait(false))[group];
        if (described.Error?.Code == ErrorCode.GroupIdNotFound)
        {
            await RefuseOtherProtocolAsync().ConfigureAwait(false);
            return false;
        }

        var members = described.Value.Members;
        if (!members.IsEmpty && !mayRemove)
        {
            string names = string.Join(", ", members.Select(static member => $"{member.MemberId} on {member.Host}"));
            throw new ToolException(
                $"Consumer group '{group}' is still active, with the members {names}. Stop every instance of the application first; "
                + "--force removes members that have stopped without leaving.");
        }

        return !members.IsEmpty;
    }

    public async Task RemoveMembersAsync()
    {
        for (int retries = 0; ; retries++)
        {
            var outcomes = await admin.RemoveMembersFromConsumerGroupAsync(group, cancellation: cancellation).ConfigureAwait(false);
            // An unknown member may have left by itself, which the next attempt confirms.
            if (retries == RemovalRetries || !outcomes.Failures.Any(static failure => failure.Value.Code == ErrorCode.UnknownMemberId))
            {
                _ = outcomes.EnsureSuccess();
                return;
            }
        }
    }

    /// <summary>A streams group (KIP-1071) is "not found" as a consumer group, even while its application runs.</summary>
    private async Task RefuseOtherProtocolAsync()
    {
        var groups = await admin.ListGroupsAsync(cancellation: cancellation).ConfigureAwait(false);
        if (groups.Any(listed => listed.GroupId == group && listed.State is not (GroupState.Empty or GroupState.Dead)))
        {
            throw new ToolException(
                $"Group '{group}' is still active, and --force cannot remove its members because it is not a consumer group. "
                + "Stop every instance of the application, and wait until the group is empty.");
        }
    }
}
