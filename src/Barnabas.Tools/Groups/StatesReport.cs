using System.Globalization;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Shows the states of groups, with one row for each. Owned by one run.</summary>
internal sealed class StatesReport(Invocation run, bool isVerbose)
{
    private const string Missing = "-";
    private const int NarrowestGroup = 15;
    private const int NarrowestCoordinator = 25;

    public void Show(IReadOnlyList<ConsumerGroupDescription> groups, Action<ConsumerGroupDescription> remark)
    {
        var listing = new Listing("Groups", "Group", "Coordinator", "Coordinator Id", "Assignment Strategy", "State", "Group Epoch", "Target Assignment Epoch", "Members");
        foreach (var group in groups)
        {
            remark(group);
            listing.Add(
                group.GroupId, $"{group.Coordinator.Host}:{group.Coordinator.Port}", group.Coordinator.Id, group.Assignor.Length == 0 ? null : group.Assignor, group.State.ToString(),
                group.GroupEpoch, group.TargetAssignmentEpoch, group.Members.Length);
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
        string coordinator = string.Create(CultureInfo.InvariantCulture, $"{group.Coordinator.Host}:{group.Coordinator.Port}  ({group.Coordinator.Id})");
        int groupWidth = Math.Max(NarrowestGroup, group.GroupId.Length);
        int coordinatorWidth = Math.Max(NarrowestCoordinator, coordinator.Length);
        Write("GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH", "#MEMBERS");
        Write(group.GroupId, coordinator, group.Assignor.Length == 0 ? Missing : group.Assignor, $"{group.State}", Text(group.GroupEpoch), Text(group.TargetAssignmentEpoch), Text(group.Members.Length));
        writer.WriteLine();

        void Write(string name, string at, string strategy, string state, string epoch, string target, string members) => writer.WriteOnNewLine(
            $"{name.PadRight(groupWidth)} {at.PadRight(coordinatorWidth)} {strategy,-20} {state,-20} {(isVerbose ? $"{epoch,-15} {target,-25} " : "")}{members}");
    }

    private static string Text(int? number) => number?.ToString(CultureInfo.InvariantCulture) ?? Missing;
}
