using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>The records from an offset to the end of a log: the end of one segment, and all later segments. Used under the sync lock.</summary>
internal sealed class SalvageParts
{
    private readonly LogState _state;
    private readonly SegmentSet _segments;
    private readonly long _end;

    /// <summary>The index of the first segment, and the position of the first batch in it.</summary>
    private readonly (int Index, int Position) _first;

    private SalvageParts(LogState state, SegmentSet segments, (int Index, int Position) first, long from, long end)
    {
        _state = state;
        _segments = segments;
        _first = first;
        _end = end;
        From = from;
        BytesOfFirst = First.Size - first.Position;
        Bytes = SegmentRetention.TotalSize(segments.WithoutFirst(first.Index)) - first.Position;
    }

    public long From { get; }

    public long Bytes { get; }

    public long BytesOfFirst { get; }

    private LogSegment First => _segments[_first.Index];

    /// <summary>Returns null if retention or compaction has just removed the first segment.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static SalvageParts? Of(LogState state, long from, long end)
    {
        SegmentSet segments = state.Segments;
        int index = Math.Max(segments.Floor(from), 0);
        LogSegment first = segments[index];
        if (!first.Log.TryAcquire(out IDiskFile file))
        {
            return null;
        }

        try
        {
            // If a damaged header ends the search, the records begin at that header.
            first.TryFind(from, file, first.Size, out SegmentPosition found);
            return new SalvageParts(state, segments, (index, found.Position), from, end);
        }
        finally
        {
            first.Log.Release();
        }
    }

    /// <summary>Whether a cut takes the first segment out of the log.</summary>
    public bool IsFirstRemoved(long cut, bool mayEmpty) => mayEmpty || First.BaseOffset >= cut;

    /// <summary>Whether the first segment can be renamed, and has no other records.</summary>
    public bool IsFirstWhole(long cut, bool mayEmpty) => _first.Position == 0 && IsFirstRemoved(cut, mayEmpty);

    /// <summary>Creates the stray, and makes its records durable. Returns null if the stray is no longer wanted, or has to wait.</summary>
    /// <param name="reason">Why the records may be needed.</param>
    /// <param name="renamesFirst">False to copy the end of the first segment.</param>
    /// <param name="isWanted">Asked during the copy.</param>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public PreparedStray? TryPrepare(SalvageReason reason, bool renamesFirst, Func<bool> isWanted)
    {
        if (_state.Notes.BlockAppends)
        {
            // The files still have the records of an earlier cut.
            return null;
        }

        var salvage = new Salvage(_state.Context, _state.TopicPartition, _state.Directory, _state.Syncer);
        try
        {
            salvage.Begin();
            if (!renamesFirst && BytesOfFirst > 0 && !salvage.TryCopy(First, _first.Position, isWanted))
            {
                salvage.Discard();
                return null;
            }

            PreparedStray.Move[] moves = MovesFrom(renamesFirst ? _first.Index : _first.Index + 1);
            var warning = new LogEvent.Salvaged(_state.TopicPartition, From, _end, reason, salvage.Directory!);
            var stray = new PreparedStray(_state, salvage, warning, moves);
            stray.Sync();
            return stray;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            salvage.Discard();
            throw;
        }
        catch (IOException failure) when (failure is DirectoryNotFoundException or FileNotFoundException
            && salvage.Directory is { } removed && !_state.Context.Disk.DirectoryExists(removed))
        {
            // An operator has deleted the stray, which is no fault of the disk. The caller asks again.
            return null;
        }
    }

    /// <summary>Empty segments move too, because a crash must leave no segment after a missing one.</summary>
    private PreparedStray.Move[] MovesFrom(int first)
    {
        bool hasRecords = SegmentRetention.TotalSize(_segments.WithoutFirst(first)) > 0;
        return hasRecords ? [.. Enumerable.Range(first, _segments.Count - first).Select(MoveOf)] : [];
    }

    private PreparedStray.Move MoveOf(int index)
    {
        LogSegment segment = _segments[index];
        string name = index == _first.Index && _first.Position > 0
            ? StrayFileNames.OfUntrimmed(segment.BaseOffset, _first.Position)
            : LogFileNames.Of(segment.BaseOffset, LogFileNames.Log);
        return new PreparedStray.Move(segment, name, EndBefore(index));
    }

    /// <summary>Compaction may have left a gap before a segment.</summary>
    private long EndBefore(int index)
    {
        if (index == 0)
        {
            return Math.Min(_segments.First.BaseOffset, _state.LogStartOffset);
        }

        // Retention and compaction close segments under this lock.
        lock (_state.AppendLock)
        {
            LogSegment previous = _segments[index - 1];
            return _state.Segments.All.Contains(previous) && previous.TryReadNextOffset(out long end) ? end : previous.BaseOffset;
        }
    }
}
