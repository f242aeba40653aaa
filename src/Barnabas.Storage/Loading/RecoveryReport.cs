using System.ComponentModel;

namespace Barnabas.Storage.Loading;

/// <summary>The result of a log's recovery. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecoveryReport(
    TopicPartition TopicPartition, int SegmentsRecovered, long BytesScanned, TimeSpan Duration, IReadOnlyList<RecoveryTruncation> Truncations)
{
    public long BytesTruncated => Truncations.Sum(truncation => truncation.BytesTruncated);
}
