using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Measuring;

[Collection(SharedCluster.Name)]
public sealed partial class MeasuringToolTests(ToolsCluster cluster)
{
    [Theory]
    [InlineData("producer-perf-size", "producer-perf", "--topic perf-by-{by} --num-records 50 --record-size 10 --throughput -1")]
    [InlineData("producer-perf-warmup", "producer-perf", "--topic perf-by-{by} --num-records 50 --warmup-records 10 --payload-monotonic --throughput 500")]
    [InlineData("consumer-perf", "consumer-perf", "--topic orders --num-records 6 --group perf1-by-{by}")]
    [InlineData("consumer-perf-include", "consumer-perf", "--include ord.* --num-records 6 --hide-header --group perf2-by-{by}")]
    [InlineData("consumer-perf-timeout", "consumer-perf", "--topic orders --num-records 60 --timeout 800 --group perf3-by-{by}")]
    [InlineData("consumer-perf-detailed", "consumer-perf", "--topic orders --num-records 6 --show-detailed-stats --reporting-interval 100000 --group perf4-by-{by}")]
    public async Task Measurements_are_told_as_apaches_tools_tell_them(string name, string tool, string arguments) =>
        await Comparison.SameAsync(cluster, name, tool, arguments, shape: Shape.OfNumbers);

    [Fact]
    public async Task Latency_is_told_as_apaches_tool_tells_it() => await Comparison.SameAsync(
        cluster, "e2e-latency", "e2e-latency", "--topic latency-by-{by} --num-records 3 --producer-acks all --record-size 20 --record-key-size 3 --num-headers 2 --record-header-size 4",
        shape: static text => Progress().Replace(Shape.OfNumbers(text), "#\t#.#"));

    [Fact]
    public async Task A_producer_is_paced_and_tells_on_its_way_how_it_goes()
    {
        var result = (await OurTool.RunAsync(
            "producer-perf-test",
            $"--bootstrap-server {cluster.BootstrapServers} --topic paced --num-records 600 --warmup-records 100 --record-size 100 --throughput 1000 --reporting-interval 100 --command-property linger.ms=0 acks=1")).Succeeded();
        Assert.Contains("In steady state.", result.Lines);
        Assert.Contains(result.Lines, static line => IntervalLine().IsMatch(line));
        var total = TotalLine().Match(result.Lines[^2]);
        Assert.Equal("600", total.Groups["records"].Value);
        Assert.InRange(double.Parse(total.Groups["rate"].Value, System.Globalization.CultureInfo.InvariantCulture), 1, 1100);
        Assert.StartsWith("500 steady state records sent, ", result.Lines[^1]);
        Assert.Equal(600, await cluster.CountAsync("paced"));
    }

    [Fact]
    [Slow]
    public async Task A_producer_may_send_in_transactions()
    {
        (await OurTool.RunAsync(
            "producer-perf-test",
            $"--bootstrap-server {cluster.BootstrapServers} --topic in-transactions --num-records 50 --record-size 10 --throughput 500 --transactional-id measured --transaction-duration-ms 20")).Succeeded();
        var read = (await OurTool.RunAsync(
            "console-consumer", $"--bootstrap-server {cluster.BootstrapServers} --topic in-transactions --from-beginning --max-messages 50 --command-property isolation.level=read_committed")).Succeeded();
        Assert.Equal(50, read.Lines.Length);
        Assert.True(await cluster.CountAsync("in-transactions") > 50, "The log has no markers.");
    }

    [Fact]
    public async Task Values_come_from_a_file()
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "one|two|three||");
        var result = (await OurTool.RunAsync(
            "producer-perf-test", ["--bootstrap-server", cluster.BootstrapServers, "--topic", "from-file", "--num-records", "20", "--throughput", "-1", "--payload-file", file, "--payload-delimiter", @"\|"])).Succeeded();
        Assert.Equal($"Reading payloads from: {file}", result.Lines[0]);
        Assert.Equal("Number of records read: 3", result.Lines[1]);
        var read = (await OurTool.RunAsync("console-consumer", $"--bootstrap-server {cluster.BootstrapServers} --topic from-file --from-beginning --max-messages 20")).Succeeded();
        Assert.Equal(["one", "three", "two"], read.Lines.Distinct().Order(StringComparer.Ordinal));
        File.Delete(file);
    }

    [Fact]
    public async Task Metrics_have_kafkas_names()
    {
        var result = (await OurTool.RunAsync(
            "producer-perf-test", $"--bootstrap-server {cluster.BootstrapServers} --topic with-metrics --num-records 10 --record-size 10 --throughput -1 --print-metrics --command-property client.id=measured")).Succeeded();
        Assert.Contains(result.Lines, static line => MetricLine().IsMatch(line));
        var read = (await OurTool.RunAsync(
            "consumer-perf-test", $"--bootstrap-server {cluster.BootstrapServers} --topic orders --num-records 6 --group perf-metrics --print-metrics --command-property client.id=reader")).Succeeded();
        Assert.Contains(read.Lines, static line => line.StartsWith("consumer-fetch-manager-metrics:records-consumed-total:{client-id=reader}", StringComparison.Ordinal) && line.EndsWith(" : 6.000", StringComparison.Ordinal));
        Assert.Contains(read.Lines, static line => line.StartsWith("consumer-fetch-manager-metrics:fetch-latency-avg:{client-id=reader}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Records_that_are_refused_are_told_of_once_and_the_exit_code_is_1()
    {
        var result = (await OurTool.RunAsync(
            "producer-perf-test", $"--bootstrap-server {cluster.BootstrapServers} --topic refused --num-records 10 --record-size 100 --throughput -1 --command-property max.request.size=10")).Failed();
        Assert.StartsWith("0 records sent, ", result.Lines[0]);
        Assert.Single(Regex.Matches(result.Error, "A record was not delivered"));
        Assert.Contains("10 records were not delivered", result.Error);
    }

    [Theory]
    [InlineData("producer-perf-test", "--topic in-json --num-records 10 --record-size 10 --throughput -1", "records", 10)]
    [InlineData("consumer-perf-test", "--topic orders --num-records 6 --show-detailed-stats --group perf5", "records", 6)]
    [InlineData("e2e-latency", "--topic latency-in-json --num-records 3 --producer-acks 1 --record-size 10", "records", 3)]
    public async Task A_measurement_is_one_document_in_json(string tool, string arguments, string property, int value)
    {
        var result = (await OurTool.RunAsync(tool, $"--bootstrap-server {cluster.BootstrapServers} {arguments} --output json")).Succeeded();
        Assert.Equal(value, JsonDocument.Parse(result.Out).RootElement[0].GetProperty(property).GetInt32());
    }

    [Theory]
    [InlineData("producer-perf-test", "--topic t --num-records 1 --throughput 1", "Exactly one of --record-size, --payload-file, --payload-monotonic is needed.")]
    [InlineData("producer-perf-test", "--topic t --num-records 1 --throughput 1 --record-size 1 --payload-monotonic", "Exactly one of")]
    [InlineData("producer-perf-test", "--topic t --num-records 0 --throughput 1 --record-size 1", "--num-records should be greater than zero")]
    [InlineData("producer-perf-test", "--topic t --num-records 5 --warmup-records 5 --throughput 1 --record-size 1", "--warmup-records must be fewer")]
    [InlineData("producer-perf-test", "--topic t --num-records 5 --throughput 0 --record-size 1", "--throughput is 0")]
    [InlineData("producer-perf-test", "--topic t --num-records 5 --record-size 1", "--throughput is missing")]
    [InlineData("producer-perf-test", "--topic t --num-records 5 --throughput 1 --record-size 1 --transaction-duration-ms 0", "--transaction-duration-ms should be greater than zero")]
    [InlineData("producer-perf-test", "--topic t --num-records 5 --throughput 1 --payload-file /nowhere", "/nowhere cannot be read")]
    [InlineData("producer-perf-test", "--topic t --num-records 5 --throughput 1 --record-size 1 --reporting-interval 0", "--reporting-interval should be greater than zero")]
    [InlineData("consumer-perf-test", "--topic t", "--num-records is missing")]
    [InlineData("consumer-perf-test", "--num-records 1", "Exactly one of --topic, --include is needed.")]
    [InlineData("consumer-perf-test", "--topic t --num-records 1 --messages 1", "are the same flag")]
    [InlineData("consumer-perf-test", "--topic t --num-records 1 --timeout soon", "--timeout is 'soon'")]
    [InlineData("consumer-perf-test", "--topic t --num-records 1 --date-format yyyy-ww", "'w' cannot be written here")]
    [InlineData("e2e-latency", "--topic t --num-records 1 --producer-acks 0 --record-size 1", "use 1 or all")]
    [InlineData("e2e-latency", "--topic t --num-records 0 --producer-acks 1 --record-size 1", "--num-records should be greater than zero")]
    [InlineData("e2e-latency", "a b", "There are 2 arguments without a flag; expected 5 or 6")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string tool, string arguments, string sentence)
    {
        var result = (await OurTool.RunAsync(tool, $"--bootstrap-server {cluster.BootstrapServers} {arguments}")).Failed();
        Assert.Contains(sentence, result.Error);
        Assert.Contains($"Try 'barnabas {tool} --help'", result.Error);
    }

    [GeneratedRegex(@"#\t#\.#+")]
    private static partial Regex Progress();

    [GeneratedRegex(@"^\d+ records sent, \d+\.\d records/sec \(\d+\.\d\d MB/sec\), \d+\.\d ms avg latency, \d+\.\d ms max latency\.$")]
    private static partial Regex IntervalLine();

    [GeneratedRegex(@"^(?<records>\d+) records sent, (?<rate>\d+\.\d{6}) records/sec \(\d+\.\d\d MB/sec\), .* ms 99\.9th\.$")]
    internal static partial Regex TotalLine();

    [GeneratedRegex(@"^producer-metrics:record-send-total:\{client-id=measured\} +: 10\.000$")]
    private static partial Regex MetricLine();
}
