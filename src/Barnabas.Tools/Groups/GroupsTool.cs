using System.CommandLine;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups.Verbs;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary><c>kafka-groups</c>: lists groups of every type.</summary>
internal sealed class GroupsTool : Tool
{
    private const int NarrowestColumn = 20;
    private const string ConsumerProtocol = "consumer";

    internal override string Name => "groups";

    internal override string Summary => "Lists groups of every type, shows their lag, and moves their offsets.";

    internal override string[] Examples => ["list", "describe billing", "seek billing --to start", "--bootstrap-server localhost:9092 --list --consumer"];

    internal override IEnumerable<Option> Options => [List, Consumer, Share, Streams, Type, Protocol, .. Connection.All];

    internal override IEnumerable<Tool> Verbs => [new ListGroupsVerb(), new DescribeGroupVerb(), new SeekGroupVerb(), new DeleteGroupVerb()];

    private Connection Connection { get; } = new();

    private Option<bool> List { get; } = Flags.Switch("--list", "Lists the groups.");

    private Option<bool> Consumer { get; } = Flags.Switch("--consumer", "Only consumer groups, of both protocols, and groups that only commit offsets.");

    private Option<bool> Share { get; } = Flags.Switch("--share", "Only share groups.");

    private Option<bool> Streams { get; } = Flags.Switch("--streams", "Only Kafka Streams groups.");

    private Option<string?> Type { get; } = Flags.Text("--group-type", "type", "Only groups of this type: classic, consumer, share or streams.");

    private Option<string?> Protocol { get; } = Flags.Text("--protocol", "protocol", "Only groups of this protocol.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(List);
        if (new Option[] { Consumer, Share, Streams }.Count(run.Has) > 1)
        {
            throw new UsageException("Only one of --consumer, --share and --streams can be used.");
        }

        GroupType? type = run.Get(Type) is not { } name ? null
            : Enum.TryParse(name, ignoreCase: true, out GroupType parsed) && parsed != GroupType.Unknown && !char.IsAsciiDigit(name[0]) ? parsed
            : throw new UsageException($"--group-type is '{name}'; it is classic, consumer, share or streams.");
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var all = await admin.ListGroupsAsync(cancellation: run.Cancellation).ConfigureAwait(false);
        GroupListing[] groups = [.. all.Where(group => IsWanted(run, group, type))];
        var listing = new Listing("Groups", "Group", "Type", "Protocol");
        foreach (var group in groups)
        {
            listing.Add(group.GroupId, group.Type?.ToString(), group.ProtocolType);
        }

        run.Results.Show(listing, writer =>
        {
            int width = groups.Select(static group => group.GroupId.Length).Append(NarrowestColumn).Max();
            Write("GROUP", "TYPE", "PROTOCOL");
            foreach (var group in groups)
            {
                Write(group.GroupId, $"{group.Type ?? GroupType.Unknown}", group.ProtocolType);
            }

            void Write(string id, string kind, string protocol) => writer.WriteLine($"{id.PadRight(width)} {kind.PadRight(width)} {protocol.PadRight(width)}");
        });
        return 0;
    }

    private bool IsWanted(Invocation run, GroupListing group, GroupType? type) =>
        (type is null || group.Type == type)
        && (run.Get(Protocol) is not { } protocol || group.ProtocolType == protocol)
        && (!run.Has(Consumer) || group.Type == GroupType.Consumer || (group.Type == GroupType.Classic && group.ProtocolType is "" or ConsumerProtocol))
        && (!run.Has(Share) || group.Type == GroupType.Share)
        && (!run.Has(Streams) || group.Type == GroupType.Streams);
}
