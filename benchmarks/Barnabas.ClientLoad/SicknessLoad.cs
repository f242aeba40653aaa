using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;

namespace Barnabas.ClientLoad;

/// <summary>Sends a steady stream to a new topic on brokers 1 to 3, while benchmarks/sick.sh makes one of them sick.</summary>
internal sealed class SicknessLoad(string servers, int sickBroker, int partitions, int busy, int rate)
{
    private const string Topic = "sickness";
    private const int Brokers = 3;
    private const double LateMs = 100;

    /// <summary>Prints a line when the warm-up is over. Returns the cells of a table's row.</summary>
    public async Task<string> RunAsync(int warmUpSeconds, int seconds)
    {
        await CreateTopicAsync();
        await using var producer = new KafkaProducer<string, string>(new ProducerOptions { BootstrapServers = servers });
        await Task.WhenAll(Enumerable.Range(0, partitions).Select(partition => SendAsync(producer, partition)));
        await StreamAsync(producer, warmUpSeconds);
        Console.WriteLine("warm");

        double[] latenciesMs = await StreamAsync(producer, seconds);
        var records = latenciesMs.Index().ToLookup(record => LeaderOf(record.Index % busy) == sickBroker);
        return $"{Describe([.. records[false]])} | {Describe([.. records[true]])}";
    }

    private static int LeaderOf(int partition) => (partition % Brokers) + 1;

    private static Task<RecordMetadata> SendAsync(KafkaProducer<string, string> producer, int partition) =>
        producer.SendAsync(new ProducerRecord<string, string>(Topic, partition, null, "key", "value"));

    private async Task CreateTopicAsync()
    {
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = servers });
        var assignments = Enumerable.Range(0, partitions).Select(static first => ImmutableArray.Create(LeaderOf(first), LeaderOf(first + 1), LeaderOf(first + 2)));
        (await admin.CreateTopicsAsync([new NewTopic(Topic) { Assignments = [.. assignments] }])).EnsureSuccess();
    }

    /// <summary>Latency counts from when a record was due, so that a sender that falls behind hides nothing.</summary>
    private Task<double[]> StreamAsync(KafkaProducer<string, string> producer, int seconds) => Task.Factory.StartNew(
        () =>
        {
            var clock = Stopwatch.StartNew();
            var sent = new Task<double>[rate * seconds];
            for (int index = 0; index < sent.Length; index++)
            {
                double dueMs = 1000.0 * index / rate;
                while (clock.Elapsed.TotalMilliseconds < dueMs)
                {
                    Thread.Sleep(1);
                }

                sent[index] = MeasureAsync(index % busy, dueMs);
            }

            return Task.WhenAll(sent);

            async Task<double> MeasureAsync(int partition, double dueMs)
            {
                await SendAsync(producer, partition);
                return clock.Elapsed.TotalMilliseconds - dueMs;
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default).Unwrap();

    /// <summary>The median of the last third, the longest wait, and the number of seconds in which most records were late.</summary>
    private string Describe((int Index, double Ms)[] records)
    {
        double[] last = [.. records[(2 * records.Length / 3)..].Select(static record => record.Ms).Order()];
        int lateSeconds = records.GroupBy(record => record.Index / rate).Count(static second => 2 * second.Count(static one => one.Ms > LateMs) > second.Count());
        return string.Create(CultureInfo.InvariantCulture, $"{last[last.Length / 2]:N0} ms | {records.Max(static one => one.Ms) / 1000:0.0} s | {lateSeconds} s");
    }
}
