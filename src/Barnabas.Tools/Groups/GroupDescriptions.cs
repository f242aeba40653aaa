using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Describes groups: their offsets and lag, their members or their state. Owned by one run.</summary>
internal sealed class GroupDescriptions(GroupAdminTool flags, Invocation run, IAdminClient admin)
{
    private readonly TimeSpan _timeout = flags.TimeoutOf(run);

    public async Task ShowAsync()
    {
        var groups = await flags.DescribeSelectedAsync(run, admin).ConfigureAwait(false);
        if (run.Has(flags.Members))
        {
            new MembersReport(run, run.Has(flags.Verbose)).Show(groups, Remark);
        }
        else if (run.Has(flags.State))
        {
            new StatesReport(run, run.Has(flags.Verbose)).Show(groups, Remark);
        }
        else
        {
            var lags = await LagsAsync(groups).ConfigureAwait(false);
            new OffsetsReport(run, run.Has(flags.Verbose)).Show(lags, Remark);
        }
    }

    /// <summary>Writes a note about the group's state to standard error.</summary>
    private void Remark(ConsumerGroupDescription group)
    {
        string? remark = group.State switch
        {
            GroupState.Empty => $"Consumer group '{group.GroupId}' has no active members.",
            GroupState.PreparingRebalance or GroupState.CompletingRebalance or GroupState.Assigning or GroupState.Reconciling => $"Warning: Consumer group '{group.GroupId}' is rebalancing.",
            _ => null,
        };
        if (remark is not null)
        {
            run.Context.Error.WriteLines("", remark);
        }
    }

    private async Task<List<GroupLag>> LagsAsync(List<ConsumerGroupDescription> groups)
    {
        if (groups.Count == 0)
        {
            return [];
        }

        var committed = await admin.ListConsumerGroupOffsetsAsync(
            groups.ToDictionary(static group => group.GroupId, static _ => (IReadOnlyCollection<TopicPartition>?)null),
            new ListGroupOffsetsOptions { Timeout = _timeout },
            run.Cancellation).ConfigureAwait(false);
        List<GroupLag> lags = [];
        foreach (var group in groups)
        {
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = committed[group.GroupId].Value.EnsureSuccess()
                .Where(static pair => pair.Value is not null).ToDictionary(static pair => pair.Key, static pair => pair.Value!);
            TopicPartition[] partitions = [.. offsets.Keys.Union(group.Members.SelectMany(static member => member.Assignment))];
            lags.Add(new GroupLag(group, offsets, await EndsAsync(partitions).ConfigureAwait(false)));
        }

        return lags;
    }

    /// <summary>Finds the end offsets of partitions. If a leader does not respond or a topic is gone, the end offset is missing and the lag unknown.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndsAsync(TopicPartition[] partitions)
    {
        if (partitions.Length == 0)
        {
            return [];
        }

        var found = await admin.ListOffsetsAsync(partitions.ToDictionary(static partition => partition, static _ => OffsetSpec.Latest), new ListOffsetsOptions { Timeout = _timeout }, run.Cancellation).ConfigureAwait(false);
        return found.Where(static pair => pair.Value.IsSuccess).ToDictionary(static pair => pair.Key, static pair => pair.Value.Value.Offset);
    }
}
