using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Quorum;

internal static partial class QuorumLog
{
    [LoggerMessage(LogLevel.Error, "The quorum's {Request} to node {NodeId} failed unexpectedly, and will be retried")]
    public static partial void RequestFailed(ILogger logger, Exception failure, string request, int nodeId);

    [LoggerMessage(LogLevel.Error, "The latest snapshot in {Directory} cannot be read, so the older ones stay until there is a new one. Check the disk. {Reason}")]
    public static partial void OlderSnapshotsKept(ILogger logger, string directory, string reason);

    [LoggerMessage(LogLevel.Warning, "{Reason} The log has the same metadata, so the snapshot is deleted. Check the disk")]
    public static partial void SnapshotDropped(ILogger logger, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "controller.quorum.voters has changed from the voters {Before} to {After}. Restart every node with this setting, and let all voters catch up, before "
        + "you change it again: otherwise metadata may be lost")]
    public static partial void VotersChanged(ILogger logger, string before, string after);

    [LoggerMessage(
        LogLevel.Warning,
        "This node cannot verify that node {LeaderId} continues its metadata. It follows that leader, and keeps its own metadata in "
        + "{Copy}. If most voters have lost their disks or were restored from a backup, that may be the last copy, so stop all nodes now. "
        + "Otherwise you can delete the copy. See {Page}")]
    public static partial void HistoryUnproven(ILogger logger, int leaderId, string copy, string page);

    [LoggerMessage(
        LogLevel.Warning,
        "The snapshot {Snapshot} of node {LeaderId} is damaged or missing, so this node waits for another leader or a new snapshot. "
        + "Check that node's disk")]
    public static partial void SnapshotUnusable(ILogger logger, string snapshot, int leaderId);
}
