using System.Collections.Immutable;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>
/// What a crash may leave: a beginning of what the log was at some moment since its last finished flush, cut or reset. Immutable.
/// </summary>
/// <param name="Generation">The current topic. A log of an earlier one counts as absent, because the broker deletes it.</param>
/// <param name="Current">What the log is now.</param>
/// <param name="Earlier">What it was, or might have become, since then.</param>
internal sealed record Ledger(int Generation, History Current, ImmutableArray<History> Earlier)
{
    /// <summary>The batches that have to be in the log or in a stray.</summary>
    public ImmutableArray<StoredBatch> SetAside { get; init; } = [];

    public static Ledger Of(int generation) => new(generation, new History(), []);

    /// <summary>The log has become another one, but a crash may undo that.</summary>
    public Ledger Becoming(History next) => this with { Current = next, Earlier = Earlier.Add(Current) };

    public Ledger Settled() => this with { Earlier = [] };

    public Ledger WithEach(Func<History, History> change) => this with { Current = change(Current), Earlier = [.. Earlier.Select(change)] };

    /// <summary>Returns null if a crash may leave this log. Otherwise compares it with the history that it resembles most.</summary>
    public Violation? Judge(Observation seen)
    {
        if (seen.Violation is null && SetAside.Except(seen.Batches).Except(seen.SetAside).Any())
        {
            return new Violation("records are neither in the log nor in a stray", $"{string.Join(' ', SetAside)} in {seen}");
        }

        if (seen.Violation is not null || Match(seen) is not null)
        {
            return seen.Violation;
        }

        History nearest = Earlier.Prepend(Current).MaxBy(history => history.Entries.Count(entry => seen.Batches.Contains(entry.Batch)))!;
        return nearest.Judge(Relevant(seen));
    }

    /// <summary>Goes on from what a restart or a failed operation has left, which <see cref="Judge"/> has accepted.</summary>
    public Ledger Adopting(Observation seen)
    {
        History match = Match(seen)!;
        History next = match.CutAt(seen.End);
        return ReferenceEquals(match, Current) && seen.End == Current.End ? this : Becoming(next with { DurableStart = Math.Min(next.DurableStart, seen.Start) });
    }

    public override string ToString() => $"topic {Generation}: {string.Join(" or ", Earlier.Prepend(Current))}";

    private History? Match(Observation seen) =>
        Current.Allows(Relevant(seen)) ? Current : Earlier.LastOrDefault(history => history.Allows(Relevant(seen)));

    private Observation Relevant(Observation seen) => seen.Generation == Generation ? seen : Observation.Absent;
}
