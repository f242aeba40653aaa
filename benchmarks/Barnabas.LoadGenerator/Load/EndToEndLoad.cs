using System.Diagnostics;
using Barnabas.Protocol.Records;

namespace Barnabas.LoadGenerator.Load;

/// <summary>
/// Requests at a fixed rate, each with the time when it was due in its last value; readers of all partitions measure how old a
/// batch is when it arrives. One run, on an empty topic.
/// </summary>
internal sealed class EndToEndLoad(Server server, LoadScenario scenario, string topic)
{
    private const int LongPollMs = 500;

    /// <summary>How long records may be on their way after the last one was sent.</summary>
    private static readonly TimeSpan Drain = TimeSpan.FromMinutes(2);

    private long _arrived;

    public async Task<LoadMeasure> RunAsync(TimeSpan time, CancellationToken cancellation)
    {
        var readers = Enumerable.Range(0, scenario.Partitions).Select(i => new PartitionReader(topic, i, LongPollMs)).ToArray();
        using var producers = new PacedProducers(scenario, scenario.Connections);
        using var arrived = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            foreach (var reader in readers)
            {
                await reader.ConnectAsync(server, cancellation);
            }

            await producers.ConnectAsync(server, cancellation);
            long began = Stopwatch.GetTimestamp();
            var reading = readers.Select(reader => ReadAsync(reader, arrived.Token)).ToArray();
            var acknowledged = producers.CheckResponses(arrived.Token);

            await producers.SendAsync(server, topic, time, cancellation);

            long deadline = Stopwatch.GetTimestamp();
            while (Interlocked.Read(ref _arrived) < producers.Batches && Stopwatch.GetElapsedTime(deadline) < Drain)
            {
                await Task.WhenAny(Task.WhenAny([.. reading, .. acknowledged]), Task.Delay(5, cancellation));
            }

            await arrived.CancelAsync();
            await Task.WhenAll(acknowledged);
            var recorders = await Task.WhenAll(reading);
            return _arrived == producers.Batches
                ? new LoadMeasure(_arrived, producers.Bytes, Stopwatch.GetElapsedTime(began), recorders)
                : throw new InvalidOperationException($"{producers.Batches - _arrived} of {producers.Batches} records did not arrive.");
        }
        finally
        {
            foreach (var reader in readers)
            {
                reader.Dispose();
            }
        }
    }

    private async Task<LatencyRecorder> ReadAsync(PartitionReader reader, CancellationToken arrived)
    {
        var recorder = new LatencyRecorder();
        try
        {
            while (true)
            {
                var batches = await reader.FetchAsync(arrived);
                while (!batches.IsEmpty)
                {
                    recorder.Record(PacedProducers.DueAt(batches.Span, scenario));
                    batches = batches[new RecordBatchHeader(batches.Span).SizeInBytes..];
                    Interlocked.Increment(ref _arrived);
                }
            }
        }
        catch (OperationCanceledException)
        {
            return recorder;
        }
    }
}
