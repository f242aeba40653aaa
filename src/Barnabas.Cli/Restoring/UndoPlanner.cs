using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using static Barnabas.Cli.Restoring.Backups.RestoreWords;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Lists the losses that the backup has for a name. Each topic of that name can have two: the records that it lost while it existed,
/// and its deletion. Pure.
/// </summary>
/// <param name="name">The topic's name.</param>
/// <param name="cluster">The cluster's id.</param>
/// <param name="lineage">The topics that have had the name.</param>
/// <param name="deletions">The records that these topics lost while they existed.</param>
internal sealed class UndoPlanner(string name, string cluster, TopicLineage lineage, IReadOnlyList<Deletion> deletions)
{
    private const int MaxFindings = 5;

    /// <summary>The oldest first.</summary>
    public List<Loss> List() =>
    [
        .. from last in lineage.Topics
           from loss in new[] { ChangesOf(last), DeletionOf(last) }.OfType<Loss>()
           select Placed(loss),
    ];

    private static string When(TopicState before) => $"After {Time(before.Kept.TakenAtMs)}";

    /// <summary>A restore puts the lost records before those of the present topic, which is right only if they are older.</summary>
    private Loss Placed(Loss loss)
    {
        if (lineage.MayBeRestored(loss.Mark.Source))
        {
            string doubt = $"A later topic {name} may already have these records. Check that first, or they will be there twice.";
            loss = loss with { IsPassedOver = true, Findings = [.. loss.Findings, doubt] };
        }

        if (lineage.Present is not { Topic.Id: var present } || loss.Mark.Source == present)
        {
            return loss;
        }

        bool isOlder = lineage.PositionOf(loss.Mark.Source) < lineage.PositionOf(present);
        return loss with
        {
            Action = isOlder ? loss.Action : UndoAction.Copy,
            IsPassedOver = loss.IsPassedOver || lineage.IsResultOfRestore(present),
        };
    }

    private Loss? DeletionOf(TopicState last)
    {
        if (last == lineage.Present || !lineage.Restores.Contains(last))
        {
            return null;
        }

        RestoreMark mark = TopicLineage.MarkOf(last, cluster);
        long offsets = lineage.PartsOf(mark.Source).Sum(static part => part.Copies.Values.Sum(static copy => copy.End - copy.Start));
        bool isLost = lineage.SuccessorOf(last.Topic.Id) is var (successor, origin)
            ? !Reaches(successor) || (origin.Point is not null && !Reaches(lineage.RestoredStateOf(origin)))
            : offsets > 0 || last == lineage.Topics[^1];
        string finding = $"{When(last)}, {name} was deleted with {Count(last.Topic.Partitions.Count, "partition")} "
            + $"and {(offsets == 0 ? "no records" : $"up to {Count(offsets, "record")}")}.";
        return isLost ? new Loss(UndoAction.Restore, mark, last.Kept, [finding]) { IsOfOnePoint = true } : null;

        // The backup may take several rounds to save the restored records.
        bool Reaches(TopicState? state) =>
            state is not null && (!state.Kept.IsUsable || RestoredRanges.Of(state).Reaches(RestoredRanges.Of(last)));
    }

    private Loss? ChangesOf(TopicState last)
    {
        TopicState[] own = lineage.StatesOf(last.Topic.Id);
        RestoreMark? restore = lineage.SuccessorOf(last.Topic.Id)?.Origin;
        Deletion[] lost = [.. deletions.Where(one => one.Before.Topic.Id == last.Topic.Id && !IsBack(restore, one))];
        List<(TopicState Before, TopicState After)> lowered =
            [.. own.Zip(own.Skip(1)).Where(static step => EarlierLimits.IsLowered(step.First, step.Second))];
        List<(TopicState Before, string Text)> findings =
        [
            .. from step in lowered
               let count = LostTo(step).Sum(static one => one.SavedOffsets)
               select (step.Before, $"{When(step.Before)}, the retention of {name} was lowered from "
                   + $"\"{RestoredLimits.RetentionOf(step.Before.Limits)}\" to \"{RestoredLimits.RetentionOf(step.After.Limits)}\"."
                   + (count > 0 ? $" That has deleted up to {Count(count, "saved record")}." : "")),
            .. from deletion in lost
               where deletion.IsEarly
               group deletion by deletion.Before.Kept.Round into same
               let count = same.Sum(static one => one.Offsets.End - one.Offsets.Start)
               let before = same.First().Before
               select (before, $"{When(before)}, {name} lost {Count(count, "offset")} that its retention would have kept."),
        ];
        if (findings is [])
        {
            return null;
        }

        findings = [.. findings.OrderBy(static one => one.Before.Kept.Round)];
        KeptPoint since = findings[0].Before.Kept;
        bool hasLost = lost.Any(static one => one.IsEarly)
            || lowered.Exists(step => LostTo(step).Any())
            || (restore is null && lowered.Exists(static step => step.After.Limits.IsCompacted && !step.Before.Limits.IsCompacted));
        TopicLimits earlier = new EarlierLimits([.. own.Where(state => state.Kept.Round >= since.Round)], defaults: null).Limits;
        if (!hasLost && (last != lineage.Present || earlier == last.Limits))
        {
            return null;
        }

        List<string> lines = [.. findings.Take(MaxFindings).Select(static one => one.Text)];
        if (findings.Count > MaxFindings)
        {
            lines.Add($"The history has {Count(findings.Count - MaxFindings, "more such change")}.");
        }

        var mark = new RestoreMark(cluster, last.Topic.Id) { Since = since.Round };
        return new Loss(hasLost ? UndoAction.Restore : UndoAction.SetLimits, mark, since, lines);

        IEnumerable<Deletion> LostTo((TopicState Before, TopicState After) step) =>
            lost.Where(one => one.Before.Kept.Round >= step.Before.Kept.Round && !one.IsEarly && one.IsEarlyFor(step.Before.Limits));
    }

    /// <summary>A restore copies all saved records of the topics that follow its source, and those of the source from some point on.</summary>
    private bool IsBack(RestoreMark? restore, Deletion deletion) =>
        lineage.IsFollower(deletion.Before.Topic.Id)
        || (restore is not null && deletion.After.Kept.Round > (restore.Point ?? restore.Since ?? 0));
}
