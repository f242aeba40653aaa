using Barnabas.Client;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Offsets;

/// <summary>The planned move of a group's offset in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">Null if the group has no offset there.</param>
/// <param name="Wanted">It may lie outside the log. Null for a time after the last record.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="End">The high watermark.</param>
internal sealed record SeekStep(TopicPartition Partition, long? From, long? Wanted, long Start, long End)
{
    public long To => Within(Wanted ?? End);

    /// <summary>A positive change skips records, and a negative one reads them again. Deleted records do not count.</summary>
    public long? Change => From is { } from ? To - Within(from) : null;

    /// <summary>How many records after <see cref="From"/> a queue has settled out of order. Null if that is unknown.</summary>
    public long? Settled { get; init; } = 0;

    /// <summary>Without an offset, all records before <see cref="To"/> count.</summary>
    public long Skipped => Math.Max(0, Math.Min(To - Origin, End - Origin - (Settled ?? 0)));

    /// <summary>A queue forgets what it has settled, so those records are delivered again even after a move forward.</summary>
    public long Repeated => Math.Max(Origin - To, 0) + Math.Min(Settled ?? long.MaxValue, End - Math.Max(To, Origin));

    /// <summary>Whether the two counts are upper bounds, because brokers do not say which records are settled.</summary>
    public bool IsEstimate => Settled is null || (Settled > 0 && To > Origin && To < End);

    public long DeletedUnread => new GroupPosition(new LogBounds(Start, null, End), From).DeletedUnread;

    private long Origin => Within(From ?? Start);

    public static Stakes StakesOf(SeekStep[] steps) =>
        new() { ["skipped"] = steps.Sum(static step => step.Skipped), ["repeated"] = steps.Sum(static step => step.Repeated) };

    private long Within(long offset) => Math.Max(Start, Math.Min(offset, End));
}
