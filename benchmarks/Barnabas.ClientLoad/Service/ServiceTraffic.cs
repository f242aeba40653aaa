using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Records;

namespace Barnabas.ClientLoad.Service;

/// <summary>The producers and consumers of a <see cref="ServiceLoad"/>. Each runs by itself until it is cancelled.</summary>
internal sealed class ServiceTraffic(ServiceOptions options)
{
    private const int ValueBytes = 250;

    private readonly ConcurrentQueue<(long Sent, TimeSpan Latency)> _arrivals = new();
    private long _acknowledged;
    private KafkaException? _failure;

    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>The records that all groups together have read.</summary>
    public int Arrived => _arrivals.Count;

    /// <summary>The sorted latencies in milliseconds of the records that were sent between two timestamps.</summary>
    public double[] Latencies(long from, long to) =>
        [.. _arrivals.Where(arrival => arrival.Sent >= from && arrival.Sent < to).Select(static arrival => arrival.Latency.TotalMilliseconds).Order()];

    /// <exception cref="KafkaException">A record could not be delivered.</exception>
    public async Task ProduceAsync(int seed, double rate, CancellationToken stop)
    {
        await using var producer = new KafkaProducer<byte[], byte[]>(
            new ProducerOptions { BootstrapServers = options.BootstrapServers, CompressionType = CompressionCodec.Lz4, LingerMs = 5 });
        await Task.Factory.StartNew(() => Send(producer, new Random(seed), rate, stop), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await producer.FlushAsync(CancellationToken.None);
        if (_failure is { } failure)
        {
            throw failure;
        }
    }

    public async Task ConsumeAsync(string group, CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer<byte[], byte[]>(
            new ConsumerOptions { BootstrapServers = options.BootstrapServers, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest, AutoCommitIntervalMs = 1000 });
        consumer.Subscribe(options.BusyTopics);
        while (!stop.IsCancellationRequested)
        {
            foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(200), CancellationToken.None))
            {
                long sent = BinaryPrimitives.ReadInt64LittleEndian(record.Value);
                _arrivals.Enqueue((sent, Stopwatch.GetElapsedTime(sent)));
            }
        }
    }

    private void Send(KafkaProducer<byte[], byte[]> producer, Random random, double rate, CancellationToken stop)
    {
        var (topics, key, value) = (options.BusyTopics, new byte[8], TextValue.Of(ValueBytes));
        DeliveryCallback count = (_, error) =>
        {
            _failure ??= error;
            Interlocked.Add(ref _acknowledged, error is null ? 1 : 0);
        };
        long start = Stopwatch.GetTimestamp();
        for (long sent = 0; !stop.IsCancellationRequested; Thread.Sleep(5))
        {
            for (; sent < Stopwatch.GetElapsedTime(start).TotalSeconds * rate; sent++)
            {
                random.NextBytes(key);
                BinaryPrimitives.WriteInt64LittleEndian(value, Stopwatch.GetTimestamp());
                producer.Send(new(topics[random.Next(topics.Length)], key, value), count);
            }
        }
    }
}
