using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.ClientLoad.Service;

/// <summary>A new cluster of three nodes as services use it: many partitions, few of them busy, small batches, and groups that commit.</summary>
internal sealed class ServiceLoad(ServiceOptions options)
{
    private const int Producers = 2;
    private const int Groups = 2;
    private const short Replicas = 3;

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns one row of the table in benchmarks/details.md.</summary>
    public async Task<string> RunAsync()
    {
        await CreateTopicsAsync();
        string idleCpu = "";
        if (options.MeasuresIdle)
        {
            await Task.Delay(options.WarmUp, TimeProvider.System);
            idleCpu = (await MeasureCpuAsync()).ToString("0.0", CultureInfo.InvariantCulture) + " %";
        }

        var traffic = new ServiceTraffic(options);
        using CancellationTokenSource sending = new(), reading = new();
        Task consumers = Task.WhenAll(Enumerable.Range(0, Groups).Select(group => Task.Run(() => traffic.ConsumeAsync($"group-{group}", reading.Token))));
        Task producers = Task.WhenAll(Enumerable.Range(0, Producers).Select(seed => traffic.ProduceAsync(seed, (double)options.Rate / Producers, sending.Token)));
        await UntilAsync("both groups to begin reading", () => Task.FromResult(consumers.IsCompleted || producers.IsCompleted || traffic.Arrived > (Groups - 1) * traffic.Acknowledged));
        await Task.Delay(options.WarmUp, TimeProvider.System);
        long from = Stopwatch.GetTimestamp();
        double cpu = await MeasureCpuAsync();
        long to = Stopwatch.GetTimestamp();
        long megabytes = SumOverNodes(static process => process.WorkingSet64) >> 20;

        await sending.CancelAsync();
        await producers;
        await UntilAsync("both groups to read every record", () => Task.FromResult(consumers.IsCompleted || traffic.Arrived >= Groups * traffic.Acknowledged));
        await reading.CancelAsync();
        await consumers;
        if (traffic.Arrived != Groups * traffic.Acknowledged)
        {
            throw new InvalidOperationException($"{Groups} groups have read {traffic.Arrived} records, but {traffic.Acknowledged} were acknowledged.");
        }

        double[] latencies = traffic.Latencies(from, to);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {options.Partitions:N0} | {options.Busy:N0} | {cpu:0.0} % | {At(0.5):0.0} ms | {At(0.99):0.0} ms | {idleCpu} | {megabytes:N0} MB |");

        double At(double quantile) => latencies[(int)(latencies.Length * quantile)];
    }

    private static async Task UntilAsync(string awaited, Func<Task<bool>> isDone)
    {
        long start = Stopwatch.GetTimestamp();
        while (!await isDone())
        {
            if (Stopwatch.GetElapsedTime(start) > LongestWait)
            {
                throw new TimeoutException($"Timed out after {LongestWait.TotalSeconds} s waiting for {awaited}.");
            }

            await Task.Delay(Pause, TimeProvider.System);
        }
    }

    private async Task CreateTopicsAsync()
    {
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = options.BootstrapServers });
        await UntilAsync($"{Replicas} brokers", async () => (await admin.DescribeClusterAsync()).Nodes.Length >= Replicas);
        var configs = ImmutableDictionary<string, string>.Empty.Add("min.insync.replicas", "2");
        foreach (string[] topics in options.Topics.Chunk(10))
        {
            (await admin.CreateTopicsAsync(topics.Select(topic => new NewTopic(topic, ServiceOptions.TopicPartitions, Replicas) { Configs = configs }))).EnsureSuccess();
        }

        await UntilAsync("all replicas to be in sync", async () => (await admin.DescribeTopicsAsync(options.Topics)).Values
            .All(static topic => topic.IsSuccess && topic.Value.Partitions.All(static partition => partition.InSyncReplicas.Length == Replicas)));
    }

    /// <summary>The CPU time of all nodes, in percent of one core.</summary>
    private async Task<double> MeasureCpuAsync()
    {
        long before = SumOverNodes(static process => process.TotalProcessorTime.Ticks);
        long start = Stopwatch.GetTimestamp();
        await Task.Delay(options.Measured, TimeProvider.System);
        return 100.0 * (SumOverNodes(static process => process.TotalProcessorTime.Ticks) - before) / Stopwatch.GetElapsedTime(start).Ticks;
    }

    private long SumOverNodes(Func<Process, long> figure) => options.ProcessIds.Sum(id =>
    {
        using var process = Process.GetProcessById(id);
        return figure(process);
    });
}
