using Barnabas.Storage.Checkpoints;

namespace Barnabas.Raft.Snapshots;

/// <summary>The latest epochs of a log, which its snapshots pass on when the records are deleted. Pure.</summary>
/// <param name="Spans">In order. An epoch is missing if Apache Kafka, or a release up to 0.5.0, has deleted its first batch.</param>
internal sealed record Lineage(IReadOnlyList<EpochSpan> Spans)
{
    public const int MaxSpans = 1000;

    public static readonly Lineage None = new([]);

    /// <summary>The timestamp of the last batch, if it is known. Kafka's own timestamp of a snapshot is only close to that.</summary>
    public long? LastTimestamp { get; init; }

    /// <summary>The last span that starts at an offset or before it.</summary>
    public EpochSpan? Floor(long offset) => Spans.LastOrDefault(span => span.StartOffset <= offset);

    public bool HasElection(int epoch, long timestamp) => Spans.Any(span => span.Epoch == epoch && span.Timestamp == timestamp);

    /// <summary>Adds the epochs of the log that continues this lineage.</summary>
    /// <param name="epochs">The log's epochs. The first one may have started before the log.</param>
    /// <param name="endOffset">Records from here on are left out.</param>
    /// <param name="electionAt">Returns the timestamp of the batch at an offset, or null if that batch starts no epoch.</param>
    public Lineage Extend(IReadOnlyList<EpochEntry> epochs, long endOffset, Func<long, long?> electionAt)
    {
        List<EpochSpan> spans = [.. Spans];
        int count = epochs.Count(entry => entry.StartOffset < endOffset);
        for (int i = Math.Max(count - MaxSpans, 0); i < count; i++)
        {
            (int epoch, long start) = epochs[i];
            long end = i + 1 < count ? epochs[i + 1].StartOffset : endOffset;
            int known = spans is [.., var last] ? last.Epoch : -1;
            if (epoch == known)
            {
                spans[^1] = spans[^1] with { EndOffset = Math.Max(spans[^1].EndOffset, end) };
            }
            else if (epoch > known && electionAt(start) is { } timestamp)
            {
                spans.Add(new EpochSpan(epoch, start, end, timestamp));
            }
        }

        return new Lineage([.. spans.TakeLast(MaxSpans)]);
    }
}
