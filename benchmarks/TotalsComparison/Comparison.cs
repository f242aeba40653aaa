using System.Diagnostics;
using Barnabas.Client.Administration;

namespace Barnabas.TotalsComparison;

/// <summary>Lets each side add up the same backlog in a new process, checks its totals, and prints the medians.</summary>
internal sealed class Comparison(string servers, int records, int rounds)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(10);

    private int _jobs;

    public async Task RunAsync(int[] keyCounts)
    {
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = servers });
        Console.WriteLine("| keys | service | CPU, s | time, s | peak memory, MB |");
        Console.WriteLine("|---|---|---|---|---|");
        foreach (int keys in keyCounts)
        {
            var backlog = new Backlog(servers, admin, keys);
            await backlog.FillAsync(records);
            var costs = Side.All.ToDictionary(static side => side, static _ => new List<Cost>());
            for (int round = 0; round < rounds; round++)
            {
                foreach (Side side in Side.All)
                {
                    costs[side].Add(await MeasureAsync(side, backlog));
                }
            }

            foreach (var (side, all) in costs)
            {
                Cost median = all.OrderBy(static cost => cost.Cpu).ElementAt(all.Count / 2);
                Console.WriteLine(
                    $"| {keys:N0} | {side.Name} | {median.Cpu.TotalSeconds:0.0} | {median.Time.TotalSeconds:0.0} | {median.Bytes / 1e6:0} |");
            }
        }
    }

    private async Task<Cost> MeasureAsync(Side side, Backlog backlog)
    {
        var job = new Job(servers, backlog.Topic, $"job-{++_jobs}");
        await backlog.CreateOutputAsync(job);
        var clock = Stopwatch.StartNew();
        using Process service = Process.Start(Environment.ProcessPath!, ["serve", side.Name, job.Servers, job.Input, job.Group]);
        try
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            while (!await backlog.IsCommittedAsync(job))
            {
                if (service.HasExited || clock.Elapsed > Bound)
                {
                    throw new InvalidOperationException($"{side.Name} has not finished {job.Input}.");
                }

                await pace.WaitForNextTickAsync();
            }

            service.Refresh();
            var cost = new Cost(service.TotalProcessorTime, clock.Elapsed, service.PeakWorkingSet64);
            await Console.Error.WriteLineAsync($"{job.Input}, {side.Name}: {cost.Cpu.TotalSeconds:0.0} s of CPU");
            await backlog.CheckAsync(job);
            return cost;
        }
        finally
        {
            service.Kill();
        }
    }

    private sealed record Cost(TimeSpan Cpu, TimeSpan Time, long Bytes);
}
