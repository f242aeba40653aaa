namespace Barnabas.Broker.Sharing;

/// <summary>The limits of one ShareFetch, over all its partitions. The first batch is sent even if it is larger than <paramref name="MaxBytes"/>.</summary>
/// <param name="MinBytes">The fetch waits for this many bytes, until its time is up.</param>
/// <param name="MaxBytes">The most bytes of records in the response.</param>
/// <param name="MaxRecords">The most records to acquire.</param>
/// <param name="RoundsUp">Whether the last batch is acquired whole, even beyond <paramref name="MaxRecords"/>.</param>
internal readonly record struct SharePollLimits(int MinBytes, int MaxBytes, int MaxRecords, bool RoundsUp);
