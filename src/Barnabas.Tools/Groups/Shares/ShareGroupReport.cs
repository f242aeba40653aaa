using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Tools.Groups.Shares.PaddedColumns;

namespace Barnabas.Tools.Groups.Shares;

/// <summary>Describes share groups: their start offsets and lag, their members or their state. Owned by one run.</summary>
internal sealed class ShareGroupReport(GroupAdminTool flags, Invocation run, IAdminClient admin)
{
    public async Task<int> ShowAsync()
    {
        var groups = await flags.DescribeSelectedAsync(run, admin).ConfigureAwait(false);
        if (!run.Has(flags.Members) && !run.Has(flags.State))
        {
            return await ShowOffsetsAsync([.. groups.Select(static group => group.GroupId)]).ConfigureAwait(false);
        }

        foreach (var group in groups.Where(static group => group.State == GroupState.Empty))
        {
            run.Context.Error.WriteLines("", $"Share group '{group.GroupId}' has no active members.");
        }

        if (run.Has(flags.Members))
        {
            ShowMembers(groups);
        }
        else
        {
            ShowStates(groups);
        }

        return 0;
    }

    private async Task<int> ShowOffsetsAsync(string[] groups)
    {
        var wanted = groups.ToDictionary(static group => group, static _ => (IReadOnlyCollection<TopicPartition>?)null);
        var found = await admin.ListShareGroupOffsetsAsync(wanted, flags.CallOf(run), run.Cancellation).ConfigureAwait(false);
        var listing = new Listing("Offsets", "Group", "Topic", "Partition", "Leader Epoch", "Start Offset", "Lag")
        {
            Minor = ["Leader Epoch"],
            Summed = "Lag",
        };
        int code = 0;
        foreach (string group in groups)
        {
            var sorted = found[group].Value.OrderBy(static pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(static pair => pair.Key.Partition);
            foreach (var (partition, outcome) in sorted)
            {
                if (!outcome.IsSuccess)
                {
                    run.Context.Error.WriteLine($"The offsets of share group '{group}' in {partition} are unknown: {outcome.Error.Message}");
                    code = ToolRunner.Failure;
                    continue;
                }

                listing.Add(group, partition.Topic, partition.Partition, outcome.Value?.LeaderEpoch, outcome.Value?.StartOffset, outcome.Value?.Lag);
            }
        }

        run.Results.Show(listing, writer =>
        {
            var rows = listing.Rows.ToLookup(static row => (string)row[0]!);
            foreach (string group in groups)
            {
                if (!rows.Contains(group))
                {
                    writer.WriteLines("", $"Share group '{group}' has no offset information.");
                    continue;
                }

                Write(
                    writer, [("GROUP", Names), ("TOPIC", Names), ("PARTITION", 10), Verbose("LEADER-EPOCH", 13), ("START-OFFSET", 13), ("LAG", 0)], rows[group]);
            }
        });
        return code;
    }

    private void ShowMembers(List<ConsumerGroupDescription> groups)
    {
        var listing = new Listing("Members", "Group", "Consumer Id", "Host", "Client Id", "Partitions", "Member Epoch", "Assignment");
        foreach (var group in groups)
        {
            foreach (var member in Sorted(group))
            {
                listing.Add(Row(group, member, member.Assignment.Select(static partition => partition.ToString())));
            }
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var group in groups.Where(static group => !group.Members.IsEmpty))
            {
                Write(
                    writer,
                    [("GROUP", Names), ("CONSUMER-ID", Names), ("HOST", Names), ("CLIENT-ID", Names),
                     ("#PARTITIONS", 12), Verbose("MEMBER-EPOCH", 13), ("ASSIGNMENT", 0)],
                    Sorted(group).Select(member => Row(group, member, member.Assignment.IsEmpty ? "" : MembersReport.Assignment(member.Assignment))));
            }
        });

        static IEnumerable<ConsumerGroupMember> Sorted(ConsumerGroupDescription group) =>
            group.Members.OrderBy(static member => member.MemberId, StringComparer.Ordinal);

        static object?[] Row(ConsumerGroupDescription group, ConsumerGroupMember member, object assignment) =>
            [group.GroupId, member.MemberId, member.Host, member.ClientId, member.Assignment.Length, member.MemberEpoch, assignment];
    }

    private void ShowStates(List<ConsumerGroupDescription> groups)
    {
        var listing = new Listing("Groups", "Group", "Coordinator", "Coordinator Id", "State", "Group Epoch", "Assignment Epoch", "Members");
        foreach (var group in groups)
        {
            listing.Add(
                group.GroupId, AddressOf(group), group.Coordinator.Id, group.State.ToString(),
                group.GroupEpoch, group.TargetAssignmentEpoch, group.Members.Length);
        }

        run.Results.Show(listing, writer => groups.ForEach(group => Write(
            writer,
            [("GROUP", Names), ("COORDINATOR (ID)", 25), ("STATE", 15), Verbose("GROUP-EPOCH", 12), Verbose("ASSIGNMENT-EPOCH", 17), ("#MEMBERS", 0)],
            [[group.GroupId, $"{AddressOf(group)}  ({group.Coordinator.Id})", group.State,
              group.GroupEpoch, group.TargetAssignmentEpoch, group.Members.Length]])));

        static string AddressOf(ConsumerGroupDescription group) => $"{group.Coordinator.Host}:{group.Coordinator.Port}";
    }

    private (string? Title, int Width) Verbose(string title, int width) => (run.Has(flags.Verbose) ? title : null, width);
}
