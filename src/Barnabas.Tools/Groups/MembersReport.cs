using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Shows the members of groups, with assignments and epochs if requested. Owned by one run.</summary>
internal sealed class MembersReport(Invocation run, bool isVerbose)
{
    private const string Missing = "-";
    private const int NarrowestColumn = 15;
    private const int NarrowestInstance = 17;

    public void Show(IReadOnlyList<ConsumerGroupDescription> groups, Action<ConsumerGroupDescription> remark)
    {
        var listing = new Listing("Members", "Group", "Consumer Id", "Group Instance Id", "Host", "Client Id", "Partitions", "Current Epoch", "Current Assignment", "Target Epoch", "Target Assignment");
        foreach (var group in groups)
        {
            remark(group);
            foreach (var member in group.Members)
            {
                listing.Add(
                    group.GroupId, member.MemberId, member.InstanceId, member.Host, member.ClientId, member.Assignment.Length, member.MemberEpoch,
                    member.Assignment.Select(static partition => partition.ToString()), group.TargetAssignmentEpoch, member.TargetAssignment?.Select(static partition => partition.ToString()));
            }
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var group in groups)
            {
                WritePlain(writer, group);
            }
        });
    }

    private void WritePlain(TextWriter writer, ConsumerGroupDescription group)
    {
        int groupWidth = Math.Max(NarrowestColumn, group.GroupId.Length);
        int memberWidth = Width(group, NarrowestColumn, static member => member.MemberId);
        int instanceWidth = Width(group, NarrowestInstance, static member => member.InstanceId ?? "");
        int hostWidth = Width(group, NarrowestColumn, static member => member.Host);
        int clientWidth = Width(group, NarrowestColumn, static member => member.ClientId);
        bool hasInstances = group.Members.Any(static member => member.InstanceId is { Length: > 0 });
        writer.WriteLine();
        Write("GROUP", "CONSUMER-ID", "GROUP-INSTANCE-ID", "HOST", "CLIENT-ID", "#PARTITIONS", "CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT");
        foreach (var member in group.Members)
        {
            Write(
                group.GroupId, member.MemberId, member.InstanceId ?? "", member.Host, member.ClientId, Text(member.Assignment.Length),
                Text(member.MemberEpoch), Assignment(member.Assignment), Text(group.TargetAssignmentEpoch), Assignment(member.TargetAssignment));
        }

        void Write(string name, string id, string instance, string host, string client, string partitions, string epoch, string assignment, string targetEpoch, string target)
        {
            string instanceColumn = hasInstances ? instance.PadRight(instanceWidth) + " " : "";
            string more = isVerbose ? $"{epoch,-15} {assignment,-20} {targetEpoch,-15} {target,-20}" : "";
            writer.WriteLine($"{name.PadRight(groupWidth)} {id.PadRight(memberWidth)} {instanceColumn}{host.PadRight(hostWidth)} {client.PadRight(clientWidth)} {partitions,-15} {more}");
        }
    }

    private static int Width(ConsumerGroupDescription group, int narrowest, Func<ConsumerGroupMember, string> text) => Math.Max(narrowest, group.Members.Select(text).Select(static value => value.Length).DefaultIfEmpty().Max());

    private static string Text(int? number) => number?.ToString(CultureInfo.InvariantCulture) ?? Missing;

    /// <summary><c>orders:0,1;payments:2</c></summary>
    public static string Assignment(IReadOnlyList<TopicPartition>? partitions) => partitions is not { Count: > 0 }
        ? Missing
        : string.Join(';', partitions.GroupBy(static partition => partition.Topic)
            .OrderBy(static topic => topic.Key, StringComparer.Ordinal)
            .Select(static topic => $"{topic.Key}:{string.Join(',', topic.Select(static partition => partition.Partition).Order())}"));
}
