using Barnabas.Memory;

namespace Barnabas.Tools.Mirroring;

/// <summary>The intervals and limits of the commands, which only tests lower. Immutable.</summary>
internal sealed record MirrorTiming
{
    /// <summary>How often a command that waits looks again.</summary>
    public int TickMs { get; init; } = 250;

    /// <summary>How often the groups are read and the progress is recorded. It is also the longest backoff.</summary>
    public int RoundMs { get; init; } = 5_000;

    /// <summary>How often topics, partitions, settings and log starts are copied.</summary>
    public int SurveyMs { get; init; } = 30_000;

    /// <summary>How long the source may end below the copy, as it does while a new leader's high watermark catches up.</summary>
    public int MaxShortMs { get; init; } = 30_000;

    /// <summary>How long ago a compacted copy may have been complete, for a run to follow a new leader without comparing the keys.</summary>
    public int MaxUnwatchedMs { get; init; } = 60_000;

    /// <summary>How many keys a comparison remembers at once. Four comparisons then need at most about a third of the heap.</summary>
    public int MaxDifferingKeys { get; init; } = (int)Math.Min(MemoryBudget.HeapOfProcess / 2048, 20_000_000);

    /// <summary>How long the ends must stand still to show that the writers have stopped.</summary>
    public int StandstillMs { get; init; } = 10_000;

    /// <summary>How long a command other than <c>run</c> waits without progress.</summary>
    public int MaxWaitMs { get; init; } = 60_000;
}
