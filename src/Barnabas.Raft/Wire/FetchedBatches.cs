using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Wire;

/// <summary>Finds the batches in the bytes that a leader sent. Stateless.</summary>
internal static class FetchedBatches
{
    /// <summary>Adds the batches to a response. Bytes without a usable batch are an error, because an empty response has a meaning.</summary>
    public static FetchResponse WithBatches(this FetchResponse response, ReadOnlyMemory<byte> bytes, FetchRequest request)
    {
        // A probe's offset may lie within a batch, of any epoch.
        OffsetAndEpoch start = request.IsProbe && bytes.Length >= RecordBatchHeader.Size
            ? new OffsetAndEpoch(new RecordBatchHeader(bytes.Span).BaseOffset, 0)
            : request.LogEnd;
        IReadOnlyList<ReplicatedBatch> batches = Read(bytes, start, response.Leader.Epoch);
        return batches.Count == 0 && bytes.Length > 0 ? response with { Error = ErrorCode.CorruptMessage } : response with { Batches = batches };
    }

    /// <summary>
    /// Returns the batches up to the first one that is damaged, incomplete, or does not continue the log. The last batch is often incomplete, because leaders
    /// fill a response up to its size limit.
    /// </summary>
    /// <param name="bytes">The records field of the response.</param>
    /// <param name="logEnd">The end of this node's log, where the batches have to start.</param>
    /// <param name="leaderEpoch">The epoch that the leader is in.</param>
    public static IReadOnlyList<ReplicatedBatch> Read(ReadOnlyMemory<byte> bytes, OffsetAndEpoch logEnd, int leaderEpoch)
    {
        var batches = new List<ReplicatedBatch>();
        while (RecordBatchValidator.Check(bytes.Span, out int size) == RecordBatchFault.None)
        {
            var header = new RecordBatchHeader(bytes.Span);
            int epoch = header.PartitionLeaderEpoch;
            // The metadata log is never compacted, so each of its offsets has a record.
            bool isNext = header.BaseOffset == logEnd.Offset && header.LastOffsetDelta == header.RecordCount - 1 && epoch >= logEnd.Epoch && epoch <= leaderEpoch;
            if (!isNext)
            {
                break;
            }

            var batch = new ReplicatedBatch(header.BaseOffset, header.RecordCount, epoch, bytes[..size]) { Voters = VoterRecords.In(bytes[..size]) };
            batches.Add(batch);
            logEnd = new OffsetAndEpoch(batch.EndOffset, epoch);
            bytes = bytes[size..];
        }

        return batches;
    }
}
