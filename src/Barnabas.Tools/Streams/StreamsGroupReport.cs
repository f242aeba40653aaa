using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Offsets;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Tools.Groups.Shares.PaddedColumns;

namespace Barnabas.Tools.Streams;

/// <summary>Describes Streams groups: the lag of their active tasks, their members or their state. Owned by one run.</summary>
internal sealed class StreamsGroupReport(StreamsGroupsTool flags, Invocation run, IAdminClient admin)
{
    private const int Wide = 25;

    private bool IsVerbose => run.Has(flags.Verbose);

    public async Task<int> ShowAsync()
    {
        string[] names = await flags.GroupsAsync(run, admin).ConfigureAwait(false);
        var described = await flags.DescribeStreamsAsync(run, admin, names).ConfigureAwait(false);
        StreamsGroupDescription[] groups = Array.ConvertAll(names, name => described[name].Value);
        if (run.Has(flags.Members))
        {
            ShowMembers(groups);
        }
        else if (run.Has(flags.State))
        {
            ShowStates(groups);
        }
        else
        {
            await ShowOffsetsAsync(groups).ConfigureAwait(false);
        }

        return 0;
    }

    private static string Text(string prefix, StreamsAssignment tasks) =>
        Text($"{prefix}ACTIVE", tasks.ActiveTasks) + Text($"{prefix}STANDBY", tasks.StandbyTasks) + Text($"{prefix}WARMUP", tasks.WarmupTasks);

    private static string Text(string role, ImmutableArray<StreamsTaskId> tasks) => tasks.IsEmpty
        ? ""
        : $"{role}: " + string.Concat(tasks.GroupBy(static task => task.SubtopologyId, static task => task.Partition)
            .Select(static subtopology => $"{subtopology.Key}:[{string.Join(',', subtopology)}]; "));

    private static string[] NamesOf(ImmutableArray<StreamsTaskId> tasks) => [.. tasks.Select(static task => task.ToString())];

    /// <summary>Clients choose most of these cells, so they must not reach the terminal as control characters.</summary>
    private static void WriteTable(TextWriter writer, (string? Title, int Width)[] columns, IEnumerable<object?[]> rows)
    {
        foreach (string line in Lines(columns, rows))
        {
            writer.WriteLine(PrintableText.Line(line));
        }
    }

    private void ShowMembers(StreamsGroupDescription[] groups)
    {
        var listing = new Listing("Members", "Group", "Member", "Process", "Client Id", "Member Epoch", "Active Tasks", "Standby Tasks", "Warmup Tasks");
        foreach (var group in groups)
        {
            foreach (var member in Sorted(group))
            {
                var (active, standby, warmup) = member.Assignment;
                listing.Add(
                    group.GroupId, member.MemberId, member.ProcessId, member.ClientId, member.MemberEpoch, NamesOf(active), NamesOf(standby), NamesOf(warmup));
            }
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var group in groups.Where(static group => !group.Members.IsEmpty))
            {
                // Kafka's tool leaves out the space after the topology's epoch.
                WriteTable(
                    writer,
                    [
                        ("GROUP", Names), Verbose("TARGET-ASSIGNMENT-EPOCH", Wide), Verbose("TOPOLOGY-EPOCH", Names - 1), ("MEMBER", Names),
                        Verbose("MEMBER-PROTOCOL", Names), Verbose("MEMBER-EPOCH", Names), ("PROCESS", Names), ("CLIENT-ID", Names), ("ASSIGNMENTS", 0),
                    ],
                    Sorted(group).Select(member => new object?[]
                    {
                        group.GroupId, group.TargetAssignmentEpoch, group.TopologyEpoch, member.MemberId,
                        member.IsClassic ? "classic" : "streams", member.MemberEpoch,
                        member.ProcessId, member.ClientId, Text("", member.Assignment) + (IsVerbose ? Text("TARGET-", member.TargetAssignment) : ""),
                    }));
            }
        });

        static IEnumerable<StreamsGroupMember> Sorted(StreamsGroupDescription group) =>
            group.Members.OrderBy(static member => member.MemberId, StringComparer.Ordinal);
    }

    private void ShowStates(StreamsGroupDescription[] groups)
    {
        var listing = new Listing("Groups", "Group", "Coordinator", "Assignor", "State", "Group Epoch", "Assignment Epoch", "Members");
        foreach (var group in groups)
        {
            string coordinator = $"{group.Coordinator.Host}:{group.Coordinator.Port} ({group.Coordinator.Id})";
            listing.Add(
                group.GroupId, coordinator, group.Assignor ?? "", group.State.ToString(), group.GroupEpoch, group.TargetAssignmentEpoch, group.Members.Length);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var (group, row) in groups.Zip(listing.Rows))
            {
                if (group.State == GroupState.Empty)
                {
                    GroupAdminTool.Fail(run, $"Streams group '{group.GroupId}' has no active members.");
                }

                WriteTable(
                    writer,
                    [
                        ("GROUP", Names), ("COORDINATOR (ID)", Wide), ("ASSIGNOR", Names), ("STATE", Wide), Verbose("GROUP-EPOCH", Names),
                        Verbose("TARGET-ASSIGNMENT-EPOCH", Wide), ("#MEMBERS", 0),
                    ],
                    [row]);
            }
        });
    }

    /// <summary>Like Kafka's tool, this shows the partitions of active tasks, and so nothing for a group without members.</summary>
    private async Task ShowOffsetsAsync(StreamsGroupDescription[] groups)
    {
        var listing = new Listing("Offsets", "Group", "Topic", "Partition", "Current Offset", "Leader Epoch", "Log End Offset", "Lag")
        {
            Minor = ["Leader Epoch", "Log End Offset"],
            Summed = "Lag",
        };
        OffsetLookup lookup = new(admin, new ListOffsetsOptions { Timeout = flags.TimeoutOf(run) }, run.Cancellation);
        foreach (var group in groups)
        {
            TopicPartition[] partitions =
                await ExistingAsync(group.PartitionsOf(group.Members.SelectMany(static member => member.Assignment.ActiveTasks))).ConfigureAwait(false);
            var call = new ListGroupOffsetsOptions { Timeout = flags.TimeoutOf(run) };
            var committed = (await admin.ListStreamsGroupOffsetsAsync(group.GroupId, null, call, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
            var starts = await lookup.FindAsync(partitions, OffsetSpec.Earliest).ConfigureAwait(false);
            var ends = await lookup.FindAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false);
            foreach (var partition in partitions)
            {
                var current = committed.GetValueOrDefault(partition);
                long lag = ends[partition] - (current?.Offset ?? starts[partition]);
                listing.Add(group.GroupId, partition.Topic, partition.Partition, current?.Offset, current?.LeaderEpoch, ends[partition], lag);
            }
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var group in groups.Where(static group => !group.Members.IsEmpty))
            {
                WriteTable(
                    writer,
                    [
                        ("GROUP", Names), ("TOPIC", Names), ("PARTITION", 10), Verbose("CURRENT-OFFSET", Names), Verbose("LEADER-EPOCH", Names),
                        Verbose("LOG-END-OFFSET", Names), ("OFFSET-LAG", 0),
                    ],
                    listing.Rows.Where(row => group.GroupId.Equals(row[0])));
            }
        });
    }

    /// <summary>Sorts the partitions, and leaves out those that do not exist, for whose offsets a request would wait in vain.</summary>
    private async Task<TopicPartition[]> ExistingAsync(ImmutableArray<TopicPartition> partitions)
    {
        var names = partitions.Select(static partition => partition.Topic).Distinct();
        var topics =
            await admin.DescribeTopicsAsync(names, new DescribeTopicsOptions { Timeout = flags.TimeoutOf(run) }, run.Cancellation).ConfigureAwait(false);
        return
        [
            .. partitions.Distinct()
                .Where(partition => partition.Partition < topics[partition.Topic].Value.Partitions.Length)
                .OrderBy(static partition => partition.Topic, StringComparer.Ordinal)
                .ThenBy(static partition => partition.Partition),
        ];
    }

    private (string? Title, int Width) Verbose(string title, int width) => (IsVerbose ? title : null, width);
}
