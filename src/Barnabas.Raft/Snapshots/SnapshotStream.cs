using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Snapshots;

/// <summary>Decodes a snapshot while its parts arrive, and keeps only the batch that is incomplete. For one thread.</summary>
internal sealed class SnapshotStream(OffsetAndEpoch id)
{
    private const int MaxPendingBytes = 2 * MetadataLog.MaxBatchBytes;

    private readonly BatchDecoder _decoder = new(VoterSetState.Static);
    private ReadOnlyMemory<byte> _pending;

    public OffsetAndEpoch Id => id;

    /// <summary>Where the next part has to start.</summary>
    public long Position { get; private set; }

    /// <summary>Null until the header has arrived.</summary>
    public HistoryPoint? Point => _decoder.SnapshotHeader is { } header
        ? new(id.Offset, header.LastContainedLogTimestamp, OriginField.Read(header)) { BatchTimestamp = OriginField.ReadBatchTimestamp(header) }
        : null;

    public bool IsComplete => _decoder.SawFooter;

    /// <summary>Whether more has arrived than any intact batch has.</summary>
    public bool IsStuck => _pending.Length > MaxPendingBytes;

    /// <summary>Returns the records of the batches that this part completes. Nothing after a damaged batch is returned.</summary>
    public List<ReadOnlyMemory<byte>> Add(ReadOnlySpan<byte> part)
    {
        Position += part.Length;
        _pending = (byte[])[.. _pending.Span, .. part];
        List<ReadOnlyMemory<byte>> records = [];
        while (RecordBatchValidator.Check(_pending.Span, out int size) == RecordBatchFault.None)
        {
            records.AddRange(_decoder.Decode(_pending[..size])?.Records ?? []);
            _pending = _pending[size..];
        }

        return records;
    }
}
