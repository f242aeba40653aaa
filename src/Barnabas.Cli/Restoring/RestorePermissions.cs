using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Asks the cluster, without changing it, whether the user could finish a restore. Stateless.</summary>
internal static class RestorePermissions
{
    /// <summary>The topic need not exist. A user who may only create it would leave an empty topic that refuses producers.</summary>
    public static async Task RequireForTopicAsync(RestoreSite site, RestoredRanges ranges, bool isBegun)
    {
        AclOperation[] allowed = await site.Admin.OperationsOnTopicAsync(site.Name, site.Run.Cancellation).ConfigureAwait(false);

        // DeleteRecords moves the start of a partition.
        bool movesStart = !isBegun && ranges.Partitions.Any(static one => one.Start > 0);
        AclOperation[] needed = [AclOperation.Write, AclOperation.AlterConfigs, .. movesStart ? new[] { AclOperation.Delete } : []];
        if (needed.Except(allowed).ToList() is [_, ..] lacking)
        {
            throw new ToolException($"Nothing has changed, because you lack these permissions on the topic {site.Name}: "
                + $"{string.Join(", ", lacking)}. Ask an administrator to grant them, or to run the command.");
        }
    }

    /// <summary>Returns the groups whose offsets the user may not set. That needs Read on the group and on the topic.</summary>
    public static async Task<List<string>> DeniedGroupsAsync(RestoreSite site, TopicGroups groups)
    {
        // The brokers check both permissions before they find that the partition does not exist.
        var probe = new Dictionary<TopicPartition, OffsetAndMetadata> { [new TopicPartition(site.Name, int.MaxValue)] = new(0) };
        List<string> denied = [];
        foreach (string group in groups.All.Select(static one => one.Group).Except([MirrorProgress.Group]).Order(StringComparer.Ordinal))
        {
            var outcome = (await site.Admin.AlterConsumerGroupOffsetsAsync(group, probe, null, site.Run.Cancellation).ConfigureAwait(false))
                .Single().Value;
            if (outcome.Error?.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed)
            {
                denied.Add(group);
            }
            else if (outcome.Error?.Code != ErrorCode.UnknownTopicOrPartition)
            {
                outcome.EnsureSuccess();
            }
        }

        return denied;
    }
}
