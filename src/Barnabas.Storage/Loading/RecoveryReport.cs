using Barnabas.Storage.Records;

namespace Barnabas.Storage.Loading;

/// <summary>The result of a log's recovery. Immutable.</summary>
internal sealed record RecoveryReport(
    TopicPartition TopicPartition, int SegmentsRecovered, long BytesScanned, TimeSpan Duration, IReadOnlyList<RecoveryTruncation> Truncations)
{
    public long BytesTruncated => Truncations.Sum(truncation => truncation.BytesTruncated);
}
