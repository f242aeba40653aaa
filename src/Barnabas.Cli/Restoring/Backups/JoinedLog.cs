using Barnabas.Broker.Backups;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>All offsets that several points have of one partition, as a few copies that follow each other. Pure.</summary>
internal sealed class JoinedLog
{
    private static readonly LogCopy Empty = new(0, 0, 0, 0);

    /// <summary>The newest first.</summary>
    private readonly List<LogCopy> _pieces = [];
    private readonly List<Hole> _gaps = [];

    private JoinedLog()
    {
    }

    /// <summary>The offsets between the pieces, or within one, that no point has.</summary>
    public IReadOnlyList<Hole> Gaps => _gaps;

    public int Depth => _pieces.Count;

    /// <summary>Works backwards from the last point, so the result always ends with all that the cluster had then.</summary>
    public static JoinedLog Of(IReadOnlyList<TopicState> states, int partition, bool undoesCompaction)
    {
        List<LogCopy> copies = CopiesOf(states, partition, undoesCompaction);
        var joined = new JoinedLog();
        joined._pieces.Add(copies.LastOrDefault(Empty));
        while (true)
        {
            long start = joined._pieces[^1].Start;
            copies.RemoveAll(copy => copy.Start >= Math.Min(start, copy.End));
            if (copies.MaxBy(copy => (Math.Min(copy.End, start), copy.Generation, -copy.Start, copy.End)) is not { } earlier)
            {
                return joined;
            }

            joined.Prepend(earlier);
        }
    }

    /// <summary>Whether a later copy was begun because an earlier one was wrong or incomplete, rather than after compaction.</summary>
    public static bool Supersedes(LogCopy later, LogCopy earlier, KeptPoint earlierPoint) => later.Generation != earlier.Generation
        && (earlierPoint.PrecedesLoss || earlier.IsDamaged || earlier.Gap is not null || later.End < earlier.End);

    /// <summary>Returns the piece that has this many later ones, or an empty copy.</summary>
    public LogCopy PieceAt(int depth) => _pieces.ElementAtOrDefault(depth) ?? Empty;

    /// <summary>Returns the offset at which the next piece takes over.</summary>
    public long LimitAt(int depth)
    {
        if (depth >= _pieces.Count)
        {
            return 0;
        }

        return depth == 0 ? long.MaxValue : _pieces[depth - 1].Start;
    }

    /// <summary>To undo compaction, each new copy is used only from the end of the copy before it.</summary>
    private static List<LogCopy> CopiesOf(IReadOnlyList<TopicState> states, int partition, bool undoesCompaction)
    {
        List<LogCopy> copies = [];
        TopicState? previous = null;
        long floor = 0;
        foreach (TopicState state in states.Where(state => state.Copies.ContainsKey(partition)))
        {
            LogCopy copy = state.Copies[partition];
            if (undoesCompaction && previous?.Copies[partition] is { } before && before.Generation != copy.Generation)
            {
                floor = Supersedes(copy, before, previous.Kept) ? 0 : before.End;
            }

            copies.Add(copy with { Start = Math.Max(copy.Start, floor), From = Math.Max(copy.From, floor) });
            previous = state;
        }

        return copies;
    }

    private void Prepend(LogCopy earlier)
    {
        LogCopy later = _pieces[^1];
        if (earlier.End < later.Start)
        {
            _gaps.Add(new Hole(earlier.End, later.Start));
        }

        // The packs of one copy are read in one pass, however many points need them.
        if (later.Generation == earlier.Generation && later.Start == later.From && earlier.From <= later.From)
        {
            _pieces[^1] = later with { Start = earlier.Start, From = earlier.From, After = earlier.After, LastEpoch = earlier.LastEpoch };
        }
        else
        {
            _pieces.Add(earlier with { End = Math.Max(earlier.From, Math.Min(earlier.End, later.Start)) });
        }
    }
}
