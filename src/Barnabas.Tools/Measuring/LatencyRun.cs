using System.Globalization;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary>
/// One measurement, which sends a record, waits until it has been read, and repeats this. No other producer may write to the topic in the meantime. Owned by
/// the tool.
/// </summary>
internal sealed class LatencyRun(Invocation run, LatencyPlan plan)
{
    private const int ProgressEvery = 1000;
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(30);

    private readonly Letters _letters = new();
    private readonly double[] _latencies = new double[plan.Records];
    private int _measured;

    public async Task<int> RunAsync(ProducerOptions producerOptions, ConsumerOptions consumerOptions)
    {
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(consumerOptions with { KeyDeserializer = Deserializers.Bytes, ValueDeserializer = Deserializers.Bytes });
        await using var producer = new KafkaProducer<byte[]?, byte[]>(producerOptions);
        try
        {
            await StandAtEndAsync(consumer).ConfigureAwait(false);
            await MeasureAsync(producer, consumer).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested && _measured > 0)
        {
            // The results so far are still reported.
        }
        finally
        {
            await consumer.CloseAsync(CloseBound).ConfigureAwait(false);
        }

        Show();
        return 0;
    }

    private async Task StandAtEndAsync(KafkaConsumer<byte[]?, byte[]?> consumer)
    {
        var topic = await consumer.PartitionsForAsync(plan.Topic, run.Cancellation).ConfigureAwait(false);
        TopicPartition[] partitions = [.. Enumerable.Range(0, topic.Partitions.Length).Select(partition => new TopicPartition(plan.Topic, partition))];
        consumer.Assign(partitions);
        consumer.SeekToEnd(partitions);
        foreach (var partition in partitions)
        {
            _ = await consumer.PositionAsync(partition, run.Cancellation).ConfigureAwait(false);
        }
    }

    private async Task MeasureAsync(KafkaProducer<byte[]?, byte[]> producer, KafkaConsumer<byte[]?, byte[]?> consumer)
    {
        for (int i = 0; i < plan.Records; i++)
        {
            var record = MakeRecord();
            long began = run.Context.Time.GetTimestamp();
            _ = await producer.SendAsync(record, run.Cancellation).ConfigureAwait(false);
            var read = await consumer.PollAsync(ReadTimeout, run.Cancellation).ConfigureAwait(false);
            double elapsed = run.Context.Time.GetElapsedTime(began).TotalMilliseconds;
            Check(record, read);
            if (i % ProgressEvery == 0 && run.Results.Form != OutputForm.Json)
            {
                run.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{i}\t{JavaNumber.Of(Math.Round(elapsed, 6))}"));
                run.Out.Flush();
            }

            _latencies[_measured++] = elapsed;
        }
    }

    private ProducerRecord<byte[]?, byte[]> MakeRecord()
    {
        Headers? headers = plan.Headers > 0 ? new() : null;
        for (int i = 0; i < plan.Headers; i++)
        {
            headers!.Add(Encoding.ASCII.GetString(Bytes(plan.HeaderKeyBytes)), plan.HeaderBytes < 0 ? null : Bytes(plan.HeaderBytes));
        }

        return new(plan.Topic, null, null, plan.KeyBytes > 0 ? Bytes(plan.KeyBytes) : null, Bytes(plan.Bytes), headers);
    }

    private byte[] Bytes(int count)
    {
        byte[] bytes = new byte[count];
        _letters.Fill(bytes);
        return bytes;
    }

    private void Check(ProducerRecord<byte[]?, byte[]> sent, ConsumerRecords<byte[]?, byte[]?> read)
    {
        if (read.Count == 0)
        {
            throw new ToolException($"The record that was sent to {plan.Topic} was not read within {ReadTimeout.TotalSeconds} s.");
        }

        if (read.Count > 1 || !Same(sent.Value, read[0].Value) || !Same(sent.Key, read[0].Key) || read[0].Headers.Count != plan.Headers)
        {
            throw new ToolException($"What was read from {plan.Topic} is not the one record that was sent: somebody else writes to the topic. Use a dedicated topic.");
        }
    }

    private static bool Same(byte[]? one, byte[]? other) => one is null ? other is null : other is not null && one.AsSpan().SequenceEqual(other);

    private void Show()
    {
        double[] sorted = _latencies[.._measured];
        Array.Sort(sorted);
        double average = sorted.Average();
        double p50 = At(0.5), p99 = At(0.99), p999 = At(0.999);
        var listing = new Listing("Latency", "Records", "Avg ms", "p50 ms", "p99 ms", "p999 ms").Add(_measured, Math.Round(average, 4), Math.Round(p50, 3), Math.Round(p99, 3), Math.Round(p999, 3));
        run.Results.Show(listing, writer =>
        {
            writer.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Avg latency: {average:F4} ms"));
            writer.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Percentiles: 50th = {(int)p50}, 99th = {(int)p99}, 99.9th = {(int)p999}"));
        });

        double At(double fraction) => sorted[(int)(sorted.Length * fraction)];
    }
}
