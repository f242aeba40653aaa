using System.Buffers.Binary;
using System.Diagnostics;
using Barnabas.Protocol.Records;

namespace Barnabas.LoadGenerator.Load;

/// <summary>Connections that send batches at a fixed rate, each batch with the time when it was due in its last value. Owned by one run.</summary>
internal sealed class PacedProducers(LoadScenario scenario, int connections) : IDisposable
{
    private readonly LoadConnection[] _producers = [.. Enumerable.Range(0, connections).Select(_ => new LoadConnection())];

    public long Batches { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Returns the timestamp at which a batch was due.</summary>
    public static long DueAt(ReadOnlySpan<byte> batch, LoadScenario scenario) =>
        BinaryPrimitives.ReadInt64BigEndian(batch[ValueOffset(scenario, new RecordBatchHeader(batch).SizeInBytes)..]);

    public async Task ConnectAsync(Server server, CancellationToken cancellation)
    {
        foreach (var producer in _producers)
        {
            await producer.ConnectAsync(server, cancellation);
        }
    }

    /// <summary>Checks the responses until all records have <paramref name="arrived"/>. Returns one task for each connection.</summary>
    public Task[] CheckResponses(CancellationToken arrived) => [.. _producers.Select(producer => AcknowledgeAsync(producer, arrived))];

    /// <summary>Sends on a thread of its own, because timers are too coarse for ten thousand sends a second.</summary>
    public Task SendAsync(Server server, string topic, TimeSpan time, CancellationToken cancellation) =>
        Task.Factory.StartNew(() => Send(server, topic, time, cancellation), TaskCreationOptions.LongRunning);

    public void Dispose()
    {
        foreach (var producer in _producers)
        {
            producer.Dispose();
        }
    }

    /// <summary>A record ends with its value and one byte that says that it has no headers.</summary>
    private static int ValueOffset(LoadScenario scenario, int batchBytes) => batchBytes - 1 - scenario.RecordBytes;

    private void Send(Server server, string topic, TimeSpan time, CancellationToken cancellation)
    {
        byte[] batch = PreparedRequests.Batch(scenario.Records, scenario.RecordBytes);
        byte[][] frames = [.. _producers.Select((_, i) => PreparedRequests.Produce(topic, i % scenario.Partitions, batch, server.Acks))];
        int batchInFrame = frames[0].AsSpan().IndexOf(batch);
        long began = Stopwatch.GetTimestamp();
        long awoke = began;
        for (int nth = 0; !cancellation.IsCancellationRequested; nth++)
        {
            long due = began + nth * Stopwatch.Frequency / scenario.Rate;
            if (Stopwatch.GetElapsedTime(began, due) > time)
            {
                return;
            }

            while (Stopwatch.GetTimestamp() < due)
            {
                Thread.Sleep(1);
                awoke = Stopwatch.GetTimestamp();
            }

            // A broker that blocks a send delays the later batches too, and that counts. Our own oversleeping does not.
            long stamp = Math.Max(due, awoke);
            byte[] frame = frames[nth % frames.Length];
            var sealedBatch = frame.AsSpan(batchInFrame, batch.Length);
            BinaryPrimitives.WriteInt64BigEndian(sealedBatch[ValueOffset(scenario, batch.Length)..], stamp);
            RecordBatchStamp.RenewCrc(sealedBatch);
            _producers[nth % frames.Length].Send(frame);
            Batches++;
            Bytes += frame.Length;
        }
    }

    private static async Task AcknowledgeAsync(LoadConnection producer, CancellationToken arrived)
    {
        try
        {
            while (true)
            {
                ProduceLoad.Check(await producer.ReceiveAsync(arrived));
            }
        }
        catch (OperationCanceledException)
        {
            // All records have arrived; their last acknowledgements do not matter.
        }
    }
}
