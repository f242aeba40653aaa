using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>The aborted transactions that the remote segments know for a range of offsets.</summary>
/// <param name="Transactions">In the order of their markers.</param>
/// <param name="IsComplete">
/// If false, the caller adds those whose markers lie from <paramref name="SearchedEnd"/> on in the local segments. If those
/// start later, a part of the log is unknown, and the records must not be served.
/// </param>
/// <param name="SearchedEnd">Every marker below this offset was considered.</param>
internal readonly record struct RemoteAborted(List<AbortedTransaction> Transactions, bool IsComplete, long SearchedEnd);
