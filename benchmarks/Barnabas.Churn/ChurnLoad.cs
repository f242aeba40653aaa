using System.Diagnostics;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;

namespace Barnabas.Churn;

/// <summary>A light load in which nothing lasts: each round has its own clients, topic, transactional id and group.</summary>
internal sealed class ChurnLoad(string servers, Uri metrics)
{
    private const int Records = 10;
    private const int RoundsPerScrape = 5;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1.7);

    /// <returns>Whether every round succeeded.</returns>
    public async Task<bool> RunAsync(TimeSpan duration)
    {
        using var timer = new PeriodicTimer(Interval);
        var clock = Stopwatch.StartNew();
        int rounds = 0;
        int failed = 0;
        while (clock.Elapsed < duration && await timer.WaitForNextTickAsync())
        {
            try
            {
                await RunRoundAsync(++rounds);
            }
            catch (Exception failure)
            {
                // One timeout on a busy machine should not cost a run of hours.
                failed++;
                Console.Error.WriteLine($"Round {rounds} failed: {failure.Message}");
            }
        }

        Console.WriteLine($"{rounds} rounds, {failed} failed");
        return failed == 0;
    }

    private async Task RunRoundAsync(int round)
    {
        string name = $"churn-{round}";
        await using var admin = new AdminClient(new() { BootstrapServers = servers, ClientId = name });
        (await admin.CreateTopicsAsync([new(name, 2)])).EnsureSuccess();
        await ProduceAsync(name);
        await ConsumeAsync(name, round % 2 == 0 ? GroupProtocol.Classic : GroupProtocol.Consumer);
        if (round % RoundsPerScrape == 0)
        {
            using var http = new HttpClient();
            await http.GetByteArrayAsync(metrics);
        }

        (await admin.DeleteConsumerGroupsAsync([name])).EnsureSuccess();
        (await admin.DeleteTopicsAsync([name])).EnsureSuccess();
    }

    private async Task ProduceAsync(string name)
    {
        var options = new ProducerOptions { BootstrapServers = servers, ClientId = name, TransactionalId = name };
        await using var producer = new KafkaProducer<int, int>(options);
        await producer.InitTransactionsAsync();
        await using var transaction = producer.BeginTransaction();
        for (int number = 0; number < Records; number++)
        {
            producer.Send(new ProducerRecord<int, int>(name, number, number));
        }

        await transaction.CommitAsync();
    }

    private async Task ConsumeAsync(string name, GroupProtocol protocol)
    {
        await using var consumer = new KafkaConsumer<int, int>(new ConsumerOptions
        {
            BootstrapServers = servers,
            ClientId = name,
            GroupId = name,
            GroupProtocol = protocol,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        });
        consumer.Subscribe([name]);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        int read = 0;
        while (read < Records)
        {
            read += (await consumer.PollAsync(TimeSpan.FromSeconds(1), timeout.Token)).Count;
        }

        await consumer.CommitAsync();
    }
}
