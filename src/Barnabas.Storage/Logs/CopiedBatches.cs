using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Checks the batches of a copy request. Another log has accepted their records, so a producer's rules do not apply: they would
/// refuse what compaction leaves, and what that log took under earlier settings. Stateless and thread-safe.
/// </summary>
internal static class CopiedBatches
{
    /// <summary>Leaves room for the records that follow when the copy has ended.</summary>
    private const long MaxOffset = long.MaxValue / 2;

    /// <summary>Stamps the leader epoch into the batches, and counts their records. Returns null unless they are refused.</summary>
    public static AppendResult? Prepare(Span<byte> batches, int leaderEpoch, out long records)
    {
        records = 0;
        while (!batches.IsEmpty)
        {
            RecordBatchFault fault = RecordBatchValidator.Check(batches, out int size);
            if (fault != RecordBatchFault.None)
            {
                ErrorCode error = fault == RecordBatchFault.LegacyMagic ? ErrorCode.InvalidRecord : fault.ToErrorCode();
                return AppendResult.Failed(error, $"A copied batch is not valid: {fault}.");
            }

            var header = new RecordBatchHeader(batches);
            if (header.ProducerId != -1 || header.Attributes.IsTransactional)
            {
                return AppendResult.Failed(
                    ErrorCode.InvalidRecord, $"The copied batch at offset {header.BaseOffset} has a producer id or the transactional flag.");
            }

            if (header.LastOffset > MaxOffset)
            {
                return AppendResult.Failed(ErrorCode.InvalidRecord, $"A copied batch has an offset above {MaxOffset}.");
            }

            RecordBatchStamp.SetPartitionLeaderEpoch(batches, leaderEpoch);
            records += header.RecordCount;
            batches = batches[size..];
        }

        return null;
    }
}
