using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Notes which segments of a log follow each other without a gap, so that a start can tell a lost segment
/// from retention and compaction. The chain's note also has their size, so the start reads none unless bytes are missing.
/// Guarded by the log's append lock.
/// </summary>
internal sealed class SegmentChain(LogNotes notes)
{
    /// <summary>The loss of an only segment shows at the log's end.</summary>
    private const int MinCount = 2;

    /// <summary>Each closed segment that starts at or above this offset ends where the next one starts.</summary>
    private long _from;

    private LogNote? Note => notes.Find(static note => note.Kind == NoteKind.Chain);

    /// <summary>Called at the start. Returns the offsets that are missing where the note allows no gap.</summary>
    public List<(long From, long End)> Load(SegmentSet segments)
    {
        LogNote noted = Note ?? new LogNote(NoteKind.Chain, Offset: -1);
        bool isComplete = SizeOf(segments, noted.From, noted.Offset) == noted.Bytes;
        List<(long From, long End)> holes = [];
        for (int i = segments.Count - 1; i > 0 && segments[i].BaseOffset > noted.From; i--)
        {
            long next = segments[i].BaseOffset;
            bool isNoted = next <= noted.Offset;
            if (isNoted && isComplete)
            {
                break;
            }

            // The index of a segment that has lost its end points beyond it.
            bool isReadable = segments[i - 1].TryReadNextOffset(out long end)
                || (isNoted && segments[i - 1].TryReadNextOffset(out end, usesIndex: false));
            if (isNoted && isReadable && end < next)
            {
                holes.Add((Math.Max(end, noted.From), next));
            }
            else if (!isNoted && (!isReadable || end != next))
            {
                // Nothing says that this gap is not compaction.
                _from = next;
                return holes;
            }
        }

        _from = noted.From;
        return holes;
    }

    /// <summary>Called before a change that may leave a gap below an offset.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void BreakBelow(long offset)
    {
        _from = Math.Max(_from, offset);
        notes.Remove(note => note.Kind == NoteKind.Chain && note.From < offset);
    }

    /// <summary>Called after segments have come or gone.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Update(SegmentSet segments) => Update(segments, before: null);

    /// <summary>Called before the first segments go. Adds up only their sizes, and not those of the rest.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Shorten(SegmentSet all, SegmentSet rest) => Update(rest, before: all);

    private void Update(SegmentSet segments, SegmentSet? before)
    {
        ReadOnlySpan<LogSegment> chain = segments.All[(segments.Floor(_from - 1) + 1)..];
        try
        {
            if (chain.Length < MinCount)
            {
                notes.Remove(static note => note.Kind == NoteKind.Chain);
            }
            else
            {
                long from = chain[0].BaseOffset;
                long last = chain[^1].BaseOffset;
                long bytes = before is not null && Note is { } old && old.Offset == last
                    && old.From >= before.First.BaseOffset && old.From <= from
                    ? old.Bytes - SizeOf(before, old.From, from)
                    : SizeOf(segments, from, last);
                notes.Replace(Note, new LogNote(NoteKind.Chain, last, bytes, From: from));
            }
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            // The old note is still true, and the next change tries again.
        }
    }

    private static long SizeOf(SegmentSet segments, long from, long end)
    {
        long bytes = 0;
        for (int i = segments.Floor(from - 1) + 1; i < segments.Count && segments[i].BaseOffset < end; i++)
        {
            bytes += segments[i].Size;
        }

        return bytes;
    }
}
