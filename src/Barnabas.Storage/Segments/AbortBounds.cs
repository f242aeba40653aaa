namespace Barnabas.Storage.Segments;

/// <summary>Sums up a run of aborted transactions, so that a search can pass the run without reading it.</summary>
/// <param name="LowestFirst">The lowest first offset. No transaction of the run affects a read that ends there.</param>
/// <param name="HighestStable">Every transaction that began below this offset ended within the run or before it.</param>
internal readonly record struct AbortBounds(long LowestFirst, long HighestStable)
{
    public static AbortBounds None => new(long.MaxValue, long.MinValue);

    /// <summary>Apache Kafka's followers may note a stable offset beyond the marker, which overlooks the producer's next transaction.</summary>
    public static AbortBounds Of(in AbortedTransaction transaction) =>
        new(transaction.FirstOffset, Math.Min(transaction.LastStableOffset, transaction.LastOffset + 1));

    public AbortBounds With(AbortBounds other) =>
        new(Math.Min(LowestFirst, other.LowestFirst), Math.Max(HighestStable, other.HighestStable));

    /// <summary>Whether a read below an offset needs none of the run's transactions.</summary>
    public bool Misses(long upperBound) => LowestFirst >= upperBound;

    /// <summary>Whether a read below an offset needs no transaction after the run.</summary>
    public bool Ends(long upperBound) => HighestStable >= upperBound;
}
