namespace Barnabas.Client.Producing.Accumulating;

/// <summary>What a <see cref="PaceTrial"/> has shown so far.</summary>
internal enum PaceVerdict
{
    Kept,
    Slower,

    /// <summary>The callers may have changed, so the pace must be measured again.</summary>
    Outdated,
}

/// <summary>
/// Compares the records that arrive while the producer lingers with the pace that they had before. Callers that are
/// blocked show within a linger, because nothing arrives late in it. Callers that work between their sends show only in
/// the sum of many lingers. Not thread-safe.
/// </summary>
/// <param name="pace">Records per millisecond, without lingering.</param>
/// <param name="lingerMs">How long a batch waits for more records.</param>
internal sealed class PaceTrial(double pace, long lingerMs)
{
    // The shares of the pace that the late part of the recent lingers needs, and that the whole trial needs.
    private const double MinLateShare = 0.5;
    private const double MinShare = 0.98;

    /// <summary>Above this share of the pace, there are new callers.</summary>
    private const double MaxShare = 1.5;

    /// <summary>A count may miss its expected value by this many standard deviations of random arrivals.</summary>
    private const double Chance = 2.5;

    /// <summary>The credit covers this many lingers and this many records more, so that a short stall does not use it up.</summary>
    private const int MaxReserve = 10;

    /// <summary>The excess may reach this many records, and those of this many milliseconds.</summary>
    private const int MaxExcess = 100;

    // A trial ends when it has both. A shorter one could not show a small loss.
    private const long MaxMs = 10_000;
    private const long MaxRecords = 10_000;

    private readonly long _lateMs = lingerMs / 2;
    private long _records;
    private long _ms;
    private long _lingerAgeMs;

    /// <summary>The late records so far, less the price of each linger. A sparse stream may begin without any.</summary>
    private double _credit = 2;

    /// <summary>The recent records beyond <see cref="MaxShare"/> of the pace.</summary>
    private double _excess;

    /// <summary>Counts the records of one millisecond, and the time from then until the next record.</summary>
    public PaceVerdict Add(int records, long elapsedMs)
    {
        _records += records;
        _ms += elapsedMs;
        _excess = Math.Max(0, _excess + records - (MaxShare * pace * elapsedMs));
        _credit += _lingerAgeMs >= lingerMs - _lateMs ? records : 0;
        _lingerAgeMs += elapsedMs;
        if (_lingerAgeMs < lingerMs)
        {
            return PaceVerdict.Kept;
        }

        // The next record would begin a linger, whose price is the number of late records that it needs.
        double expected = pace * _ms;
        double price = MinLateShare * pace * _lateMs;
        if (_credit <= 0 || _records < (MinShare * expected) - (Chance * Math.Sqrt(expected)))
        {
            return PaceVerdict.Slower;
        }

        _credit = Math.Min(_credit, MaxReserve * (price + 1)) - price;
        _lingerAgeMs = 0;
        bool isOver = _ms >= MaxMs && _records >= MaxRecords;
        return isOver || _excess > MaxExcess * (1 + pace) ? PaceVerdict.Outdated : PaceVerdict.Kept;
    }
}
