namespace Barnabas.Storage.Records;

/// <summary>A faulty record in a rejected batch. Immutable.</summary>
/// <param name="BatchIndex">The index of the record in the batch.</param>
/// <param name="Message">What is wrong with the record.</param>
internal sealed record RecordError(int BatchIndex, string Message);
