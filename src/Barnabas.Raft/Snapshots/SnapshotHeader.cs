using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Snapshots;

/// <summary>What a snapshot says about the records that it replaces. Immutable.</summary>
/// <param name="Timestamp">About when the last record was appended, in ms.</param>
/// <param name="Lineage">Empty in a snapshot of Apache Kafka, or of a release up to 0.5.0.</param>
internal sealed record SnapshotHeader(long Timestamp, Lineage Lineage)
{
    /// <summary>Decodes the beginning of a snapshot. Returns null if its first batch is incomplete or damaged.</summary>
    public static SnapshotHeader? Decode(ReadOnlyMemory<byte> bytes)
    {
        var decoder = new BatchDecoder(VoterSetState.Static);
        if (RecordBatchValidator.Check(bytes.Span, out int size) == RecordBatchFault.None)
        {
            decoder.Decode(bytes[..size]);
        }

        return decoder.SnapshotHeader is { } header ? new(header.LastContainedLogTimestamp, LineageField.Read(header)) : null;
    }
}
