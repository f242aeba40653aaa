using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary><c>kafka-consumer-groups</c>: lists, describes and deletes groups of consumers, and resets their offsets.</summary>
internal sealed class ConsumerGroupsTool : Tool
{
    private const long DefaultTimeoutMs = 30_000;

    internal override string Name => "consumer-groups";

    internal override string Summary => "Lists, describes and deletes consumer groups, and resets their offsets.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --describe --group readers",
        "--bootstrap-server localhost:9092 --reset-offsets --group readers --topic orders --to-earliest --dry-run",
    ];

    internal override IEnumerable<Option> Options =>
    [
        List, Describe, ResetOffsets, Delete, DeleteOffsets, ValidateRegex, Group, AllGroups, Topic, AllTopics, Offsets, Members, State, Type, Verbose,
        DryRun, Execute, Export, .. Scenarios, Timeout, .. Connection.All,
    ];

    internal Connection Connection { get; } = new();

    internal Option<bool> List { get; } = Flags.Switch("--list", "Lists the groups.");

    internal Option<bool> Describe { get; } = Flags.Switch("--describe", "Describes groups: offsets and lag, or --members, or --state.");

    internal Option<bool> ResetOffsets { get; } = Flags.Switch("--reset-offsets", "Resets the offsets of groups without members; a dry run unless --execute is given.");

    internal Option<bool> Delete { get; } = Flags.Switch("--delete", "Deletes groups without members, and their offsets.");

    internal Option<bool> DeleteOffsets { get; } = Flags.Switch("--delete-offsets", "Deletes the offsets of topics that no member of the group reads.");

    internal Option<string?> ValidateRegex { get; } = Flags.Text("--validate-regex", "regex", "Checks that a regular expression is valid in RE2, the syntax that brokers use.");

    internal Option<string[]> Group { get; } = Flags.Texts("--group", "group", "The group; may be given several times.");

    internal Option<bool> AllGroups { get; } = Flags.Switch("--all-groups", "All groups.");

    internal Option<string[]> Topic { get; } = Flags.Texts("--topic", "topic[:0,1]", "A topic, or some of its partitions; may be given several times.");

    internal Option<bool> AllTopics { get; } = Flags.Switch("--all-topics", "All topics for which the group has offsets.");

    internal Option<bool> Offsets { get; } = Flags.Switch("--offsets", "Describes offsets and lag (default).");

    internal Option<bool> Members { get; } = Flags.Switch("--members", "Describes the members.");

    internal Option<string?> State { get; } = Flags.TextOrNothing("--state", "states", "Describes the state; or lists states, or only groups in these states (with commas).");

    internal Option<string?> Type { get; } = Flags.TextOrNothing("--type", "types", "Lists types, or only groups of these types (with commas): classic, consumer.");

    internal Option<bool> Verbose { get; } = Flags.Switch("--verbose", "Describes more: assignments and epochs.");

    internal Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the new offsets without committing them (default).");

    internal Option<bool> Execute { get; } = Flags.Switch("--execute", "Moves the offsets.");

    internal Option<bool> Export { get; } = Flags.Switch("--export", "Prints the new offsets as CSV, for --from-file.");

    internal Option<bool> ToEarliest { get; } = Flags.Switch("--to-earliest", "To the earliest offset.");

    internal Option<bool> ToLatest { get; } = Flags.Switch("--to-latest", "Behind the last record.");

    internal Option<bool> ToCurrent { get; } = Flags.Switch("--to-current", "To the committed offset, or to the end if there is none.");

    internal Option<long?> ToOffset { get; } = Flags.LongNumber("--to-offset", "n", "To this offset.");

    internal Option<long?> ShiftBy { get; } = Flags.LongNumber("--shift-by", "n", "By this many records, forward or back.");

    internal Option<string?> ToDatetime { get; } = Flags.Text("--to-datetime", "time", "To the first record at or after this time: YYYY-MM-DDTHH:mm:SS.sss, with Z or +hh:mm for a time zone.");

    internal Option<string?> ByDuration { get; } = Flags.Text("--by-duration", "duration", "To the first record within this duration before now, as PnDTnHnMnS: PT1H is an hour.");

    internal Option<string?> FromFile { get; } = Flags.Text("--from-file", "file", "To the offsets in a CSV file: topic,partition,offset for one group, group,topic,partition,offset for several.");

    internal Option<long?> Timeout { get; } = Flags.LongNumber("--timeout", "ms", "How long each step may take (default: 30000).");

    internal IReadOnlyList<Option> Scenarios => [ToEarliest, ToLatest, ToCurrent, ToOffset, ShiftBy, ToDatetime, ByDuration, FromFile];

    internal override async Task<int> RunAsync(Invocation run)
    {
        Check(run);
        if (run.Get(ValidateRegex) is { } regex)
        {
            return RegexCheck.Run(run, regex);
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        try
        {
            if (run.Has(List))
            {
                await ListAsync(run, admin).ConfigureAwait(false);
                return 0;
            }

            if (run.Has(Describe))
            {
                await new GroupDescriptions(this, run, admin).ShowAsync().ConfigureAwait(false);
                return 0;
            }

            if (run.Has(ResetOffsets))
            {
                return await new OffsetReset(this, run, admin).RunAsync().ConfigureAwait(false);
            }

            var deletion = new GroupDeletion(this, run, admin);
            return await (run.Has(Delete) ? deletion.DeleteGroupsAsync() : deletion.DeleteOffsetsAsync()).ConfigureAwait(false);
        }
        catch (KafkaException e) when (run.Results.Form != OutputForm.Json)
        {
            Fail(run, $"Executing consumer group command failed due to {e.Message}");
            return ToolRunner.Failure;
        }
    }

    /// <summary>The names of the selected groups.</summary>
    internal async Task<string[]> GroupsAsync(Invocation run, IAdminClient admin) => run.Has(AllGroups)
        ? [.. (await admin.ListConsumerGroupsAsync(new ListGroupsOptions { Timeout = TimeoutOf(run) }, run.Cancellation).ConfigureAwait(false)).Select(static group => group.GroupId).Order(StringComparer.Ordinal)]
        : [.. run.All(Group).Distinct()];

    internal TimeSpan TimeoutOf(Invocation run) => TimeSpan.FromMilliseconds(run.Get(Timeout) ?? DefaultTimeoutMs);

    /// <summary>Reports an error like Kafka's tool: on standard output, after an empty line.</summary>
    internal static void Fail(Invocation run, string sentence)
    {
        if (run.Results.Form == OutputForm.Json)
        {
            run.Context.Error.WriteLine($"Error: {sentence}");
        }
        else
        {
            run.Out.WriteLine($"\nError: {sentence}");
        }
    }

    private async Task ListAsync(Invocation run, AdminClient admin)
    {
        bool withType = run.Has(Type);
        bool withState = run.Has(State);
        var options = new ListGroupsOptions
        {
            States = [.. Names<GroupState>(run, State)],
            Types = [.. Names<GroupType>(run, Type)],
            Timeout = TimeoutOf(run),
        };
        var groups = await admin.ListConsumerGroupsAsync(options, run.Cancellation).ConfigureAwait(false);
        var listing = new Listing("Consumer groups", "Group", "Type", "State");
        foreach (var group in groups)
        {
            listing.Add(group.GroupId, group.Type?.ToString(), group.State?.ToString());
        }

        run.Results.Show(listing, writer =>
        {
            if (!withType && !withState)
            {
                foreach (var group in groups)
                {
                    writer.WriteLine(group.GroupId);
                }

                return;
            }

            int width = groups.Select(static group => group.GroupId.Length).Append(15).Max() + 10;
            if (groups.IsEmpty)
            {
                width = 25;
            }

            Write("GROUP", "TYPE", "STATE");
            foreach (var group in groups)
            {
                Write(group.GroupId, $"{group.Type ?? GroupType.Unknown}", $"{group.State ?? GroupState.Unknown}");
            }

            void Write(string name, string type, string state) =>
                writer.WriteLine($"{name.PadRight(width)}{(withType ? $" {type,-20}" : "")}{(withState ? $" {state,-20}" : "")}");
        });
    }

    private static IEnumerable<T> Names<T>(Invocation run, Option<string?> option)
        where T : struct, Enum
    {
        foreach (string name in (run.Get(option) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            yield return Enum.TryParse(name, ignoreCase: true, out T value) && !name.Equals("Unknown", StringComparison.OrdinalIgnoreCase) && !char.IsAsciiDigit(name[0])
                ? value
                : throw new UsageException($"{option.Name} has '{name}'; use one of {string.Join(", ", Enum.GetNames<T>().Where(static known => known != "Unknown"))}.");
        }
    }

    private void Check(Invocation run)
    {
        run.RequireOneOf(List, Describe, Delete, ResetOffsets, DeleteOffsets, ValidateRegex);
        string action = new Option[] { List, Describe, Delete, ResetOffsets, DeleteOffsets, ValidateRegex }.First(run.Has).Name;
        if (!run.Has(Describe))
        {
            run.Refuse(action, Members, Offsets, Verbose);
            if (!run.Has(List))
            {
                run.Refuse(action, State);
            }
        }

        if (!run.Has(List))
        {
            run.Refuse(action, Type);
        }

        if (!run.Has(ResetOffsets))
        {
            run.Refuse(action, [DryRun, Execute, Export, AllTopics, .. Scenarios]);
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

        if (run.Has(DeleteOffsets) && (!run.Has(Group) || !run.Has(Topic)))
        {
            throw new UsageException("--delete-offsets needs --group and --topic.");
        }

        if (run.Has(ResetOffsets))
        {
            CheckReset(run);
        }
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
            throw new UsageException("--reset-offsets needs --topic, or --all-topics.");
        }
    }
}
