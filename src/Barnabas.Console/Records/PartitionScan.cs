using Barnabas.Operations.Decoding;
using Barnabas.Operations.Filters;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>Finds the matching records of one partition, forwards or backwards, in bounded steps. Owned by one search.</summary>
internal sealed class PartitionScan(
    PartitionReader reader, OffsetRange range, RecordFilter filter, RecordView view, RecordQuery query, ReadMemory memory, WaitingLetters? waiting)
{
    private const int MaxHeldBytes = 512 << 10;

    /// <summary>In offset order.</summary>
    private readonly LinkedList<Match> _found = [];
    private readonly bool _isBackward = query.From == RecordQuery.Origin.Newest;
    private OffsetRange _unread = range;
    private long _unreadableInStep, _unreadableBeforeStep;

    /// <summary>Of <see cref="_unreadableInStep"/>, those in the part of the window that a step backwards has left for later.</summary>
    private long _unreadableDropped;

    /// <summary>The records that the filter could not judge. Those in <see cref="Rest"/> are left out, because the next call meets them again.</summary>
    public long Unreadable => _unreadableBeforeStep + (_isBackward
        ? _unreadableInStep - (Next?.Value.UnreadableBefore ?? _unreadableDropped)
        : Next?.Value.UnreadableBefore ?? _unreadableInStep);

    /// <summary>Why the filter could not judge one record, and where that record is.</summary>
    public string? UnreadableExample { get; private set; }

    public long HeldBytes { get; private set; }

    public long BytesRead => reader.BytesRead;

    public bool IsDone => Next is null && _unread.Low >= _unread.High;

    /// <summary>The scan with the lowest rank goes next. At equal times, one that holds a record goes first, so that every call makes progress.</summary>
    public (double Time, bool MustRead) Rank => ((_isBackward ? -Rest.Time : Rest.Time) ?? double.MinValue, Next is null);

    /// <summary>Includes records that were found but not taken.</summary>
    public OffsetRange Rest => Next?.Value.Record switch
    {
        null => _unread,
        var next when _isBackward => _unread with { High = next.Offset + 1, Time = next.Timestamp, Window = RecordSearch.PageSize },
        var next => _unread with { Low = next.Offset, Time = next.Timestamp },
    };

    private LinkedListNode<Match>? Next => _isBackward ? _found.Last : _found.First;

    private bool IsFull => _found.Count > query.PageSize || (_found.Count > 1 && HeldBytes > MaxHeldBytes);

    /// <summary>Returns null if another step is needed first.</summary>
    public FoundRecord? Take() => Next is { } next ? Remove(next).Record : null;

    public void Step()
    {
        (_unreadableBeforeStep, _unreadableInStep, _unreadableDropped) = (Unreadable, 0, 0);
        try
        {
            _unread = (_isBackward ? StepBack() : StepForward()).After(reader);
        }
        catch
        {
            Forget();
            throw;
        }
    }

    private OffsetRange StepForward()
    {
        double? time = _unread.Time;
        long next = reader.Read(_unread.Low, _unread.High, (in record, transaction) =>
        {
            time = record.Timestamp;
            Consider(record, transaction);
            return !IsFull;
        });
        return _unread with { Low = next, Time = time };
    }

    /// <summary>Keeps the newest matches of the window.</summary>
    private OffsetRange StepBack()
    {
        long? high = null;
        double? time = null;
        bool Visit(in Record record, string? transaction)
        {
            time ??= record.Timestamp;
            Consider(record, transaction);
            while (IsFull)
            {
                (var dropped, _unreadableDropped) = Remove(_found.First!);
                memory.Release(dropped.Weight);
                (high, time) = (dropped.Offset + 1, dropped.Timestamp);
            }

            return true;
        }

        OffsetRange rest = _unread;
        if (!BackwardStep.TryRead(reader, ref rest, Visit, () => high))
        {
            Forget();
            return rest;
        }

        return rest with { Time = time ?? rest.Time };
    }

    private void Consider(in Record record, string? transaction)
    {
        view.MoveTo(record);
        bool isInScope = query.Covers(record.Timestamp) && waiting?.Contains(_unread.Partition, record, transaction) != false;
        switch (isInScope ? filter.Judge(view) : Verdict.No)
        {
            case Verdict.Yes:
                var found = FoundRecord.Of(_unread.Partition, view, transaction, query);
                memory.Keep(found.Weight);
                _found.AddLast(new Match(found, _unreadableInStep));
                HeldBytes += found.Weight;
                break;
            case Verdict.Unknown:
                _unreadableInStep++;
                UnreadableExample ??= $"Offset {record.Offset} of partition {_unread.Partition}: {view.WhyUnreadable}";
                break;
        }
    }

    private Match Remove(LinkedListNode<Match> node)
    {
        _found.Remove(node);
        HeldBytes -= node.Value.Record.Weight;
        return node.Value;
    }

    private void Forget()
    {
        memory.Release(HeldBytes);
        _found.Clear();
        (HeldBytes, _unreadableInStep, _unreadableDropped) = (0, 0, 0);
    }

    /// <summary>A record that matches, and how many unreadable ones came before it in its step.</summary>
    private readonly record struct Match(FoundRecord Record, long UnreadableBefore);
}
