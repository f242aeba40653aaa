using Barnabas.Tests.Processes;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>The long runs of hosted consumers, queue services and the outbox.</summary>
public sealed class ServiceSuiteTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(15);

    [Fact]
    public async Task Tests_pass_against_Apache_Kafka()
    {
        Storm.Require();
        ApacheKafka.Require("4.4");
        await using var broker = await BrokerProcess.StartAsync(
            BrokerKind.Apache44,
            ("auto.create.topics.enable", "false"),
            ("log.retention.ms", "-1"),
            ("group.initial.rebalance.delay.ms", "0"),
            ("group.consumer.assignment.interval.ms", "0"),
            ("group.share.assignment.interval.ms", "0"),
            ("offsets.topic.num.partitions", "4"),
            ("transaction.state.log.num.partitions", "4"),
            ("share.coordinator.state.topic.num.partitions", "2"),
            ("share.coordinator.state.topic.replication.factor", "1"),
            ("share.coordinator.state.topic.min.isr", "1"));

        // The storm only enlarges a property test of these projects, which uses no broker.
        Dictionary<string, string> brokers = new() { [OtherBrokers.Variable] = broker.Bootstrap, ["BARNABAS_STORM"] = "0" };

        (await Tool.RunAsync(PathOf("Barnabas.Client.Outbox.Tests"), ["-class", "*.SqliteTests"], null, brokers, Bound)).Succeeded();
        (await Tool.RunAsync(PathOf("Barnabas.Client.Hosting.Tests"), ["-maxThreads", "6"], null, brokers, Bound)).Succeeded();
    }

    [Fact]
    public async Task Simulated_services_account_for_every_record()
    {
        Storm.Require();
        ToolResult run = await Tool.RunAsync(PathOf("Barnabas.Simulation.Services"), ["--seeds", "2"], bound: Bound);
        Assert.Contains("2 seeds passed", run.Succeeded().Error);
    }

    [Fact]
    public async Task Simulated_tables_equal_their_log()
    {
        Storm.Require();
        ToolResult run = await Tool.RunAsync(PathOf("Barnabas.Simulation.Services"), ["tables", "--seeds", "3"], bound: Bound);
        Assert.Contains("3 seeds passed", run.Succeeded().Error);
    }

    /// <summary>Odd and even seeds have different group protocols.</summary>
    [Fact]
    public async Task Simulated_totals_equal_their_input()
    {
        int seeds = Storm.IsOn ? 8 : 2;
        ToolResult run = await Tool.RunAsync(PathOf("Barnabas.Simulation.Services"), ["totals", "--seeds", $"{seeds}"], bound: Bound);
        Assert.Contains($"{seeds} seeds passed", run.Succeeded().Error);
    }

    private static string PathOf(string project) =>
        Path.Combine(AppContext.BaseDirectory.Replace("Barnabas.Client.Outbox.EndToEnd.Tests", project), project);
}
