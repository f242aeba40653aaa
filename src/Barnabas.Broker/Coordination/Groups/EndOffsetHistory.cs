namespace Barnabas.Broker.Groups;

/// <summary>
/// The end offsets that collections of the metrics have seen in one partition. They tell how long a record has been waiting without reading it, and
/// whatever timestamp its producer gave it. Not thread-safe.
/// </summary>
internal sealed class EndOffsetHistory
{
    private const int MaxPoints = 24;

    /// <summary>In ascending order of both offset and time.</summary>
    private readonly List<Point> _points = [];

    public void Add(long end, long nowMs)
    {
        // The log was truncated, or the topic was recreated.
        int firstAbove = FirstAbove(end);
        _points.RemoveRange(firstAbove, _points.Count - firstAbove);
        if (_points is [.., var last] && last.End == end)
        {
            _points[^1] = last with { LastSeenMs = nowMs };
            return;
        }

        if (_points.Count == MaxPoints)
        {
            _points.RemoveAt(LeastNeeded(nowMs));
        }

        _points.Add(new(end, nowMs, nowMs));
    }

    /// <summary>Estimates how long ago the record at an offset arrived: 0 if it has not, and a lower bound if it was there at the first collection.</summary>
    public long AgeMs(long offset, long nowMs)
    {
        int index = FirstAbove(offset);
        if (index == _points.Count)
        {
            return 0;
        }

        if (index == 0)
        {
            return nowMs - _points[0].FirstSeenMs;
        }

        var (before, after) = (_points[index - 1], _points[index]);
        double share = (double)(offset + 1 - before.End) / (after.End - before.End);
        return nowMs - before.LastSeenMs - (long)(share * (after.FirstSeenMs - before.LastSeenMs));
    }

    /// <summary>Returns the number of points if none ends above the offset.</summary>
    private int FirstAbove(long offset)
    {
        int index = _points.Count;
        while (index > 0 && _points[index - 1].End > offset)
        {
            index--;
        }

        return index;
    }

    /// <summary>Finds the point that leaves the smallest gap for its age, so that the error stays proportional to the lag.</summary>
    private int LeastNeeded(long nowMs) => Enumerable.Range(1, MaxPoints - 2)
        .MinBy(i => (double)(_points[i + 1].FirstSeenMs - _points[i - 1].LastSeenMs) / (nowMs - _points[i].FirstSeenMs + 1));

    private readonly record struct Point(long End, long FirstSeenMs, long LastSeenMs);
}
