using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Tools.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Queues;

[Slow]
public sealed partial class ShareConsumerToolsTests(QueueCluster queues) : IClassFixture<QueueCluster>
{
    private const string Console = "console-share-consumer", Perf = "share-consumer-perf-test", Verifiable = "verifiable-share-consumer";

    [Fact]
    public async Task The_console_consumer_releases_rejects_and_accepts_as_apaches_does()
    {
        await queues.FillAsync("printed", 3);
        await queues.StartAsync("printers-by-{by}", "printed");
        await queues.StartAsync("rejecters-by-{by}", "printed");
        const string Format = "--formatter-property print.offset=true --formatter-property print.delivery=true --formatter-property print.epoch=true";
        await SameAsync(Console, "release", $"--topic printed --group printers-by-{{by}} --max-messages 3 --release {Format}");
        Assert.Equal(3, await queues.LagAsync("printers-by-ours", "printed"));
        await SameAsync(Console, "accept", $"--topic printed --group printers-by-{{by}} --max-messages 3 --enable-systest-events {Format}");
        Assert.Equal(0, await queues.LagAsync("printers-by-ours", "printed"));
        await SameAsync(Console, "reject", "--topic printed --group rejecters-by-{by} --max-messages 3 --reject");
        Assert.Equal(0, await queues.LagAsync("rejecters-by-ours", "printed"));
        await SameAsync(Console, "timeout", "--topic printed --group printers-by-{by} --timeout-ms 200");
    }

    [Fact]
    public async Task A_short_run_uses_up_no_delivery_of_the_records_that_it_does_not_print()
    {
        await queues.FillAsync("sampled", 3);
        await queues.StartAsync(Console, "sampled");
        for (int offset = 0; offset < 2; offset++)
        {
            var record = JsonDocument.Parse((await queues.RunAsync(Console, "--topic sampled --max-messages 1 --output json")).Succeeded().Out).RootElement;
            Assert.Equal((offset, 1), (record.GetProperty("offset").GetInt32(), record.GetProperty("deliveryCount").GetInt32()));
        }
    }

    [Fact]
    public async Task A_record_that_cannot_be_printed_stays_unless_it_is_to_be_rejected()
    {
        await queues.FillAsync("garbled", 2);
        await queues.StartAsync("decoders", "garbled");
        const string Flags = "--topic garbled --group decoders --max-messages 2 --formatter-property print.offset=true"
            + " --value-deserializer org.apache.kafka.common.serialization.LongDeserializer";
        var stopped = (await queues.RunAsync(Console, Flags)).Failed();
        Assert.Contains("offset 0 of garbled-0 cannot be printed", stopped.Error);
        Assert.Equal(("", 2), (stopped.Out, await queues.LagAsync("decoders", "garbled")));

        var rejected = (await queues.RunAsync(Console, $"{Flags} --reject-message-on-error")).Succeeded();
        Assert.Equal(("", 0), (rejected.Out, await queues.LagAsync("decoders", "garbled")));
    }

    [Fact]
    public async Task Records_that_do_not_reach_the_output_are_not_accepted()
    {
        await queues.FillAsync("piped", 2);
        await queues.StartAsync("pipers", "piped");
        using var error = new StringWriter();
        using var output = new ClosedPipe();
        var arguments = OurTool.Words($"--bootstrap-server {queues.Tools.BootstrapServers} --topic piped --group pipers");
        Assert.Equal(1, await ToolRunner.RunAsync(ToolCatalog.Find(Console)!, arguments, new(Stream.Null, output, error) { Random = new() }, default));
        Assert.Contains("Unable to write to standard out", error.ToString());
        Assert.Equal(2, await queues.LagAsync("pipers", "piped"));
    }

    [Fact]
    public async Task The_performance_test_prints_apaches_columns_and_accepts_what_it_reads()
    {
        await queues.FillAsync("load", 50);
        await queues.StartAsync("one-by-{by}", "load");
        await queues.StartAsync("two-by-{by}", "load");
        var one = await SameAsync(Perf, "one", "--topic load --group one-by-{by} --num-records 50 --timeout 50000", Shape.OfNumbers);
        Assert.Equal("50", one.Lines[^1].Split(", ")[5]);
        Assert.Equal(0, await queues.LagAsync("one-by-ours", "load"));

        const string Details = "--threads 2 --show-consumer-stats --show-detailed-stats --reporting-interval 1 --hide-header --timeout 50000";
        await SameAsync(Perf, "detailed", $"--topic load --group two-by-{{by}} --num-records 50 {Details}", OfDetails);
        await SameAsync(Perf, "timeout", "--topic load --group one-by-{by} --num-records 1 --timeout 300", Shape.OfNumbers);
    }

    [Fact]
    public async Task The_verifiable_consumer_prints_apaches_events()
    {
        await queues.FillAsync("numbers", 3);
        const string Flags = "--topic numbers --offset-reset-strategy earliest";
        await SameAsync(Verifiable, "auto", $"{Flags} --group-id auto-by-{{by}} --max-messages 3 --verbose", OfEvents);
        Assert.Equal(0, await queues.LagAsync("auto-by-ours", "numbers"));

        // Offset 0 is accepted, 1 is renewed and then rejected, and 2 is rejected.
        const string Pattern = "--acknowledgement-mode sync --ack-pattern accept,renew,reject";
        await SameAsync(Verifiable, "pattern", $"{Flags} --group-id pattern-by-{{by}} --max-messages 4 {Pattern}", OfEvents);
        Assert.Equal(0, await queues.LagAsync("pattern-by-ours", "numbers"));
    }

    [Fact]
    public async Task The_verifiable_consumer_confirms_its_acknowledgements_when_it_is_stopped()
    {
        await queues.FillAsync("endless", 2);
        await queues.StartAsync("stoppers", "endless");
        using CancellationTokenSource stop = new();
        var arguments = OurTool.Words($"--bootstrap-server {queues.Tools.BootstrapServers} --topic endless --group-id stoppers --acknowledgement-mode async");
        var running = OurTool.RunAsync(Verifiable, arguments, stop: stop.Token);
        await Until.ReachedAsync("both records are accepted", async () => await queues.LagAsync("stoppers", "endless") == 0);
        await stop.CancelAsync();

        string events = (await running).Out;
        Assert.Contains("\"offsets\":[0,1]}],\"success\":true", events);
        Assert.Matches("(?s)shutdown_requested.*shutdown_complete\"}\n$", events);
    }

    [Theory]
    [InlineData(Console, "", "--topic is missing")]
    [InlineData(Console, "--topic t --release --reject", "--reject cannot be used with --release")]
    [InlineData(Console, "--topic t --group a --command-property group.id=b", "do not match")]
    [InlineData(Perf, "--topic t", "--num-records is missing")]
    [InlineData(Perf, "--topic t --num-records 1 --threads 0", "--threads should be greater than zero")]
    [InlineData(Verifiable, "--topic t --group-id g --acknowledgement-mode never", "it is auto, sync or async")]
    [InlineData(Verifiable, "--topic t --group-id g --offset-reset-strategy none", "it is earliest or latest")]
    [InlineData(Verifiable, "--topic t --group-id g --ack-pattern accept", "needs --acknowledgement-mode")]
    [InlineData(Verifiable, "--topic t --group-id g --acknowledgement-mode sync --ack-pattern renew", "settles no record")]
    [InlineData(Verifiable, "--topic t --group-id g --acknowledgement-mode sync --ack-pattern 1", "--ack-pattern has '1'")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string tool, string arguments, string sentence) =>
        Assert.Contains(sentence, (await queues.RunAsync(tool, arguments)).Failed().Error);

    /// <summary>The number of progress lines depends on the timing.</summary>
    private static string OfDetails(string text) => string.Join('\n', Shape.OfNumbers(text).Split('\n').Distinct());

    /// <summary>Apache's tool prints offsets and counts in the order of a hash table.</summary>
    private static string OfEvents(string text) =>
        Unordered().Replace(Shape.OfEvents(text), static items => string.Join(',', items.Value.Split(',').Order(StringComparer.Ordinal)));

    [GeneratedRegex("""(?<="offsets":\[|"ackTypeCounts":{)[^\]}]*""")]
    private static partial Regex Unordered();

    private Task<ToolResult> SameAsync(string tool, string name, string arguments, Func<string, string>? shape = null) =>
        Comparison.SameAsync(queues.Tools, $"{tool}-{name}", tool, arguments, shape: shape);

    private sealed class ClosedPipe : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer) => throw new BrokenOutputException();
    }
}
