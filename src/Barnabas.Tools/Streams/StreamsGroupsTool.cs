using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Groups.Shares;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Streams;

/// <summary><c>kafka-streams-groups</c>: lists, describes and deletes Streams groups, and resets the offsets of their input topics.</summary>
internal sealed class StreamsGroupsTool : GroupAdminTool
{
    private readonly Option<bool> _topology = Flags.Switch("--topology", "Not supported: descriptions of topologies need a plug-in of Apache Kafka's broker.");

    private readonly Option<string[]> _internalTopic =
        Flags.Texts("--delete-internal-topic", "topic", "With --reset-offsets --execute, deletes this internal topic; may be given several times.");

    private readonly Option<bool> _allInternalTopics =
        Flags.Switch("--delete-all-internal-topics", "With --delete, or --reset-offsets --execute, deletes the repartition and changelog topics.");

    public StreamsGroupsTool()
    {
        Topic = Flags.Texts("--input-topic", "topic[:0,1]", "An input topic, or some of its partitions; may be given several times.");
        AllTopics = Flags.Switch("--all-input-topics", "All input topics of the topology for which the group has offsets.");
    }

    internal override string Name => "streams-groups";

    internal override string Summary => "Lists, describes and deletes Streams groups, and resets their offsets.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --describe --group word-count --members",
        "--bootstrap-server localhost:9092 --reset-offsets --group word-count --all-input-topics --to-earliest --dry-run",
    ];

    internal override IEnumerable<Option> Options =>
    [
        List, Describe, ResetOffsets, Delete, DeleteOffsets, Group, AllGroups, Topic, AllTopics, Offsets, Members, State, _topology, Verbose, DryRun, Execute,
        Export, .. Scenarios, _internalTopic, _allInternalTopics, Timeout, .. Connection.All,
    ];

    internal override string Kind => "streams";

    internal override IReadOnlyList<Option> Scenarios => [ToEarliest, ToLatest, ToCurrent, ToOffset, ShiftBy, ToDatetime, ByDuration, FromFile];

    internal override int NarrowestPlanColumn => 30;

    private protected override bool DeletesOffsetsOfAllTopics => true;

    internal override Task<int> RunAsync(Invocation run)
    {
        string action = Check(run);
        if (run.Has(_topology))
        {
            throw new UsageException("--topology is not supported: only a plug-in of Apache Kafka's broker stores descriptions of topologies.");
        }

        if (run.Has(ResetOffsets) && !run.Has(DryRun) && !run.Has(Execute))
        {
            throw new UsageException("--reset-offsets needs --dry-run or --execute.");
        }

        if (run.Has(DeleteOffsets) && run.All(Group).Length != 1)
        {
            throw new UsageException($"{action} needs exactly one --group.");
        }

        if (!run.Has(Execute) && (run.Has(_internalTopic) || (run.Has(_allInternalTopics) && !run.Has(Delete))))
        {
            throw new UsageException("Internal topics are deleted only by --reset-offsets --execute, or all of them by --delete.");
        }

        if (run.Has(FromFile))
        {
            // The whole file is applied, so a flag that seems to narrow it down must not be ignored.
            run.Refuse(FromFile.Name, Topic, AllTopics);
        }

        return ActAsync(run);
    }

    internal override Task<ImmutableArray<GroupListing>> ListAsync(Invocation run, IAdminClient admin, ListGroupsOptions options) =>
        admin.ListGroupsAsync(options with { Types = [GroupType.Streams] }, run.Cancellation);

    /// <summary>Describes groups for a reset, which needs only their states. It has changed nothing yet, so the topics to delete are checked here.</summary>
    internal override async Task<Outcomes<string, ConsumerGroupDescription>> DescribeAsync(Invocation run, IAdminClient admin, string[] groups)
    {
        var described = await DescribeStreamsAsync(run, admin, groups).ConfigureAwait(false);
        var known = described.Values.Where(static group => group.IsSuccess).SelectMany(static group => InternalTopics.Of(group.Value));
        if (run.All(_internalTopic).Except(known).FirstOrDefault() is { } other)
        {
            throw new ToolException($"{_internalTopic.Name} names '{other}', which is not an internal topic of the group, so nothing was changed.");
        }

        return new(described.Select(static pair => KeyValuePair.Create(
            pair.Key,
            pair.Value.Error is { } error
                ? new Outcome<ConsumerGroupDescription>(error)
                : new(new ConsumerGroupDescription(pair.Key, GroupType.Streams, pair.Value.Value.State, pair.Value.Value.Coordinator, "", [], null)))));
    }

    /// <summary>A broker deletes a group of any type, so the names are checked against the list of Streams groups first.</summary>
    internal override async Task<Outcomes<string, Done>> DeleteAsync(Invocation run, IAdminClient admin, string[] groups)
    {
        var listed = (await ListAsync(run, admin, new() { Timeout = TimeoutOf(run) }).ConfigureAwait(false)).ToDictionary(static group => group.GroupId);
        var deleted = await admin.DeleteStreamsGroupsAsync(groups.Where(group => ReasonToRefuse(group) is null), CallOf(run), run.Cancellation).ConfigureAwait(false);
        return new(groups.Select(group => KeyValuePair.Create(group, ReasonToRefuse(group) is { } reason ? new Outcome<Done>(reason) : deleted[group])));

        KafkaException? ReasonToRefuse(string group) => listed.GetValueOrDefault(group) switch
        {
            null => new(ErrorCode.GroupIdNotFound, $"Group '{group}' does not exist or is not a streams group."),
            { State: not GroupState.Empty } => new(ErrorCode.NonEmptyGroup, $"Streams group '{group}' is not EMPTY."),
            _ => null,
        };
    }

    internal override async Task<Dictionary<TopicPartition, long?>> OffsetsAsync(Invocation run, IAdminClient admin, string group)
    {
        var call = new ListGroupOffsetsOptions { Timeout = TimeoutOf(run) };
        var committed = (await admin.ListStreamsGroupOffsetsAsync(group, null, call, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        var described = (await DescribeStreamsAsync(run, admin, [group]).ConfigureAwait(false))[group];
        var sources = run.Has(AllTopics) || described.IsSuccess ? described.Value.Subtopologies.SelectMany(static part => part.SourceTopics).ToHashSet() : [];
        if (run.All(Topic).Select(static topic => topic.Split(':')[0]).Except(sources).Except(committed.Keys.Select(static key => key.Topic)).Any())
        {
            throw new ToolException($"One or more topics are not part of the group '{group}'.");
        }

        return committed.Where(pair => !run.Has(AllTopics) || sources.Contains(pair.Key.Topic))
            .ToDictionary(static pair => pair.Key, static pair => pair.Value?.Offset);
    }

    internal override Task<Outcomes<TopicPartition, Done>> AlterAsync(
        Invocation run, IAdminClient admin, string group, IReadOnlyDictionary<TopicPartition, long> offsets) => admin.AlterStreamsGroupOffsetsAsync(
        group, offsets.ToDictionary(static pair => pair.Key, static pair => new OffsetAndMetadata(pair.Value)), CallOf(run), run.Cancellation);

    internal override void RefuseReset(Invocation run, string group, GroupState state) =>
        Fail(run, $"Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}.");

    internal override async Task<bool> FinishResetAsync(Invocation run, IAdminClient admin, string group)
    {
        var described = await DescribeForDeletionAsync(run, admin, [group]).ConfigureAwait(false);
        if (described is [{ State: not (GroupState.Empty or GroupState.Dead) }])
        {
            Fail(run, $"The internal topics of group '{group}' were kept, because it has become active. Stop the application, and reset it again.");
            return false;
        }

        return await DeleteTopicsAsync(run, admin, SelectedTopics(run, described)[group]).ConfigureAwait(false);
    }

    internal Task<Outcomes<string, StreamsGroupDescription>> DescribeStreamsAsync(Invocation run, IAdminClient admin, string[] groups) =>
        admin.DescribeStreamsGroupsAsync(groups, new DescribeGroupsOptions { Timeout = TimeoutOf(run) }, run.Cancellation);

    private protected override async Task<int> DeleteGroupsAsync(Invocation run, IAdminClient admin)
    {
        // The topologies go with the groups, so they are read first.
        string[] groups = await GroupsAsync(run, admin).ConfigureAwait(false);
        var topics = SelectedTopics(run, await DescribeForDeletionAsync(run, admin, groups).ConfigureAwait(false));
        List<string> deleted = [];
        int code = await GroupDeletion.RunAsync(this, run, admin, deleted.Add).ConfigureAwait(false);
        string[] owners = [.. deleted.Where(topics.Contains)];
        if (!await DeleteTopicsAsync(run, admin, owners.SelectMany(group => topics[group])).ConfigureAwait(false))
        {
            return ToolRunner.Failure;
        }

        if (owners.Length > 0)
        {
            run.Results.Tell($"Deletion of associated internal topics of the streams groups ('{string.Join("', '", owners)}') was successful.");
        }

        return code;
    }

    private protected override async Task<int> ShowListAsync(Invocation run, IAdminClient admin)
    {
        ImmutableHashSet<GroupState> states = [.. Names<GroupState>(run, State)];
        if (states.Overlaps([GroupState.PreparingRebalance, GroupState.CompletingRebalance]))
        {
            throw new UsageException($"--state is '{run.Get(State)}'; a Streams group is Empty, NotReady, Assigning, Reconciling, Stable or Dead.");
        }

        // Filtered here, because Apache Kafka's brokers do not recognize the name NotReady in a filter.
        var all = await ListAsync(run, admin, new() { Timeout = TimeoutOf(run) }).ConfigureAwait(false);
        var listing = new Listing("Streams groups", "Group", "State");
        foreach (var group in all.Where(group => states.IsEmpty || states.Contains(group.State ?? GroupState.Unknown)))
        {
            listing.Add(group.GroupId, group.State?.ToString());
        }

        run.Results.Show(listing, writer =>
        {
            var lines = run.Has(State)
                ? PaddedColumns.Lines([("GROUP", PaddedColumns.Names), ("STATE", 0)], listing.Rows)
                : listing.Rows.Select(static row => (string)row[0]!);
            foreach (string line in lines)
            {
                writer.WriteLine(line);
            }
        });
        return 0;
    }

    private protected override Task<int> ShowDescriptionsAsync(Invocation run, IAdminClient admin) => new StreamsGroupReport(this, run, admin).ShowAsync();

    private protected override async Task<int> DeleteOffsetsAsync(Invocation run, IAdminClient admin)
    {
        var inputs = run.Has(AllTopics) ? (await OffsetsAsync(run, admin, run.All(Group)[0]).ConfigureAwait(false)).Keys : null;
        return await new OffsetDeletion(this, run, admin).RunAsync(inputs).ConfigureAwait(false);
    }

    /// <summary>Describes those of the groups that exist, if the flags ask to delete internal topics.</summary>
    private async Task<StreamsGroupDescription[]> DescribeForDeletionAsync(Invocation run, IAdminClient admin, string[] groups)
    {
        var described = await DescribeStreamsAsync(run, admin, run.Has(_allInternalTopics) || run.Has(_internalTopic) ? groups : []).ConfigureAwait(false);
        return [.. described.Values.Where(static group => group.Error?.Code != ErrorCode.GroupIdNotFound).Select(static group => group.Value)];
    }

    /// <summary>The internal topics that the flags select, by group.</summary>
    private ILookup<string, string> SelectedTopics(Invocation run, StreamsGroupDescription[] groups) => groups
        .SelectMany(static group => InternalTopics.Of(group).Select(topic => (group.GroupId, Topic: topic)))
        .Where(one => run.Has(_allInternalTopics) || run.All(_internalTopic).Contains(one.Topic))
        .ToLookup(static one => one.GroupId, static one => one.Topic);

    /// <returns>Whether all of them are gone.</returns>
    private async Task<bool> DeleteTopicsAsync(Invocation run, IAdminClient admin, IEnumerable<string> topics)
    {
        var outcomes = await admin.DeleteTopicsAsync(topics.Distinct(), CallOf(run), run.Cancellation).ConfigureAwait(false);
        var failures = outcomes.Failures.Where(static failure => failure.Value.Code != ErrorCode.UnknownTopicOrPartition).ToList();
        failures.ForEach(failure => Fail(run, $"The internal topic '{failure.Key}' could not be deleted: {failure.Value.Message}"));
        return failures.Count == 0;
    }
}
