using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>The part of <see cref="MirrorComparison"/> that follows from the topics' descriptions. Pure.</summary>
internal static class TopicDifferences
{
    public static IEnumerable<MirrorDifference> Of(TopicPlan plan, MirrorProgress? progress) => plan.Action switch
    {
        TopicAction.Hold => [MirrorDifference.Held(plan.Name, partition: null, plan.Reason!)],
        TopicAction.Refuse => [Missing(plan, plan.Reason!)],
        TopicAction.Create or TopicAction.Adopt =>
            [Missing(plan, $"The topic {plan.Name} is not mirrored: copy it with 'barnabas mirror run', or leave it out with --exclude.")],
        _ when plan.Copy!.Leaders.Count < plan.Source?.Leaders.Count =>
            [Missing(plan, $"{plan.Name} has fewer partitions here than in the source. 'barnabas mirror run' adds them to a mirror topic.")],
        TopicAction.Copy => OfReplication(plan, progress),
        _ => [],
    };

    private static MirrorDifference Missing(TopicPlan plan, string message) => new(DifferenceKind.Missing, plan.Name, message);

    private static MirrorDifference[] OfReplication(TopicPlan plan, MirrorProgress? progress)
    {
        int wanted = plan.Source!.ReplicationFactor;
        if (plan.Copy!.ReplicationFactor < wanted)
        {
            string fewer = $"{plan.Name} has {Wording.Count(plan.Copy.ReplicationFactor, "replica")} here, but {wanted} in the source.";
            return Weaker(fewer, "Add replicas with 'barnabas reassign-partitions'", isChosen: plan.Copy.ReplicationFactor >= plan.Brokers);
        }

        return plan.HigherMinInSync(plan.Copy.ReplicationFactor, plan.Copy) is { } minimum
            ? Weaker($"{plan.Name} has a lower min.insync.replicas here than in the source.", $"Set it to {minimum}", progress.Overrides(CopiedSettings.MinInSync))
            : [];

        MirrorDifference[] Weaker(string fact, string remedy, bool isChosen) => isChosen || plan.IsOriginal
            ? [new MirrorDifference(DifferenceKind.Replicas, plan.Name, fact) { IsAccepted = true }]
            : [new MirrorDifference(DifferenceKind.Replicas, plan.Name, $"{fact} {remedy}, or add --accept replicas:{plan.Name}.")];
    }
}
