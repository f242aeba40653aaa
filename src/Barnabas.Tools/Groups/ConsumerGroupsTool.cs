using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Offsets;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary><c>kafka-consumer-groups</c>: lists, describes and deletes groups of consumers, and resets their offsets.</summary>
internal sealed class ConsumerGroupsTool : GroupAdminTool
{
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

    private Option<string?> ValidateRegex { get; } =
        Flags.Text("--validate-regex", "regex", "Checks that a regular expression is valid in RE2, the syntax that brokers use.");

    private Option<string?> Type { get; } =
        Flags.TextOrNothing("--type", "types", "Lists types, or only groups of these types (with commas): classic, consumer.");

    internal override string Kind => "consumer";

    internal override IReadOnlyList<Option> Scenarios => [ToEarliest, ToLatest, ToCurrent, ToOffset, ShiftBy, ToDatetime, ByDuration, FromFile];

    internal override Task<int> RunAsync(Invocation run)
    {
        string action = Check(run, ValidateRegex);
        if (!run.Has(List))
        {
            run.Refuse(action, Type);
        }

        return run.Get(ValidateRegex) is { } regex ? Task.FromResult(RegexCheck.Run(run, regex)) : ActAsync(run);
    }

    internal override Task<ImmutableArray<GroupListing>> ListAsync(Invocation run, IAdminClient admin, ListGroupsOptions options) =>
        admin.ListConsumerGroupsAsync(options, run.Cancellation);

    internal override Task<Outcomes<string, ConsumerGroupDescription>> DescribeAsync(Invocation run, IAdminClient admin, string[] groups) =>
        admin.DescribeConsumerGroupsAsync(groups, new DescribeGroupsOptions { Timeout = TimeoutOf(run) }, run.Cancellation);

    internal override Task<Outcomes<string, Done>> DeleteAsync(Invocation run, IAdminClient admin, string[] groups) =>
        admin.DeleteConsumerGroupsAsync(groups, CallOf(run), run.Cancellation);

    internal override async Task<Dictionary<TopicPartition, long?>> OffsetsAsync(Invocation run, IAdminClient admin, string group)
    {
        var lookup = new OffsetLookup(admin, new ListOffsetsOptions { Timeout = TimeoutOf(run) }, run.Cancellation);
        return (await lookup.CommittedAsync(group).ConfigureAwait(false)).ToDictionary(static pair => pair.Key, static pair => (long?)pair.Value);
    }

    internal override Task<Outcomes<TopicPartition, Done>> AlterAsync(
        Invocation run, IAdminClient admin, string group, IReadOnlyDictionary<TopicPartition, long> offsets) => admin.AlterConsumerGroupOffsetsAsync(
        group, offsets.ToDictionary(static pair => pair.Key, static pair => new OffsetAndMetadata(pair.Value)), CallOf(run), run.Cancellation);

    internal override void RefuseReset(Invocation run, string group, GroupState state) =>
        Fail(run, $"Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}.");

    private protected override async Task<int> ShowDescriptionsAsync(Invocation run, IAdminClient admin)
    {
        await new GroupDescriptions(this, run, admin).ShowAsync().ConfigureAwait(false);
        return 0;
    }

    private protected override Task<int> DeleteOffsetsAsync(Invocation run, IAdminClient admin) => new OffsetDeletion(this, run, admin).RunAsync();

    private protected override async Task<int> ShowListAsync(Invocation run, IAdminClient admin)
    {
        bool withType = run.Has(Type);
        bool withState = run.Has(State);
        var options = new ListGroupsOptions
        {
            States = [.. Names<GroupState>(run, State)],
            Types = [.. Names<GroupType>(run, Type)],
            Timeout = TimeoutOf(run),
        };
        var groups = await ListAsync(run, admin, options).ConfigureAwait(false);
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
        return 0;
    }
}
