namespace Barnabas.Broker.Backups;

/// <summary>What a later round takes over from a sweep. Immutable.</summary>
/// <param name="Round">The round whose list was swept.</param>
/// <param name="Replaced">How many indexes that list had.</param>
/// <param name="Indexes">What takes their place.</param>
/// <param name="Damaged">The copies that their leaders must make again.</param>
/// <param name="Needs">Those of the swept list.</param>
internal sealed record SweepResult(
    long Round, int Replaced, IReadOnlyList<string> Indexes, IReadOnlySet<((Guid, int) Key, long Generation)> Damaged, PointNeeds Needs)
{
    /// <summary>Corrects the size that the swept list had.</summary>
    public long AddedBytes { get; init; }

    public long ErasedAtMs { get; init; }

    public PointList ApplyTo(PointList list) => list with
    {
        SweptRound = Round,
        ErasedAtMs = ErasedAtMs,
        Bytes = (list.Bytes ?? 0) + AddedBytes,
        Held = Needs.LostPoint is null ? [.. Narrow(list.Held ?? [])] : list.Held,
        Indexes = [.. Indexes, .. list.Indexes.Skip(Replaced)],
        Latest = list.Latest with { Logs = [.. list.Latest.Logs.Select(Mark)] },
    };

    private IEnumerable<HeldOffsets> Narrow(IEnumerable<HeldOffsets> all) =>
        from held in all
        let start = Needs.FirstTieredOffsetOf(held.Key)
        where start < held.End || held.Round > Round
        select held with { Start = start ?? held.Start };

    private SavedLog Mark(SavedLog log) => log with
    {
        Copy = Damaged.Contains((log.Key, log.Copy.Generation)) ? log.Copy with { IsDamaged = true } : log.Copy,
        Draft = log.Draft is { } draft && !Damaged.Contains((log.Key, draft.Generation)) ? draft : null,
    };
}
