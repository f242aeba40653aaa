using Barnabas.Broker.Restoring;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Records;

namespace Barnabas.Cli.Restoring;

/// <summary>Writes saved batches to a topic as a client, so their records get new offsets. Owned by one task.</summary>
internal sealed class TopicAppender(ProducerOptions options, string topic, CancellationToken cancellation) : IAsyncDisposable
{
    private const int MaxPendingBytes = 8 << 20;
    private const int BytesPerRecord = 256;

    // The broker decides how large a record may be, and no profile may let records be lost, repeated or reordered.
    private readonly KafkaProducer<byte[]?, byte[]?> _producer = new(options with
    {
        MaxRequestSize = int.MaxValue,
        BufferMemory = 512 << 20,
        Acks = Acks.All,
        EnableIdempotence = true,
        Retries = int.MaxValue,
        MaxInFlightRequestsPerConnection = new ProducerOptions().MaxInFlightRequestsPerConnection,
        TransactionalId = null,
    });

    private readonly List<Task> _pending = [];
    private long _pendingBytes;
    private CompressionCodec _codec;

    /// <summary>How many records the cluster has acknowledged.</summary>
    public long Records { get; private set; }

    /// <summary>Leaves out the records below <paramref name="start"/>.</summary>
    public Task AppendAsync(int partition, ReadOnlyMemory<byte> batch, long start)
    {
        // A codec applies to all unsent records, some of which may fit into the topic only if they are compressed.
        _codec = new RecordBatchHeader(batch.Span).Attributes.Codec is not CompressionCodec.None and var codec ? codec : _codec;
        using var records = SavedBatches.Open(batch);
        foreach (Record record in records)
        {
            if (record.Offset >= start)
            {
                _pending.Add(((ICopyingProducer)_producer).CopyAsync(CopyOf(record, partition), _codec, cancellation));
                _pendingBytes += BytesPerRecord + record.BodySize;
            }
        }

        return _pendingBytes < MaxPendingBytes ? Task.CompletedTask : FlushAsync();
    }

    public async Task FlushAsync()
    {
        await Task.WhenAll(_pending).ConfigureAwait(false);
        Records += _pending.Count;
        _pending.Clear();
        _pendingBytes = 0;
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    private ProducerRecord<byte[]?, byte[]?> CopyOf(in Record record, int partition)
    {
        var headers = new Headers();
        foreach (RecordHeader header in record.Headers)
        {
            headers.Add(header.Key, header.Value?.ToArray());
        }

        long? timestamp = record.Timestamp < 0 ? null : record.Timestamp;
        return new ProducerRecord<byte[]?, byte[]?>(topic, partition, timestamp, record.Key?.ToArray(), record.Value?.ToArray(), headers);
    }
}
