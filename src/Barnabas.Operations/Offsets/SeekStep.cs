using Barnabas.Client;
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

    public long DeletedUnread => new GroupPosition(new LogBounds(Start, null, End), From).DeletedUnread;

    private long Within(long offset) => Math.Max(Start, Math.Min(offset, End));
}
