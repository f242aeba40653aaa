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

namespace Barnabas.Tools.Groups;

/// <summary>What the tools for one type of group have in common: their flags, the checks of these, and the choice of the action.</summary>
internal abstract class GroupAdminTool : Tool
{
    private const long DefaultTimeoutMs = 30_000;

    /// <summary>The type of group as messages name it, such as "consumer".</summary>
    internal abstract string Kind { get; }

    /// <summary>The flags that say where --reset-offsets moves to.</summary>
    internal abstract IReadOnlyList<Option> Scenarios { get; }

    /// <summary>Whether a reset without partitions still prints the heading of its table.</summary>
    internal virtual bool ShowsEmptyPlans => true;

    /// <summary>The least width of the columns for groups and topics in the table of a reset.</summary>
    internal virtual int NarrowestPlanColumn => 15;

    /// <summary>Whether --delete-offsets takes <see cref="AllTopics"/> in place of <see cref="Topic"/>.</summary>
    private protected virtual bool DeletesOffsetsOfAllTopics => false;

    internal Connection Connection { get; } = new();

    internal Option<bool> List { get; } = Flags.Switch("--list", "Lists the groups.");

    internal Option<bool> Describe { get; } = Flags.Switch("--describe", "Describes groups: offsets and lag, or --members, or --state.");

    internal Option<bool> ResetOffsets { get; } = Flags.Switch("--reset-offsets", "Resets the offsets of groups without members; only --execute changes them.");

    internal Option<bool> Delete { get; } = Flags.Switch("--delete", "Deletes groups without members, and their offsets.");

    internal Option<bool> DeleteOffsets { get; } = Flags.Switch("--delete-offsets", "Deletes the offsets of topics that no member of the group reads.");

    internal Option<string[]> Group { get; } = Flags.Texts("--group", "group", "The group; may be given several times.");

    internal Option<bool> AllGroups { get; } = Flags.Switch("--all-groups", "All groups.");

    internal Option<string[]> Topic { get; private protected init; } = Flags.Texts("--topic", "topic[:0,1]", "A topic, or some of its partitions; may be given several times.");

    internal Option<bool> AllTopics { get; private protected init; } = Flags.Switch("--all-topics", "All topics for which the group has offsets.");

    internal Option<bool> Offsets { get; } = Flags.Switch("--offsets", "Describes offsets and lag (default).");

    internal Option<bool> Members { get; } = Flags.Switch("--members", "Describes the members.");

    internal Option<string?> State { get; } =
        Flags.TextOrNothing("--state", "states", "Describes the state; or lists states, or only groups in these states (with commas).");

    internal Option<bool> Verbose { get; } = Flags.Switch("--verbose", "Describes more: assignments and epochs.");

    internal Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the new offsets without changing them.");

    internal Option<bool> Execute { get; } = Flags.Switch("--execute", "Moves the offsets.");

    internal Option<bool> Export { get; } = Flags.Switch("--export", "Prints the new offsets as CSV, for --from-file.");

    internal Option<bool> ToEarliest { get; } = Flags.Switch("--to-earliest", "To the earliest offset.");

    internal Option<bool> ToLatest { get; } = Flags.Switch("--to-latest", "To the end of the partition.");

    internal Option<bool> ToCurrent { get; } = Flags.Switch("--to-current", "To the group's current offset, or to the end if there is none.");

    internal Option<long?> ToOffset { get; } = Flags.LongNumber("--to-offset", "n", "To this offset.");

    internal Option<long?> ShiftBy { get; } = Flags.LongNumber("--shift-by", "n", "By this many records, forward or back.");

    internal Option<string?> ToDatetime { get; } =
        Flags.Text("--to-datetime", "time", "To the first record at or after this time: YYYY-MM-DDTHH:mm:SS.sss, with Z or +hh:mm for a time zone.");

    internal Option<string?> ByDuration { get; } =
        Flags.Text("--by-duration", "duration", "To the first record within this duration before now, as PnDTnHnMnS: PT1H is an hour.");

    internal Option<string?> FromFile { get; } =
        Flags.Text("--from-file", "file", "To the offsets in a CSV file: topic,partition,offset for one group, group,topic,partition,offset for several.");

    internal Option<long?> Timeout { get; } = Flags.LongNumber("--timeout", "ms", "How long each step may take (default: 30000).");

    /// <summary>The names of the selected groups.</summary>
    internal async Task<string[]> GroupsAsync(Invocation run, IAdminClient admin) => run.Has(AllGroups)
        ? [.. (await ListAsync(run, admin, new() { Timeout = TimeoutOf(run) }).ConfigureAwait(false)).Select(static group => group.GroupId)]
        : [.. run.All(Group).Distinct()];

    internal TimeSpan TimeoutOf(Invocation run) => TimeSpan.FromMilliseconds(run.Get(Timeout) ?? DefaultTimeoutMs);

    internal CallOptions CallOf(Invocation run) => new() { Timeout = TimeoutOf(run) };

    /// <summary>Describes the selected groups in the order of their names, and reports those that do not exist.</summary>
    internal async Task<List<ConsumerGroupDescription>> DescribeSelectedAsync(Invocation run, IAdminClient admin)
    {
        var outcomes = await DescribeAsync(run, admin, await GroupsAsync(run, admin).ConfigureAwait(false)).ConfigureAwait(false);
        List<ConsumerGroupDescription> groups = [];
        foreach (var (name, outcome) in outcomes.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            if (outcome.Error is { Code: ErrorCode.GroupIdNotFound } || outcome is { IsSuccess: true, Value.State: GroupState.Dead })
            {
                Fail(run, $"{char.ToUpperInvariant(Kind[0])}{Kind[1..]} group '{name}' does not exist.");
                continue;
            }

            groups.Add(outcome.Value);
        }

        return groups;
    }

    /// <summary>Lists the groups of the tool's type, sorted by name.</summary>
    internal abstract Task<ImmutableArray<GroupListing>> ListAsync(Invocation run, IAdminClient admin, ListGroupsOptions options);

    internal abstract Task<Outcomes<string, ConsumerGroupDescription>> DescribeAsync(Invocation run, IAdminClient admin, string[] groups);

    internal abstract Task<Outcomes<string, Done>> DeleteAsync(Invocation run, IAdminClient admin, string[] groups);

    /// <summary>The group's partitions with its current offsets. An offset is null if the group has the partition but has not started to read it.</summary>
    internal abstract Task<Dictionary<TopicPartition, long?>> OffsetsAsync(Invocation run, IAdminClient admin, string group);

    internal abstract Task<Outcomes<TopicPartition, Done>> AlterAsync(
        Invocation run, IAdminClient admin, string group, IReadOnlyDictionary<TopicPartition, long> offsets);

    /// <summary>Reports that a group's offsets cannot be reset because it has members.</summary>
    internal abstract void RefuseReset(Invocation run, string group, GroupState state);

    /// <summary>Runs after --execute has reset a group, and returns whether it succeeded.</summary>
    internal virtual Task<bool> FinishResetAsync(Invocation run, IAdminClient admin, string group) => Task.FromResult(true);

    /// <summary>Reports an error like Kafka's tool: on standard output, after an empty line.</summary>
    internal static void Fail(Invocation run, string sentence)
    {
        if (run.Results.Form == OutputForm.Json)
        {
            run.Context.Error.WriteLine($"Error: {sentence}");
        }
        else
        {
            run.Out.WriteLines("", $"Error: {sentence}");
        }
    }

    /// <summary>Carries out the action that the flags name.</summary>
    private protected async Task<int> ActAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        try
        {
            return await (run.Has(List) ? ShowListAsync(run, admin)
                : run.Has(Describe) ? ShowDescriptionsAsync(run, admin)
                : run.Has(ResetOffsets) ? new OffsetReset(this, run, admin).RunAsync()
                : run.Has(Delete) ? DeleteGroupsAsync(run, admin)
                : DeleteOffsetsAsync(run, admin)).ConfigureAwait(false);
        }
        catch (KafkaException e) when (run.Results.Form != OutputForm.Json)
        {
            Fail(run, $"Executing {Kind} group command failed due to {e.Message}");
            return ToolRunner.Failure;
        }
    }

    private protected virtual Task<int> DeleteGroupsAsync(Invocation run, IAdminClient admin) => GroupDeletion.RunAsync(this, run, admin);

    private protected abstract Task<int> ShowListAsync(Invocation run, IAdminClient admin);

    private protected abstract Task<int> ShowDescriptionsAsync(Invocation run, IAdminClient admin);

    private protected abstract Task<int> DeleteOffsetsAsync(Invocation run, IAdminClient admin);

    private protected static IEnumerable<T> Names<T>(Invocation run, Option<string?> option)
        where T : struct, Enum
    {
        foreach (string name in (run.Get(option) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            yield return Enum.TryParse(name, ignoreCase: true, out T value)
                && !name.Equals("Unknown", StringComparison.OrdinalIgnoreCase) && !char.IsAsciiDigit(name[0])
                ? value
                : throw new UsageException(
                    $"{option.Name} has '{name}'; use one of {string.Join(", ", Enum.GetNames<T>().Where(static known => known != "Unknown"))}.");
        }
    }

    /// <summary>Refuses flags that do not go together.</summary>
    /// <param name="run">The run.</param>
    /// <param name="ownActions">The tool's actions besides those that all group tools have.</param>
    /// <returns>The name of the action's flag.</returns>
    private protected string Check(Invocation run, params Option[] ownActions)
    {
        Option[] actions = [List, Describe, Delete, ResetOffsets, DeleteOffsets, .. ownActions];
        run.RequireOneOf(actions);
        string action = actions.First(run.Has).Name;
        if (!run.Has(Describe))
        {
            run.Refuse(action, Members, Offsets, Verbose);
            if (!run.Has(List))
            {
                run.Refuse(action, State);
            }
        }

        if (!run.Has(ResetOffsets))
        {
            run.Refuse(action, [DryRun, Execute, Export, .. Scenarios]);
            if (!run.Has(DeleteOffsets) || !DeletesOffsetsOfAllTopics)
            {
                run.Refuse(action, AllTopics);
            }

            if (!run.Has(DeleteOffsets))
            {
                run.Refuse(action, Topic);
            }
        }

        if (run.Has(Group) && run.Has(AllGroups))
        {
            throw new UsageException("--group and --all-groups cannot be used together.");
        }

        if ((run.Has(Describe) || run.Has(Delete) || run.Has(ResetOffsets)) && !run.Has(Group) && !run.Has(AllGroups))
        {
            throw new UsageException($"--group is missing: {action} needs it, or --all-groups.");
        }

        if (run.Has(Describe) && new Option[] { Members, Offsets, State }.Count(run.Has) > 1)
        {
            throw new UsageException("Only one of --members, --offsets and --state can be used.");
        }

        if (run.Has(DeleteOffsets) && (!run.Has(Group) || run.Has(Topic) == run.Has(AllTopics)))
        {
            throw new UsageException($"--delete-offsets needs --group and {Topic.Name}{(DeletesOffsetsOfAllTopics ? $", or {AllTopics.Name}" : "")}.");
        }

        if (run.Has(ResetOffsets))
        {
            CheckReset(run);
        }

        return action;
    }

    private void CheckReset(Invocation run)
    {
        if (run.Has(DryRun) && run.Has(Execute))
        {
            throw new UsageException("--dry-run and --execute cannot be used together.");
        }

        Option[] given = [.. Scenarios.Where(run.Has)];
        if (given.Length != 1)
        {
            throw new UsageException($"--reset-offsets needs exactly one of {string.Join(", ", Scenarios.Select(static scenario => scenario.Name))}.");
        }

        if (!run.Has(FromFile) && run.Has(Topic) == run.Has(AllTopics))
        {
            throw new UsageException($"--reset-offsets needs {Topic.Name}, or {AllTopics.Name}.");
        }
    }
}
