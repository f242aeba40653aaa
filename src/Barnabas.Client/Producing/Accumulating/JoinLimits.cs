namespace Barnabas.Client.Producing.Accumulating;

/// <summary>Which waiting batches of a partition may be joined into one. The default joins none.</summary>
/// <param name="MaxBytes">The limit for the joined batch, uncompressed.</param>
/// <param name="MinBatches">Fewer batches than this are not joined.</param>
/// <param name="MaxSpanMs">How much younger than the first a batch may be, because all of them will expire with the first.</param>
internal readonly record struct JoinLimits(int MaxBytes, long MinBatches, long MaxSpanMs);
