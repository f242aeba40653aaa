using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.ClientLoad;

/// <summary>
/// A hosted consumer whose handler waits 1 ms reads records with random keys, first sequentially and then in parallel. Checks the keys' order.
/// </summary>
internal sealed class HostedLoad(string servers, int partitions, int keys, bool blocks)
{
    /// <summary>A third of these are the warm-up.</summary>
    private const int RecordsPerHandler = 3000;

    private readonly string _topic = $"hosted-load-{Guid.NewGuid():N}";

    public async Task<string> RunAsync(int concurrency)
    {
        await using var admin = new AdminClient(new() { BootstrapServers = servers });
        (await admin.CreateTopicsAsync([new(_topic, partitions)])).EnsureSuccess();
        try
        {
            await FillAsync(concurrency * RecordsPerHandler);
            double sequential = await RateAsync(1), parallel = await RateAsync(concurrency);
            return string.Create(
                CultureInfo.InvariantCulture,
                $"sequential {sequential:0} records/s, {concurrency} by key {parallel:0} records/s, ratio {parallel / sequential:0.0}");
        }
        finally
        {
            (await admin.DeleteTopicsAsync([_topic])).EnsureSuccess();
        }
    }

    /// <summary>.NET's timers follow a coarse clock, so a delay of 1 ms may take 4 ms or more. A sleeping thread is more exact.</summary>
    private Task WaitAsync(CancellationToken cancellation)
    {
        if (!blocks)
        {
            return Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, cancellation);
        }

        Thread.Sleep(1);
        return Task.CompletedTask;
    }

    private async Task FillAsync(int count)
    {
        var random = new Random(1);
        await using var producer = new KafkaProducer<int, int>(new() { BootstrapServers = servers });
        await Task.WhenAll(Enumerable.Range(1, count).Select(number => producer.SendAsync(new(_topic, random.Next(keys), number))));
    }

    private async Task<double> RateAsync(int concurrency)
    {
        int total = concurrency * RecordsPerHandler, warmUp = total / 3, handled = 0;
        int[] lastOfKey = new int[keys];
        long start = 0;
        var elapsed = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services
            .AddKafkaConsumerService<int, int>(
                new() { Topics = [_topic], Concurrency = concurrency },
                options => options with { BootstrapServers = servers, GroupId = $"{_topic}-{Guid.NewGuid():N}", AutoOffsetReset = AutoOffsetReset.Earliest })
            .Handle(async (record, _, cancellation) =>
            {
                await WaitAsync(cancellation);
                if (Interlocked.Exchange(ref lastOfKey[record.Key], record.Value) > record.Value)
                {
                    elapsed.TrySetException(new InvalidOperationException($"Key {record.Key} is out of order at offset {record.Offset}."));
                }

                int count = Interlocked.Increment(ref handled);
                if (count == warmUp)
                {
                    start = Stopwatch.GetTimestamp();
                }
                else if (count == total)
                {
                    elapsed.TrySetResult(Stopwatch.GetElapsedTime(start));
                }
            });
        using IHost host = builder.Build();
        await host.StartAsync();
        double seconds = (await elapsed.Task.WaitAsync(TimeSpan.FromMinutes(5))).TotalSeconds;
        await host.StopAsync();
        return (total - warmUp) / seconds;
    }
}
