namespace Barnabas.Coordination.Sharing;

/// <summary>What one pass over the records in flight tells about them. Immutable.</summary>
internal readonly record struct RangeSurvey
{
    public RangeSurvey(RecordRanges ranges)
    {
        FirstNew = ranges.End;
        WindowStart = ranges.End;
        NextExpiryMs = RecordRange.Never;
        foreach (ref readonly var range in ranges.All)
        {
            Locked += range.State == RecordState.Acquired ? range.Length : 0;
            if (range.HasFailed)
            {
                Failed += range.Length;
            }
            else if (!range.IsSettled)
            {
                WindowStart = Math.Min(WindowStart, range.First);
            }

            if (range.Next is not null)
            {
                HasQueuedChanges |= !range.IsWriting;
            }
            else if (range.State == RecordState.Available)
            {
                FirstNew = Math.Min(FirstNew, range.First);
            }
            else if (range.State == RecordState.Archiving)
            {
                NextDeadLetters ??= range;
            }
            else
            {
                NextExpiryMs = Math.Min(NextExpiryMs, range.DueMs);
            }
        }
    }

    /// <summary>The first available offset that has had no delivery that counts.</summary>
    public long FirstNew { get; }

    /// <summary>The first unsettled offset that has never failed, or else the end offset.</summary>
    public long WindowStart { get; }

    public long Locked { get; }

    /// <summary>How many records are in flight again after a failure.</summary>
    public long Failed { get; }

    public long NextExpiryMs { get; }

    /// <summary>Whether there are changes that no write has taken yet.</summary>
    public bool HasQueuedChanges { get; }

    public RecordRange? NextDeadLetters { get; }
}
