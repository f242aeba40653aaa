namespace Barnabas.Broker.Partitions;

/// <summary>One read of the due partitions of a <see cref="FetchWatch"/>, with the watch's counts of changes and of bytes when the read began.</summary>
internal readonly record struct FetchRound(long Changes, long Bytes);
