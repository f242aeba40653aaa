using Barnabas.Storage.Context;

namespace Barnabas.Storage.Logs;

/// <summary>The records from an offset to the end, in a log that has been truncated so many times.</summary>
internal sealed record SalvageTail(long From, int LeaderEpoch, SalvageReason Reason)
{
    public long End { get; init; }

    public int Truncations { get; init; }

    public bool MayEmpty { get; init; }

    /// <summary>
    /// The leader has deleted these offsets, possibly to make room. Otherwise only expired records, and those that another
    /// replica has, may be left out for lack of room.
    /// </summary>
    public bool IsDeleted { get; init; }

    /// <summary>Another replica has the records below this offset.</summary>
    public long SharedEnd { get; init; }

    /// <summary>A waiver gives up only the records below this offset.</summary>
    public long WaivableEnd { get; init; } = long.MaxValue;

    /// <summary>Whether what was decided for this tail holds for another one too.</summary>
    public bool Covers(SalvageTail other, LogState log) => LeaderEpoch == other.LeaderEpoch && From <= other.From && IsCurrentIn(log);

    /// <summary>Retention may have deleted all records meanwhile.</summary>
    public bool IsWantedIn(LogState log) => IsCurrentIn(log) && !log.IsClosed && log.LogStartOffset < End;

    private bool IsCurrentIn(LogState log) => log.Truncations == Truncations && log.LogEndOffset == End;
}
