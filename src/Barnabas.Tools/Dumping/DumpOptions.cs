namespace Barnabas.Tools.Dumping;

/// <summary>What to show of files, and how to check them. Immutable.</summary>
/// <param name="Texts">Reads keys and values; null shows none.</param>
/// <param name="IsDeep">Whether to show records and not only their batches.</param>
/// <param name="HasRecordMetadata">Whether to show more of a record than key and value.</param>
/// <param name="MaxBytes">The maximum number of bytes to read from a segment.</param>
/// <param name="MaxMessageSize">The maximum number of bytes to read after the position of an index entry.</param>
/// <param name="VerifyOnly">Whether to check index entries without showing them.</param>
/// <param name="SanityOnly">Whether to make only the checks that a broker makes when it starts.</param>
internal sealed record DumpOptions(IRecordTexts? Texts, bool IsDeep, bool HasRecordMetadata, int MaxBytes, int MaxMessageSize, bool VerifyOnly, bool SanityOnly);
