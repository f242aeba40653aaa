namespace Barnabas.Storage.Journaling;

/// <summary>The bytes of a log that one round has.</summary>
/// <param name="From">The position in the mark's segment at which they begin.</param>
/// <param name="To">Where they end.</param>
internal readonly record struct JournalCopy(int From, JournalMark To);
