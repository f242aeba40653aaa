using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Notes which segments of a log follow each other without a gap, so that a start can tell a lost segment from compaction.
/// The note also counts them, so the start reads none unless one is missing. Guarded by the log's append lock.
/// </summary>
internal sealed class SegmentChain(LogNotes notes)
{
    /// <summary>Fewer segments have none in the middle.</summary>
    private const int MinCount = 3;

    /// <summary>Each closed segment that starts at or above this offset ends where the next one starts.</summary>
    private long _from;

    private LogNote? Note => notes.Find(static note => note.Kind == NoteKind.Chain);

    /// <summary>Called at the start. Returns the offsets that are missing where the note allows no gap.</summary>
    public List<(long From, long End)> Load(SegmentSet segments)
    {
        LogNote noted = Note ?? new LogNote(NoteKind.Chain, Offset: -1);
        bool isComplete = segments.Floor(noted.Offset) - segments.Floor(noted.From - 1) == noted.Count;
        List<(long From, long End)> holes = [];
        for (int i = segments.Count - 1; i > 0 && segments[i].BaseOffset > noted.From; i--)
        {
            long next = segments[i].BaseOffset;
            bool isNoted = next <= noted.Offset;
            if (isNoted && isComplete)
            {
                break;
            }

            bool isReadable = segments[i - 1].TryReadNextOffset(out long end);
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
    public void Update(SegmentSet segments)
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
                notes.Replace(Note, new LogNote(NoteKind.Chain, chain[^1].BaseOffset, From: chain[0].BaseOffset, Count: chain.Length));
            }
        }
        catch (FileNotFoundException)
        {
            // Somebody has cleaned up the .deleted files. The next change writes the note anew.
            notes.Remove(static note => note.Kind == NoteKind.Chain);
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            // The old note is still true, and the next change tries again.
        }
    }
}
