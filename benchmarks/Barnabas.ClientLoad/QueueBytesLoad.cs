using System.Diagnostics;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.ClientLoad;

/// <summary>Compares the bytes that a queue service receives with those of its jobs. Needs Linux's <c>ss</c>.</summary>
internal sealed class QueueBytesLoad(string servers, CompressionCodec codec, int perBatch)
{
    public const int MaxRatio = 10;
    private const int JobBytes = 90;
    private const int MinJobs = 2000;

    private readonly string _name = $"queue-load-{Guid.NewGuid():N}";
    private readonly int _jobs = Math.Max(MinJobs, perBatch);

    public async Task<double> RunAsync(int concurrency)
    {
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = servers });
        (await admin.CreateTopicsAsync([new(_name, 1)])).EnsureSuccess();
        try
        {
            await FillAsync();
            Dictionary<TopicPartition, long> start = new() { [new TopicPartition(_name, 0)] = 0 };
            (await admin.AlterShareGroupOffsetsAsync(_name, start)).EnsureSuccess();
            return (double)await ConsumeAsync(concurrency) / _jobs / JobBytes;
        }
        finally
        {
            (await admin.DeleteTopicsAsync([_name])).EnsureSuccess();
        }
    }

    /// <summary>The kernel's count for the open connections of this process.</summary>
    private static async Task<long> ReceivedAsync()
    {
        const string Counter = "bytes_received:";
        using var ss = Process.Start(new ProcessStartInfo("ss", "-tinpHO") { RedirectStandardOutput = true })!;
        long received = (await ss.StandardOutput.ReadToEndAsync()).Split('\n')
            .Where(static line => line.Contains($"pid={Environment.ProcessId},", StringComparison.Ordinal))
            .SelectMany(static line => line.Split(' '))
            .Where(static word => word.StartsWith(Counter, StringComparison.Ordinal))
            .Sum(static word => long.Parse(word.AsSpan(Counter.Length), CultureInfo.InvariantCulture));
        return received > 0 ? received : throw new InvalidOperationException("ss shows no connection of this process.");
    }

    private async Task FillAsync()
    {
        var random = new Random(1);
        await using var producer = new KafkaProducer<string?, string>(
            new ProducerOptions { BootstrapServers = servers, CompressionType = codec, BatchSize = 1_040_000, LingerMs = 10_000 });
        foreach (int[] batch in Enumerable.Range(0, _jobs).Chunk(perBatch))
        {
            Task[] sends = [.. batch.Select(_ => producer.SendAsync(new(_name, null, random.GetHexString(JobBytes))))];
            await producer.FlushAsync();
            await Task.WhenAll(sends);
        }
    }

    private async Task<long> ConsumeAsync(int concurrency)
    {
        int handled = 0;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services
            .AddKafkaQueueService<string?, string>(
                new QueueServiceOptions { Topics = [_name], Concurrency = concurrency },
                options => options with { BootstrapServers = servers, GroupId = _name })
            .Handle((_, _, _) =>
            {
                if (Interlocked.Increment(ref handled) == _jobs)
                {
                    done.SetResult();
                }

                return Task.CompletedTask;
            });
        using IHost host = builder.Build();
        await host.StartAsync();
        await done.Task.WaitAsync(TimeSpan.FromMinutes(10));
        long received = await ReceivedAsync();
        await host.StopAsync();
        return received;
    }
}
