using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Measuring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Measuring;

[Collection(SharedCluster.Name)]
public sealed class MeasuringProcessTests(ToolsCluster cluster)
{
    [Fact]
    public async Task The_real_tool_ends_in_order_on_ctrl_c_and_tells_what_it_measured()
    {
        await using var tool = RealTool.Start(OurTool.Words(
            $"producer-perf-test --bootstrap-server {cluster.BootstrapServers} --topic interrupted --num-records 1000000 --record-size 10 --throughput 500 --reporting-interval 50 --command-property linger.ms=0"));
        await tool.SeeAsync("records/sec");
        tool.Interrupt();
        var result = await tool.EndAsync();
        Assert.Equal(130, result.ExitCode);
        var total = MeasuringToolTests.TotalLine().Match(result.Lines[^1]);
        Assert.Equal(await cluster.CountAsync("interrupted"), long.Parse(total.Groups["records"].Value, System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task The_real_tools_measure_latency_by_position_and_reading()
    {
        var latency = (await RealTool.RunAsync($"e2e-latency {cluster.BootstrapServers} by-position 3 1 10")).Succeeded();
        Assert.Matches("^Avg latency: [0-9.]+ ms$", latency.Lines[^2]);
        Assert.Contains("Arguments without flags are deprecated", latency.Error);
        var reading = (await RealTool.RunAsync($"consumer-perf-test --bootstrap-server {cluster.BootstrapServers} --topic orders --num-records 6 --hide-header --date-format yyyy")).Succeeded();
        Assert.Equal(10, Assert.Single(reading.Lines).Split(", ").Length);
        Assert.Matches("^[0-9]{4}, [0-9]{4}, ", reading.Lines[0]);
    }
}
