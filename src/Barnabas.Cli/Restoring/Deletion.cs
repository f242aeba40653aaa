using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Metadata.Rules;

namespace Barnabas.Cli.Restoring;

/// <summary>Saved records of one partition that were deleted between two states of their topic. Immutable.</summary>
internal sealed record Deletion(TopicState Before, TopicState After, int Partition)
{
    /// <summary>The clocks of the brokers and of this command may differ.</summary>
    private const long ToleranceMs = 60_000;

    public Hole Offsets => new(Before.Copies[Partition].Start, After.Copies[Partition].Start);

    /// <summary>How many of the offsets the earlier state has.</summary>
    public long SavedOffsets => Math.Min(Offsets.End, Before.Copies[Partition].End) - Offsets.Start;

    /// <summary>The greatest timestamp among them.</summary>
    public long NewestMs { get; init; } = -1;

    /// <summary>Their average size; 0 if the backup has none of them.</summary>
    public double BytesPerOffset { get; init; }

    /// <summary>Whether the topic's limits would have kept the records.</summary>
    public bool IsEarly => IsEarlyFor(Before.Limits) && IsEarlyFor(After.Limits);

    private long ArrivedMs => Before.Copies[Partition].ArrivalBelow(Offsets.End)?.TimeMs ?? -1;

    /// <summary>
    /// Retention by size leaves at least its limit. The size of the rest is an estimate, so half of that is enough.
    /// </summary>
    public bool IsEarlyFor(TopicLimits limits)
    {
        Retention retention = RestoredLimits.RetentionOf(limits);
        LogCopy rest = After.Copies[Partition];
        return BytesPerOffset > 0
            && After.Kept.TimeMs + ToleranceMs - Math.Max(NewestMs, ArrivedMs) < retention.MaxAgeMs
            && (rest.End - rest.Start) * BytesPerOffset < retention.MaxBytes / 2;
    }
}
