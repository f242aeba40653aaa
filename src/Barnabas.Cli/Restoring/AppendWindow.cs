using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.History;

namespace Barnabas.Cli.Restoring;

/// <summary>The offsets of a partition for which the brokers' clocks do not tell on which side of a time they lie. Immutable.</summary>
/// <param name="Earliest">An offset that the partition had reached by that time.</param>
/// <param name="Latest">An offset that it had not passed.</param>
internal sealed record AppendWindow(long Earliest, long Latest)
{
    /// <summary>The end of the last restore point before the time.</summary>
    public long Saved { get; init; } = Earliest;

    /// <summary>None of the offsets was appended before this.</summary>
    public long FromMs { get; init; }

    /// <summary>None of the offsets was appended after this.</summary>
    public long ToMs { get; init; } = long.MaxValue;

    /// <summary>What the leader remembers of the offsets; null if nothing.</summary>
    public AppendSpan? Span { get; init; }

    /// <summary>The partition has reached <paramref name="end"/> since its last restore point.</summary>
    public static AppendWindow BetweenPoints(long timeMs, IReadOnlyList<TopicState> states, int partition, long end, long nowMs)
    {
        LogCopy? before = states.LastOrDefault(state => state.Kept.TimeMs <= timeMs)?.Copies.GetValueOrDefault(partition);
        TopicState? after = states.FirstOrDefault(state => state.Copies.GetValueOrDefault(partition)?.AsOfMs >= timeMs);
        return new AppendWindow(before?.End ?? 0, after?.Copies[partition].End ?? end)
        {
            FromMs = before?.AsOfMs ?? 0,
            ToMs = after?.Kept.TimeMs ?? nowMs,
        };
    }

    /// <summary>Applies the spans of the partition's leaders. The last leader before the time has the last word.</summary>
    public AppendWindow Narrow(long timeMs, IEnumerable<AppendSpan> spans)
    {
        AppendWindow window = this;
        foreach (AppendSpan later in spans.Where(span => span.FirstMs >= timeMs))
        {
            window = window.Within(0, later.Start);
        }

        return spans.Where(span => span.FirstMs < timeMs).OrderBy(static span => span.FirstMs).ToList() switch
        {
            [] => window,
            [.., var last] when last.LastMs < timeMs => window.Within(last.End, long.MaxValue),
            [.., var last] => window.Within(last.Start, last.End) with { Span = last },
        };
    }

    /// <summary>The window never leaves its present bounds, even if the clocks of two brokers disagree.</summary>
    private AppendWindow Within(long earliest, long latest)
    {
        long end = Math.Min(Latest, Math.Max(latest, Earliest));
        return this with { Earliest = Math.Max(Earliest, Math.Min(earliest, end)), Latest = end };
    }
}
