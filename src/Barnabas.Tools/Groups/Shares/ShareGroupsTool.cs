using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups.Shares;

/// <summary><c>kafka-share-groups</c>: lists, describes and deletes share groups, and resets their start offsets.</summary>
internal sealed class ShareGroupsTool : GroupAdminTool
{
    internal override string Name => "share-groups";

    internal override string Summary => "Lists, describes and deletes share groups, and resets their start offsets.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --describe --group mailers",
        "--bootstrap-server localhost:9092 --reset-offsets --group mailers --topic mail --to-earliest --dry-run",
    ];

    internal override IEnumerable<Option> Options =>
    [
        List, Describe, ResetOffsets, Delete, DeleteOffsets, Group, AllGroups, Topic, AllTopics, Offsets, Members, State, Verbose,
        DryRun, Execute, Export, .. Scenarios, Timeout, .. Connection.All,
    ];

    internal override string Kind => "share";

    internal override IReadOnlyList<Option> Scenarios => [ToEarliest, ToLatest, ToCurrent, ToOffset, ToDatetime, FromFile];

    internal override bool ShowsEmptyPlans => false;

    internal override Task<int> RunAsync(Invocation run)
    {
        string action = Check(run);
        if ((run.Has(ResetOffsets) || run.Has(DeleteOffsets)) && run.All(Group).Length != 1)
        {
            throw new UsageException($"{action} needs exactly one --group.");
        }

        if (run.Has(ResetOffsets) && !run.Has(DryRun) && !run.Has(Execute))
        {
            throw new UsageException("--reset-offsets needs --dry-run or --execute.");
        }

        if (run.Has(FromFile))
        {
            // The whole file is applied, so a flag that seems to narrow it down must not be ignored.
            run.Refuse(FromFile.Name, Topic, AllTopics);
        }

        if (run.Has(DeleteOffsets) && run.All(Topic).FirstOrDefault(static topic => topic.Contains(':')) is { } partitions)
        {
            throw new UsageException($"--topic is '{partitions}', but the offsets of a share group can be deleted only for whole topics.");
        }

        return ActAsync(run);
    }

    internal override Task<ImmutableArray<GroupListing>> ListAsync(Invocation run, IAdminClient admin, ListGroupsOptions options) =>
        admin.ListGroupsAsync(options with { Types = [GroupType.Share] }, run.Cancellation);

    internal override Task<Outcomes<string, ConsumerGroupDescription>> DescribeAsync(Invocation run, IAdminClient admin, string[] groups) =>
        admin.DescribeShareGroupsAsync(groups, new DescribeGroupsOptions { Timeout = TimeoutOf(run) }, run.Cancellation);

    /// <summary>A broker deletes a group of any type, so the names are checked against the list of share groups first.</summary>
    internal override async Task<Outcomes<string, Done>> DeleteAsync(Invocation run, IAdminClient admin, string[] groups)
    {
        var listed = (await ListAsync(run, admin, new() { Timeout = TimeoutOf(run) }).ConfigureAwait(false)).ToDictionary(static group => group.GroupId);
        var deleted = await admin.DeleteShareGroupsAsync(groups.Where(group => ReasonToRefuse(group) is null), CallOf(run), run.Cancellation).ConfigureAwait(false);
        return new(groups.Select(group => KeyValuePair.Create(group, ReasonToRefuse(group) is { } reason ? new Outcome<Done>(reason) : deleted[group])));

        KafkaException? ReasonToRefuse(string group) => listed.GetValueOrDefault(group) switch
        {
            null => new(ErrorCode.GroupIdNotFound, $"Group '{group}' is not a share group."),
            { State: not GroupState.Empty } => new(ErrorCode.NonEmptyGroup, $"Share group '{group}' is not EMPTY."),
            _ => null,
        };
    }

    internal override async Task<Dictionary<TopicPartition, long?>> OffsetsAsync(Invocation run, IAdminClient admin, string group)
    {
        // Only these need the current offsets. The others also work if the state cannot be read, which a reset may be meant to repair.
        if (!run.Has(AllTopics) && !run.Has(ToCurrent))
        {
            return [];
        }

        var offsets = await admin.ListShareGroupOffsetsAsync(group, null, CallOf(run), run.Cancellation).ConfigureAwait(false);
        return offsets.EnsureSuccess().ToDictionary(static pair => pair.Key, static pair => pair.Value?.StartOffset);
    }

    internal override Task<Outcomes<TopicPartition, Done>> AlterAsync(
        Invocation run, IAdminClient admin, string group, IReadOnlyDictionary<TopicPartition, long> offsets) =>
        admin.AlterShareGroupOffsetsAsync(group, offsets, CallOf(run), run.Cancellation);

    internal override void RefuseReset(Invocation run, string group, GroupState state) => throw new ToolException($"Share group '{group}' is not empty.");

    private protected override async Task<int> ShowListAsync(Invocation run, IAdminClient admin)
    {
        var options = new ListGroupsOptions { States = [.. Names<GroupState>(run, State)], Timeout = TimeoutOf(run) };
        if (options.States.Any(static state => state is not (GroupState.Empty or GroupState.Stable or GroupState.Dead)))
        {
            throw new UsageException($"--state is '{run.Get(State)}'; a share group is Empty, Stable or Dead.");
        }

        var groups = await ListAsync(run, admin, options).ConfigureAwait(false);
        var listing = new Listing("Share groups", "Group", "State");
        foreach (var group in groups)
        {
            listing.Add(group.GroupId, group.State?.ToString());
        }

        run.Results.Show(listing, writer =>
        {
            var lines = run.Has(State)
                ? PaddedColumns.Lines(
                    [("GROUP", PaddedColumns.Names), ("STATE", 0)], groups.Select(static group => new object?[] { group.GroupId, group.State }))
                : groups.Select(static group => group.GroupId);
            foreach (string line in lines)
            {
                writer.WriteLine(line);
            }
        });
        return 0;
    }

    private protected override Task<int> ShowDescriptionsAsync(Invocation run, IAdminClient admin) => new ShareGroupReport(this, run, admin).ShowAsync();

    private protected override async Task<int> DeleteOffsetsAsync(Invocation run, IAdminClient admin)
    {
        var topics = run.All(Topic).Order(StringComparer.Ordinal);
        var outcomes = await admin.DeleteShareGroupOffsetsAsync(run.All(Group)[0], topics, CallOf(run), run.Cancellation).ConfigureAwait(false);
        var listing = new Listing("Deletion of offsets", "Topic", "Error");
        foreach (var (topic, outcome) in outcomes)
        {
            listing.Add(topic, outcome.Error?.Message);
        }

        run.Results.Show(listing, writer =>
        {
            var failure = outcomes.Values.Select(static outcome => outcome.Error).OfType<KafkaException>().FirstOrDefault();
            if (failure is { Code: not (ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition) })
            {
                Fail(run, failure.Message);
            }

            var rows = outcomes.Select(static pair => new object?[] { pair.Key, pair.Value.Error is { } error ? $"Error: {error.Message}" : "Successful" });
            PaddedColumns.Write(writer, [("TOPIC", PaddedColumns.Names), ("STATUS", 0)], rows);
        });
        return outcomes.Failures.All(static failed => GroupDeletion.IsUnknownGroup(failed.Value)) ? 0 : ToolRunner.Failure;
    }
}
