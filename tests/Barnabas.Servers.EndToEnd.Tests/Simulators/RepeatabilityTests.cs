namespace Barnabas.Servers.EndToEnd.Tests.Simulators;

/// <summary>Two processes hash strings differently, which a simulated run must not depend on.</summary>
public sealed class RepeatabilityTests
{
    [Theory]
    [InlineData("Barnabas.Simulation", "", 10)]
    [InlineData("Barnabas.Simulation.Replication", "", 5)]
    [InlineData("Barnabas.Simulation.Nodes", "kraft", 3)]
    [InlineData("Barnabas.Simulation.Nodes", "zookeeper", 2)]
    [InlineData("Barnabas.Simulation.Nodes", "migration", 2)]
    [InlineData("Barnabas.Simulation.Nodes", "transactions", 1)]
    [InlineData("Barnabas.Simulation.Nodes", "queues", 1)]
    [InlineData("Barnabas.Simulation.Nodes", "balancer", 1)]
    [InlineData("Barnabas.Simulation.Nodes", "blackouts", 1)]
    [InlineData("Barnabas.Simulation.Nodes", "sick", 1)]
    [InlineData("Barnabas.Simulation.Nodes", "stops", 3)]
    [InlineData("Barnabas.Simulation.Nodes", "tiering", 1)]
    public async Task A_seed_runs_the_same_way_in_every_process(string simulator, string mode, int seedsInStorm)
    {
        Storm.Require(when: mode is not ("" or "kraft"));
        int seeds = Storm.IsOn ? seedsInStorm : 1;
        string[] command = ["exec", Path.Combine(AppContext.BaseDirectory, $"{simulator}.dll"), .. mode.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--seeds", $"{seeds}"];

        ToolResult[] runs = await Task.WhenAll(RunAsync(), RunAsync());

        Assert.All(runs, run => Assert.StartsWith($"{seeds} seeds passed", run.Succeeded().Error, StringComparison.Ordinal));
        Assert.Equal(seeds, runs[0].Lines.Length);
        Assert.Equal(runs[0].Out, runs[1].Out);

        Task<ToolResult> RunAsync() => Tool.RunAsync("dotnet", command, bound: TimeSpan.FromMinutes(5));
    }
}
