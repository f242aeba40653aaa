namespace Barnabas.WebConsole.Records;

/// <summary>One pass over a partition, as <see cref="Operations.Records.ReadingOn"/> describes it.</summary>
/// <param name="End">The end that the partition had when the pass began.</param>
/// <param name="Number">The first is 1.</param>
/// <param name="IsCompacted">Whether the pass has met offsets that compaction has removed.</param>
internal readonly record struct ReadPass(long End, int Number = 1, bool IsCompacted = false);
