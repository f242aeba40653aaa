using Barnabas.Client.Redriving;
using Barnabas.Operations.Plans;

namespace Barnabas.Operations.Offsets;

/// <summary>Says what it costs to delete a group or its offsets, for the command line and the console. Stateless.</summary>
internal static class GroupRemoval
{
    /// <summary>Only a redrive's group has stakes, because it is the only record of which dead letters were put back.</summary>
    public static Plan PlanOf(string group)
    {
        string clause = $"deletes the group {group} and its offsets";
        if (DeadLetterNames.TopicOfGroup(group) is not { } topic)
        {
            return Plan.Of(clause, []);
        }

        string warning = $"Without this group, every dead letter of {topic} waits again, "
            + "and the next redrive sends those a second time that were already put back.";
        return Plan.Of(clause, new Stakes { ["redrives"] = 1 }) with { Warnings = [warning], Word = topic };
    }
}
