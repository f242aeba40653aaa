using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Operations.Offsets;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Resets the offsets of groups without members. It plans and shows the new offsets, and applies them only with --execute. Owned by one run.</summary>
internal sealed class OffsetReset(GroupAdminTool flags, Invocation run, IAdminClient admin)
{
    private readonly CallOptions _call = flags.CallOf(run);
    private readonly GroupSeek _seek = new(admin, new ListOffsetsOptions { Timeout = flags.TimeoutOf(run) }, run.Cancellation);

    private long _timestamp;

    public async Task<int> RunAsync()
    {
        int code = 0;
        _timestamp = run.Get(flags.ToDatetime) is { } time ? TimeArguments.Instant(flags.ToDatetime.Name, time)
            : run.Get(flags.ByDuration) is { } duration ? run.Context.NowMs - TimeArguments.Duration(flags.ByDuration.Name, duration)
            : 0;
        if (!run.Has(flags.Execute) && !run.Has(flags.DryRun))
        {
            run.Context.Error.WriteLine("WARN: No action will be performed as the --execute option is missing. Pass --dry-run if that is intended.");
        }

        string[] groups = await flags.GroupsAsync(run, admin).ConfigureAwait(false);
        var file = run.Get(flags.FromFile) is { } path ? ResetPlanCsv.Load(path, groups, run.Context.Error) : null;
        var described = await flags.DescribeAsync(run, admin, groups).ConfigureAwait(false);
        SortedDictionary<string, IReadOnlyDictionary<TopicPartition, long>> plans = new(StringComparer.Ordinal);
        foreach (string group in groups)
        {
            var state = StateOf(described[group]);
            if (state is not (GroupState.Empty or GroupState.Dead))
            {
                flags.RefuseReset(run, group, state);
                plans[group] = new Dictionary<TopicPartition, long>();
                code = ToolRunner.Failure;
                continue;
            }

            var plan = await PlanAsync(group, file).ConfigureAwait(false);
            if (run.Has(flags.Execute) && plan.Count > 0)
            {
                _ = (await flags.AlterAsync(run, admin, group, plan).ConfigureAwait(false)).EnsureSuccess();
            }

            // A group without offsets is reset all the same, but not one that the file leaves out.
            if (run.Has(flags.Execute) && file?.ContainsKey(group) != false)
            {
                code = await flags.FinishResetAsync(run, admin, group).ConfigureAwait(false) ? code : ToolRunner.Failure;
            }

            if (plan.Count > 0 || flags.ShowsEmptyPlans)
            {
                plans[group] = plan;
            }
        }

        Show(plans);
        return code;
    }

    /// <summary>The state of a group. An unknown group counts as empty, because setting offsets creates it.</summary>
    private static GroupState StateOf(Outcome<ConsumerGroupDescription> outcome) =>
        outcome.Error?.Code == ErrorCode.GroupIdNotFound ? GroupState.Dead : outcome.Value.State;

    private void Show(SortedDictionary<string, IReadOnlyDictionary<TopicPartition, long>> plans)
    {
        var listing = new Listing("New offsets", "Group", "Topic", "Partition", "New Offset");
        var rows = plans.SelectMany(static plan => plan.Value.OrderBy(static pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(static pair => pair.Key.Partition)
            .Select(pair => (Group: plan.Key, Partition: pair.Key, Offset: pair.Value))).ToArray();
        foreach (var (group, partition, offset) in rows)
        {
            listing.Add(group, partition.Topic, partition.Partition, offset);
        }

        if (run.Has(flags.Export) && run.Results.Form != OutputForm.Json)
        {
            run.Out.WriteDocument(ResetPlanCsv.Text(rows, withGroup: run.All(flags.Group).Length != 1));
            return;
        }

        run.Results.Show(listing, writer =>
        {
            int groupWidth = plans.Keys.Select(static group => group.Length).Append(flags.NarrowestPlanColumn).Max();
            int topicWidth = rows.Select(static row => row.Partition.Topic.Length).Append(flags.NarrowestPlanColumn).Max();
            if (plans.Count > 0)
            {
                writer.WriteOnNewLine($"{"GROUP".PadRight(groupWidth)} {"TOPIC".PadRight(topicWidth)} {"PARTITION",-10} NEW-OFFSET");
            }

            foreach (var (group, partition, offset) in rows)
            {
                writer.WriteOnNewLine(string.Create(
                    CultureInfo.InvariantCulture, $"{group.PadRight(groupWidth)} {partition.Topic.PadRight(topicWidth)} {partition.Partition,-10} {offset}"));
            }

            writer.WriteLine();
        });
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> PlanAsync(string group, IReadOnlyDictionary<string, Dictionary<TopicPartition, long>>? file)
    {
        if (file is not null)
        {
            if (!file.TryGetValue(group, out var planned))
            {
                GroupAdminTool.Fail(run, $"No reset plan for group {group} found");
                return new Dictionary<TopicPartition, long>();
            }

            await PartitionArguments.RequireAsync(admin, planned.Keys, _call, run.Cancellation).ConfigureAwait(false);
            return await OffsetsAsync([.. planned.Keys], id => new SeekTarget(SeekTarget.Kind.Offset, planned[id]), []).ConfigureAwait(false);
        }

        var known = await flags.OffsetsAsync(run, admin, group).ConfigureAwait(false);
        TopicPartition[] partitions = run.Has(flags.AllTopics)
            ? [.. known.Keys]
            : await PartitionArguments.FindAsync(admin, run.All(flags.Topic), _call, run.Cancellation).ConfigureAwait(false);
        await PartitionArguments.RequireAsync(admin, partitions, _call, run.Cancellation).ConfigureAwait(false);
        SeekTarget target = Target();
        var kept = partitions.ToLookup(id => run.Has(flags.ToCurrent) && known.GetValueOrDefault(id) is not null);
        var offsets = await OffsetsAsync([.. kept[false]], _ => target, known.ToDictionary()).ConfigureAwait(false);
        foreach (TopicPartition partition in kept[true])
        {
            offsets[partition] = known[partition]!.Value;
        }

        return offsets;
    }

    private SeekTarget Target() => (run.Get(flags.ToOffset), run.Get(flags.ShiftBy)) switch
    {
        ({ } offset, _) => new SeekTarget(SeekTarget.Kind.Offset, offset),
        (_, { } shift) => new SeekTarget(SeekTarget.Kind.Shift, shift),
        _ when run.Has(flags.ToEarliest) => new SeekTarget(SeekTarget.Kind.Earliest),
        _ when run.Has(flags.ToLatest) || run.Has(flags.ToCurrent) => new SeekTarget(SeekTarget.Kind.Latest),
        _ => new SeekTarget(SeekTarget.Kind.Time, _timestamp),
    };

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        TopicPartition[] partitions, Func<TopicPartition, SeekTarget> targetOf, Dictionary<TopicPartition, long?> committed)
    {
        SeekStep[] steps = await _seek.PlanAsync(partitions, targetOf, committed).ConfigureAwait(false);
        foreach (SeekStep step in steps)
        {
            TopicPartition partition = step.Partition;
            if (step.Wanted is null)
            {
                run.Results.Tell("", $"Warn: Partition {partition.Partition} from topic {partition.Topic} is empty. Falling back to latest known offset.");
            }
            else if (step.Wanted != step.To)
            {
                string which = step.Wanted > step.End ? "higher than latest" : "lower than earliest";
                run.Context.Error.WriteLine(
                    $"WARN New offset ({step.Wanted}) is {which} offset for topic partition {partition}. Value will be set to {step.To}");
            }
        }

        return steps.ToDictionary(static step => step.Partition, static step => step.To);
    }
}
