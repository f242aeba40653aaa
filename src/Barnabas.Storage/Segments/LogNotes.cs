using System.Collections.Immutable;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// The notes in one partition directory. Changes of names become durable in order, so a note needs no sync to precede a later segment. Only a note that
/// has to precede writes to an existing file needs one: see <see cref="Owe"/>. Thread-safe.
/// </summary>
internal sealed class LogNotes(IDisk disk, string directory, List<LogNote> found)
{
    private volatile string _directory = directory;
    private ImmutableArray<LogNote> _notes = [.. found.Where(static note => note.Kind != NoteKind.Arrived)];
    private ImmutableArray<LogNote> _arrivals = InOrder(found.Where(static note => note.Kind == NoteKind.Arrived));
    private ImmutableArray<LogNote> _owed = [];

    public LogNotes(IDisk disk, string directory, string[] names)
        : this(disk, directory, names.Select(LogNote.Parse).OfType<LogNote>().ToList())
    {
    }

    /// <summary>All notes except the <see cref="Arrivals"/>.</summary>
    public ImmutableArray<LogNote> All => _notes;

    /// <summary>The notes of late records, by offset. Each segment may have one, so the searches for other notes skip them.</summary>
    public ImmutableArray<LogNote> Arrivals => _arrivals;

    /// <summary>The cut or reset that is not finished. There is at most one.</summary>
    public LogNote? Announcement => Find(static note => note.IsAnnouncement);

    /// <summary>The note of the log start. A log gets it when it becomes tiered, and keeps it true from then on.</summary>
    public LogNote? Start => Find(static note => note.Kind == NoteKind.Start);

    /// <inheritdoc cref="NoteKind.Lost"/>
    public bool IsLost => Find(static note => note.Kind == NoteKind.Lost) is not null;

    /// <summary>Whether the log must take no records yet, because a start would misread them.</summary>
    public bool BlockAppends => !_owed.IsEmpty || Announcement is not null;

    /// <summary>The offset above which the checkpoints are out of date, or null if they are not.</summary>
    public long? VoidAbove
    {
        get
        {
            long? lowest = null;
            foreach (LogNote note in _notes)
            {
                if ((note.Kind == NoteKind.Void || note.IsAnnouncement) && !(lowest <= note.Offset))
                {
                    lowest = note.Offset;
                }
            }

            return lowest;
        }
    }

    public LogNote? Find(Func<LogNote, bool> isMeant)
    {
        foreach (LogNote note in _notes)
        {
            if (isMeant(note))
            {
                return note;
            }
        }

        return null;
    }

    /// <summary>Finds a note of which a log has at most one.</summary>
    public LogNote? Of(NoteKind kind)
    {
        foreach (LogNote note in _notes)
        {
            if (note.Kind == kind)
            {
                return note;
            }
        }

        return null;
    }

    public bool IsOnDisk(LogNote note) => disk.FileExists(PathOf(note));

    /// <summary>Returns the size of the segment before this one, or null if that is sealed or was written by other software.</summary>
    public long? BytesBefore(long baseOffset) => Find(note => note.Kind == NoteKind.After && note.Offset == baseOffset)?.Bytes;

    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Add(LogNote note)
    {
        disk.Open(PathOf(note), create: true).Dispose();
        Remember(note);
    }

    /// <summary>Adds a note by renaming a file that the note makes obsolete, which works on a full disk.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void MakeOf(SegmentFile obsolete, LogNote note)
    {
        if (obsolete.TryReuseAs(PathOf(note)))
        {
            Remember(note);
        }
    }

    /// <summary>Adds a note in place of another, in one step.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Replace(LogNote? old, LogNote note)
    {
        if (old is not { } replaced)
        {
            Add(note);
        }
        else if (replaced != note)
        {
            try
            {
                disk.MoveFile(PathOf(replaced), PathOf(note));
            }
            catch (FileNotFoundException)
            {
                // In Apache Kafka, .deleted files are garbage, so operators remove them.
                Add(note);
            }

            Remember(note);
            Forget(replaced);
        }
    }

    /// <summary>Moves the only note of a kind. Returns false if the disk has no room; the note is then missing or too low.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TryMove(NoteKind kind, long offset, int? epoch = null)
    {
        try
        {
            LogNote? old = Of(kind);
            Replace(old, new LogNote(kind, offset, Epoch: epoch ?? old?.Epoch ?? 0));
            return true;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            Remove(note => note.Kind == kind && note.Offset > offset);
            return false;
        }
    }

    /// <exception cref="IOException">The disk failed or is full. A new note then holds until the log is closed.</exception>
    public void NoteLost(bool isLost)
    {
        var lost = new LogNote(NoteKind.Lost, 0);
        if (isLost)
        {
            Remember(lost);
            Add(lost);
        }
        else
        {
            Remove(static note => note.Kind == NoteKind.Lost);
        }
    }

    /// <inheritdoc cref="NoteLost"/>
    public void NoteHole(long from, long end) => Keep(new LogNote(NoteKind.Hole, end, From: from));

    /// <inheritdoc cref="NoteLost"/>
    public void Keep(LogNote note)
    {
        Remember(note);
        Add(note);
    }

    /// <summary>Removes the notes with the lowest offsets first. Returns whether there were any.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool Remove(Func<LogNote, bool> isMeant)
    {
        if (Find(isMeant) is null)
        {
            return false;
        }

        foreach (LogNote note in _notes.Where(isMeant).OrderBy(static note => note.Offset))
        {
            Remove(note);
        }

        return true;
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public void Remove(LogNote note)
    {
        disk.DeleteFile(PathOf(note));
        Forget(note);
    }

    /// <summary>Adds a note that has to be durable before the next record is written. <see cref="WriteOwed"/> makes it so.</summary>
    public void Owe(LogNote note)
    {
        ImmutableInterlocked.Update(ref _owed, owed => owed.Add(note));
        Remember(note);
    }

    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void WriteOwed(LogSyncer syncer)
    {
        ImmutableArray<LogNote> written = _owed;
        if (written.IsEmpty)
        {
            return;
        }

        foreach (LogNote note in written)
        {
            Add(note);
        }

        syncer.SyncDirectory(_directory);
        ImmutableInterlocked.Update(ref _owed, owed => owed.RemoveRange(written));
    }

    public void RelocateTo(string path) => _directory = path;

    private static ImmutableArray<LogNote> InOrder(IEnumerable<LogNote> arrivals) =>
        [.. arrivals.OrderBy(static note => (note.Offset, note.TimeMs))];

    private string PathOf(LogNote note) => Path.Combine(_directory, note.FileName);

    private ref ImmutableArray<LogNote> ListOf(LogNote note) => ref note.Kind == NoteKind.Arrived ? ref _arrivals : ref _notes;

    private void Remember(LogNote note) => ImmutableInterlocked.Update(ref ListOf(note), notes => notes.Contains(note) ? notes : notes.Add(note));

    private void Forget(LogNote note) => ImmutableInterlocked.Update(ref ListOf(note), notes => notes.Remove(note));
}
