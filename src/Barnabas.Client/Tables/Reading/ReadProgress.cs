using Barnabas.Client.Consuming.Positions;

namespace Barnabas.Client.Tables.Reading;

/// <summary>Compares the positions of one reading of a topic with the ends that surveys have found. A pure state machine.</summary>
/// <param name="first">The survey after which the reading began.</param>
internal sealed class ReadProgress(TopicSurvey first)
{
    /// <summary>A table that took a shorter <c>delete.retention.ms</c> at its word would reload all the time.</summary>
    public static readonly TimeSpan MinTombstoneRetention = TimeSpan.FromMinutes(1);

    private PartitionLag[] _lags = [];
    private long _reachedRound = first.Round - 1;

    /// <summary>The oldest survey that is still ahead. A busy table may never be at the ends of the latest one.</summary>
    private TopicSurvey? _goal;

    public TopicSurvey First => first;

    /// <summary>The latest survey before which the content lacks no committed record; null until one has been reached.</summary>
    public TopicSurvey? Complete { get; private set; }

    /// <summary>Once a survey has been reached, the content reflects all records that were committed before this time.</summary>
    public Moment CompleteAt => (Complete ?? first).Began;

    /// <summary>Whether compaction may have removed a tombstone before it was read. Only a new reading can tell.</summary>
    public bool MayLackTombstones { get; private set; }

    /// <summary>Says why the reading has not reached its goal; null if it has.</summary>
    public string? Delay
    {
        get
        {
            PartitionLag[] behind = [.. Behind];
            if (behind.Length == 0)
            {
                return null;
            }

            return Array.TrueForAll(behind, IsAtOpenTransaction)
                ? $"an open transaction holds it up at {behind[0].Partition}@{behind[0].Position}"
                : $"it has at least {behind.Sum(OffsetsLeft)} offsets left to read, some of them in {behind[0].Partition}";
        }
    }

    /// <summary>Whether an open transaction keeps a partition from reaching the goal.</summary>
    public bool IsHeldUp => Behind.Any(IsAtOpenTransaction);

    private IEnumerable<PartitionLag> Behind => _lags.Take(_goal?.Ends.Length ?? 0).Where(lag => OffsetsLeft(lag) > 0);

    /// <summary>Whether a survey has ends that this reading has yet to reach.</summary>
    public bool Awaits(TopicSurvey survey) => survey.Round > _reachedRound && survey.IsOfSameTopic(first);

    /// <summary>The next offset to read; null if the partition is unknown.</summary>
    public long? PositionOf(int partition) => partition < _lags.Length ? _lags[partition].Position : null;

    /// <summary>Returns the survey whose ends these positions have newly reached, or null.</summary>
    /// <param name="lags">The positions, in the order of the partitions.</param>
    /// <param name="latest">The latest survey with offsets.</param>
    /// <param name="now">The time.</param>
    public TopicSurvey? Advance(PartitionLag[] lags, TopicSurvey? latest, Moment now)
    {
        _lags = lags;

        // A broker with old metadata may not know all partitions.
        TopicSurvey? ahead = latest is not null && Awaits(latest) && latest.Partitions >= lags.Length ? latest : null;
        _goal ??= ahead;
        TopicSurvey? reached = IfReached(ahead) ?? IfReached(_goal);
        if (reached is null)
        {
            return null;
        }

        _reachedRound = reached.Round;
        _goal = reached == ahead ? null : ahead;
        TimeSpan gap = now.Since(CompleteAt);
        MayLackTombstones |= gap > reached.TombstoneRetention && gap > MinTombstoneRetention;
        Complete = MayLackTombstones ? Complete : reached;
        return reached;
    }

    private static bool IsAtOpenTransaction(PartitionLag lag) => lag.Position >= lag.End && lag.End < lag.HighWatermark;

    private long OffsetsLeft(PartitionLag lag) => _goal!.Ends[lag.Partition.Partition] - Math.Max(0, lag.Position);

    private TopicSurvey? IfReached(TopicSurvey? survey) =>
        survey?.Ends.Index().All(end => PositionOf(end.Index) >= end.Item) == true ? survey : null;
}
