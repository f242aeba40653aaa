using Barnabas.Broker.Backups;
using Barnabas.Broker.Restoring;
using static Barnabas.Broker.Restoring.RestoreWords;

namespace Barnabas.Cli.Restoring;

internal enum UndoAction
{
    Nothing,

    /// <summary>A limit was lowered, but has deleted nothing yet.</summary>
    SetLimits,

    Restore,
}

/// <summary>Immutable.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Mark">The records to restore, or the point that has the earlier limits; null if there is nothing to do.</param>
/// <param name="Findings">A sentence for each mistake.</param>
internal sealed record UndoPlan(UndoAction Action, RestoreMark? Mark, IReadOnlyList<string> Findings);

/// <summary>
/// Decides what <c>barnabas undo</c> does: it finishes an interrupted restore, or else undoes what has happened to the present topic,
/// or else the last deletion of a topic with its name. Pure.
/// </summary>
/// <param name="name">The topic's name.</param>
/// <param name="cluster">The cluster's id.</param>
/// <param name="states">Those of all saved topics with the name, the oldest first.</param>
/// <param name="present">The cluster's topic, if it has one.</param>
internal sealed class UndoPlanner(string name, string cluster, IReadOnlyList<TopicState> states, TopicState? present)
{
    private const int MaxFindings = 5;

    /// <summary>A topic that a restore never finished has no records of its own.</summary>
    private readonly TopicState? _deleted =
        TopicHistory.LastOfEach(states).LastOrDefault(last => last.Topic.Id != present?.Topic.Id && !last.IsIncomplete);

    /// <summary>
    /// The restore that would bring back the last deleted topic, or null if there is none. The present topic may be its result, which
    /// only the records can show.
    /// </summary>
    public RestoreMark? OfDeleted => _deleted switch
    {
        null => null,
        { Mark: { } held } => held.ForFilling,
        _ when present is not null && _deleted.Copies.Values.All(static copy => copy.Start == copy.End) => null,
        _ => new RestoreMark(cluster, _deleted.Topic.Id) { Since = _deleted.Kept.Round },
    };

    /// <param name="isRestored">Whether the present topic is the result of <see cref="OfDeleted"/>.</param>
    /// <param name="deletions">The records that the present topic has lost.</param>
    public UndoPlan Plan(bool isRestored, IReadOnlyList<Deletion> deletions)
    {
        if (present?.Mark is { } mark)
        {
            string state = mark.IsHold ? "refuses producers, but has all its records" : "is incomplete, and refuses producers";
            return Finish(mark, $"{name} {state}.");
        }

        RestoreMark? ofDeleted = isRestored ? null : OfDeleted;
        if (ofDeleted is not null && _deleted!.Mark is not null)
        {
            return Finish(ofDeleted, $"It has deleted {name}, after the backup had saved all records.");
        }

        if (present is not null && OfPresent(deletions) is { } plan)
        {
            string hint = $"An earlier topic {name} was deleted. For a copy of that topic, "
                + $"run barnabas restore --topic {name} --point {_deleted?.Kept.Round} --as NAME.";
            return ofDeleted is null ? plan : plan with { Findings = [.. plan.Findings, hint] };
        }

        return ofDeleted is null
            ? new UndoPlan(UndoAction.Nothing, Mark: null, [])
            : new UndoPlan(UndoAction.Restore, ofDeleted, [$"{name} was deleted after {Time(_deleted!.Kept.TakenAtMs)}."]);
    }

    private static UndoPlan Finish(RestoreMark mark, string state)
    {
        string[] guess = mark is { Since: null, Point: null }
            ? ["An earlier release began that restore, and did not record its time. So all saved records come back."]
            : [];
        return new UndoPlan(UndoAction.Restore, mark, [$"A restore was interrupted, or is still running. {state}", .. guess]);
    }

    private static string When(TopicState before) => $"After {Time(before.Kept.TakenAtMs)}";

    private UndoPlan? OfPresent(IReadOnlyList<Deletion> deletions)
    {
        TopicState[] own = [.. states.Where(state => state.Topic.Id == present!.Topic.Id && !state.IsIncomplete), present!];
        List<(TopicState Before, TopicState After)> lowered =
            [.. own.Zip(own.Skip(1)).Where(static step => EarlierLimits.IsLowered(step.First, step.Second))];
        List<(TopicState Before, string Text)> findings =
        [
            .. from step in lowered
               select (step.Before, $"{When(step.Before)}, the retention of {name} was lowered from "
                   + $"\"{RestoredLimits.RetentionOf(step.Before.Limits)}\" to \"{RestoredLimits.RetentionOf(step.After.Limits)}\"."),
            .. from deletion in deletions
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
        long since = findings[0].Before.Kept.Round;
        bool hasLost = deletions.Any(static one => one.IsEarly)
            || lowered.Exists(step => deletions.Any(
                one => one.Before.Kept.Round >= step.Before.Kept.Round && one.IsEarlyFor(step.Before.Limits)))
            || lowered.Exists(static step => step.After.Limits.IsCompacted && !step.Before.Limits.IsCompacted);
        TopicLimits earlier = new EarlierLimits([.. own.Where(state => state.Kept.Round >= since)], defaults: null).Limits;
        if (!hasLost && earlier == present!.Limits)
        {
            return null;
        }

        List<string> lines = [.. findings.Take(MaxFindings).Select(static one => one.Text)];
        if (findings.Count > MaxFindings)
        {
            lines.Add($"The history has {Count(findings.Count - MaxFindings, "more such change")}.");
        }

        var mark = new RestoreMark(cluster, present!.Topic.Id) { Since = since };
        return new UndoPlan(hasLost ? UndoAction.Restore : UndoAction.SetLimits, mark, lines);
    }
}
