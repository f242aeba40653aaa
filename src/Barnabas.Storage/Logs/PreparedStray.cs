using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// A stray that waits for the cut of a follower's log. The end of the segment that is cut has been copied. The cut then
/// renames the later segments into the stray, which needs no space. Used under the append lock once it is published.
/// </summary>
internal sealed class PreparedStray
{
    private readonly LogState _state;
    private readonly Salvage _salvage;
    private readonly LogEvent.Salvaged _warning;
    private readonly Move[] _moves;

    /// <param name="state">The log.</param>
    /// <param name="salvage">The stray, which exists.</param>
    /// <param name="warning">What the stray keeps.</param>
    /// <param name="moves">The last segments of the log, in its order.</param>
    public PreparedStray(LogState state, Salvage salvage, LogEvent.Salvaged warning, Move[] moves)
    {
        _state = state;
        _salvage = salvage;
        _warning = warning;
        _moves = moves;
    }

    /// <summary>The base offset of the first segment that has to be renamed, or null if the stray has all its records.</summary>
    public long? FirstMoved => _moves.Length == 0 ? null : _moves[0].Segment.BaseOffset;

    public string Directory => _salvage.Directory!;

    public bool IsReported { get; private set; }

    /// <summary>False if compaction, retention or a roll has changed the segments, or if somebody has removed the stray.</summary>
    public bool IsFeasible =>
        _state.Segments.All.EndsWith(Array.ConvertAll(_moves, static move => move.Segment))
        && _state.Context.Disk.DirectoryExists(Directory);

    /// <summary>Makes the records durable, wherever they are now. A stray that needs no segment is then finished.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Sync()
    {
        if (_moves.Length == 0)
        {
            _salvage.Finish(_warning.Reason);
        }

        Array.ForEach(_moves, move => move.Segment.Sync(_state.Syncer, indexes: false));
        _salvage.Sync();
        if (_moves.Length == 0)
        {
            Report();
        }
    }

    /// <summary>
    /// Renames the segments, and then announces the cut, after which a start would delete them. The stray loses its
    /// mark as unfinished first, because such a stray may be deleted.
    /// </summary>
    /// <exception cref="IOException">The disk failed or is full. If that is transient, the log has its segments again.</exception>
    public void MoveBefore(Action announce)
    {
        if (!IsReported)
        {
            _salvage.Finish(_warning.Reason);
            Report();
        }

        var renames = new SegmentRenames();
        try
        {
            MoveNewestFirst(renames);
            announce();
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            renames.Undo();
            throw;
        }

        foreach (Move move in _moves)
        {
            // The cut deletes the segment's files, and must not find this one.
            move.Segment.Log.Close();
            move.Segment.Log.RelocateTo(_state.Directory);
        }

        if (_state.Home is { } home)
        {
            home.HasUntrimmedStray = true;
        }
    }

    private void Report()
    {
        IsReported = true;
        _state.Context.Salvages.Add(_warning.Reason);
        _state.Context.Report(_warning);
    }

    /// <summary>A crash leaves a beginning of the log. A void note tells the next start that the missing records are no damage.</summary>
    private void MoveNewestFirst(SegmentRenames renames)
    {
        _state.Context.OnTimedWork();
        _state.Notes.Remove(note => note.Kind == NoteKind.Resume && note.From >= FirstMoved);
        LogNote? noted = null;
        foreach ((LogSegment segment, string name, long endWithout) in Enumerable.Reverse(_moves))
        {
            var note = new LogNote(NoteKind.Void, endWithout);
            _state.WithReserve(() => _state.Notes.Replace(noted, note));
            noted = note;
            segment.TrimLog();
            renames.Move(segment.Log, Path.Combine(Directory, name));
        }
    }

    /// <param name="Segment">The segment.</param>
    /// <param name="Name">The name of its record file in the stray.</param>
    /// <param name="EndWithout">Where the log ends without this segment and the later ones.</param>
    internal readonly record struct Move(LogSegment Segment, string Name, long EndWithout);
}
