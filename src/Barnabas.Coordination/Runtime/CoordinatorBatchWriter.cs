using System.Runtime.InteropServices;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Runtime;

/// <summary>Encodes a decision's records as one batch, in buffers that are reused for the next decision. Owned by a shard's loop.</summary>
internal sealed class CoordinatorBatchWriter(CoordinatorRecordCodec codec, CompressionCodec compression) : IDisposable
{
    /// <summary>The records of a compressed batch may be this many times as large as the batch may be.</summary>
    private const int MaxCompressionRatio = 64;

    private const int MaxKeptBytes = 64 * 1024;

    private readonly RecordBatchOptions _options = new() { Codec = compression };
    private RecordBatchBuilder _builder = new();
    private MessageWriter _bytes = new();

    /// <summary>
    /// Encodes the batch, which stays valid until the next call. Returns null as soon as it cannot fit the log, because
    /// each record repeats its group's id, so a small request could fill the heap.
    /// </summary>
    /// <exception cref="ProtocolException">A record contains a value that its format does not allow.</exception>
    public Memory<byte>? Write(Decision decision)
    {
        long timestampMs = decision.NowMs;
        if (decision.Outcome is { } outcome)
        {
            return outcome.ToBatch(timestampMs);
        }

        _builder.Reset(decision.Producer is { } producer ? _options with { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, IsTransactional = true } : _options);
        long maxBytes = (long)decision.MaxBatchBytes * (compression == CompressionCodec.None ? 1 : MaxCompressionRatio);
        foreach (var record in decision.Records)
        {
            if (_builder.UncompressedSize > maxBytes)
            {
                return default(Memory<byte>?);
            }

            _bytes.Reset();
            codec.EncodeKey(record, _bytes);
            int keyLength = _bytes.Position;
            CoordinatorRecordCodec.EncodeValue(record, _bytes);
            var written = _bytes.WrittenMemory;
            _builder.Append(timestampMs, written[..keyLength], record.IsTombstone ? default(ReadOnlyMemory<byte>?) : written[keyLength..]);
        }

        return MemoryMarshal.AsMemory(_builder.Build());
    }

    /// <summary>Gives up large buffers, or each shard would keep those of its largest decision.</summary>
    public void Trim()
    {
        if (_builder.UncompressedSize > MaxKeptBytes || _bytes.Position > MaxKeptBytes)
        {
            Dispose();
            _builder = new RecordBatchBuilder();
            _bytes = new MessageWriter();
        }
    }

    public void Dispose()
    {
        _builder.Dispose();
        _bytes.Dispose();
    }
}
