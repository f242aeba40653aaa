using System.Runtime.InteropServices;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Runtime;

/// <summary>Encodes a decision's records as one batch, in buffers that are reused for the next decision. Owned by a shard's loop.</summary>
internal sealed class CoordinatorBatchWriter(CoordinatorRecordCodec codec, CompressionCodec compression) : IDisposable
{
    /// <summary>With a configured codec, the records may be at least this many times as large as the batch may be.</summary>
    private const int MaxCompressionRatio = 64;

    private const int MaxKeptBytes = 64 * 1024;

    private readonly RecordBatchOptions _options = new() { Codec = compression };
    private RecordBatchBuilder _builder = new();
    private MessageWriter _bytes = new();

    /// <inheritdoc cref="CoordinatorRuntimeOptions.MaxUncompressedBytes"/>
    public long MaxUncompressedBytes { get; init; }

    /// <summary>
    /// Encodes the batch, which stays valid until the next call, or returns null if it cannot fit the log. One that is too
    /// large otherwise is compressed with zstd, whose window is long enough to find the topics that each member repeats.
    /// </summary>
    /// <exception cref="ProtocolException">A record contains a value that its format does not allow.</exception>
    public Memory<byte>? Write(Decision decision)
    {
        if (decision.Outcome is { } outcome)
        {
            return outcome.ToBatch(decision.NowMs);
        }

        if (compression == CompressionCodec.None && Encode(decision, _options, decision.MaxBatchBytes) is { } plain)
        {
            return plain;
        }

        long maxBytes = Math.Max(MaxUncompressedBytes, (long)decision.MaxBatchBytes * (compression == CompressionCodec.None ? 1 : MaxCompressionRatio));
        if (compression is not (CompressionCodec.None or CompressionCodec.Zstd) && Encode(decision, _options, maxBytes) is { } configured)
        {
            return configured;
        }

        return Encode(decision, _options with { Codec = CompressionCodec.Zstd }, maxBytes);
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

    /// <summary>Stops as soon as the records exceed a size, because each repeats its group's id, so a small request could fill the heap.</summary>
    private Memory<byte>? Encode(Decision decision, RecordBatchOptions options, long maxBytes)
    {
        _builder.Reset(decision.Producer is { } producer ? options with { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, IsTransactional = true } : options);
        foreach (var record in decision.Records)
        {
            _bytes.Reset();
            codec.EncodeKey(record, _bytes);
            int keyLength = _bytes.Position;
            CoordinatorRecordCodec.EncodeValue(record, _bytes);
            var written = _bytes.WrittenMemory;
            if ((long)_builder.UncompressedSize + written.Length > maxBytes)
            {
                return default(Memory<byte>?);
            }

            _builder.Append(decision.NowMs, written[..keyLength], record.IsTombstone ? default(ReadOnlyMemory<byte>?) : written[keyLength..]);
        }

        ReadOnlyMemory<byte> batch = _builder.Build();
        return batch.Length <= decision.MaxBatchBytes ? MemoryMarshal.AsMemory(batch) : default(Memory<byte>?);
    }
}
