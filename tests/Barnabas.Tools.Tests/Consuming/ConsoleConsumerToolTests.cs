using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Consuming;

[Collection(SharedCluster.Name)]
public sealed class ConsoleConsumerToolTests(ToolsCluster cluster)
{
    private const string Everything =
        "--property print.key=true --property print.timestamp=true --property print.partition=true --property print.offset=true --property print.headers=true";

    [Theory]
    [InlineData("console-consumer-partition", "--topic orders --partition 0 --offset earliest --max-messages 3")]
    [InlineData("console-consumer-offset", "--topic orders --partition 1 --offset 2 --max-messages 1")]
    [InlineData("console-consumer-everything", "--topic orders --partition 1 --from-beginning --max-messages 3 " + Everything)]
    [InlineData("console-consumer-separators", "--topic orders --partition 1 --offset 0 --max-messages 3 --formatter-property print.key=true --formatter-property key.separator=-" +
        " --formatter-property null.literal=NOTHING --formatter-property print.headers=true --formatter-property headers.separator=; --formatter-property line.separator=|")]
    [InlineData("console-consumer-no-value", "--topic orders --partition 1 --offset 0 --max-messages 3 --formatter-property print.key=true --formatter-property print.value=false")]
    [InlineData("console-consumer-bytes", "--topic orders --partition 0 --offset 0 --max-messages 2 --value-deserializer org.apache.kafka.common.serialization.BytesDeserializer")]
    [InlineData("console-consumer-noop", "--topic orders --partition 0 --offset 0 --max-messages 2 --formatter org.apache.kafka.tools.consumer.NoOpMessageFormatter")]
    [InlineData("console-consumer-timeout", "--topic orders --partition 2 --offset 0 --timeout-ms 1000")]
    public async Task Console_consumer_prints_what_apaches_tool_prints(string name, string arguments) => await Comparison.SameAsync(cluster, name, "console-consumer", arguments);

    /// <summary>Two commits and a group, as brokers write them to <c>__consumer_offsets</c>; the second commit is taken back.</summary>
    [Fact]
    public async Task Records_of_brokers_are_printed_by_kafkas_formatters()
    {
        const string Topic = "copied-offsets";
        await cluster.CreateTopicAsync(Topic);
        await using (var producer = new KafkaProducer<byte[]?, byte[]?>(new ProducerOptions { BootstrapServers = cluster.BootstrapServers }))
        {
            string billing = "000762696c6c696e67" + "00066f7264657273"; // "billing", "orders"
            await SendAsync("0001" + billing + "00000000", "0003" + "000000000000002a" + "00000007" + "0000" + "0000018bcfe56800");
            await SendAsync("0001" + billing + "00000001", null);
            await SendAsync("0002" + "000762696c6c696e67", null);

            Task SendAsync(string key, string? value) =>
                producer.SendAsync(new ProducerRecord<byte[]?, byte[]?>(Topic, null, null, Convert.FromHexString(key), value is null ? null : Convert.FromHexString(value)));
        }

        string arguments = $"--topic {Topic} --partition 0 --offset earliest --max-messages 3 --formatter org.apache.kafka.tools.consumer.";
        await Comparison.SameAsync(cluster, "console-consumer-offsets-formatter", "console-consumer", arguments + "OffsetsMessageFormatter");
        await Comparison.SameAsync(cluster, "console-consumer-groups-formatter", "console-consumer", arguments + "GroupMetadataMessageFormatter");
    }

    [Fact]
    public async Task All_partitions_are_read_from_the_beginning()
    {
        var result = (await RunAsync("--topic orders --from-beginning --max-messages 6 --property print.key=true --property key.separator=-")).Succeeded();
        Assert.Equal(["key0-value0", "key1-value1", "key2-value2", "key3-value3", "key4-null", "null-value5"], result.Lines.Order(StringComparer.Ordinal));
        Assert.Contains("Processed a total of 6 messages", result.Error);
    }

    [Fact]
    public async Task A_group_commits_what_was_printed_and_nothing_more()
    {
        (await RunAsync("--topic orders --group printers --from-beginning --max-messages 4")).Succeeded();
        var committed = (await cluster.Admin.ListConsumerGroupOffsetsAsync("printers")).EnsureSuccess();
        Assert.Equal(4, committed.Values.Sum(static offset => offset!.Offset));
        var rest = (await RunAsync("--topic orders --group printers --max-messages 2")).Succeeded();
        Assert.Equal(2, rest.Lines.Length);
        committed = (await cluster.Admin.ListConsumerGroupOffsetsAsync("printers")).EnsureSuccess();
        Assert.Equal(3, committed[new TopicPartition("orders", 0)]!.Offset);
        Assert.Equal(3, committed[new TopicPartition("orders", 1)]!.Offset);
    }

    [Fact]
    public async Task A_run_that_is_told_to_stop_commits_and_leaves_its_group()
    {
        using var stop = new CancellationTokenSource();
        var run = OurTool.RunAsync("console-consumer", ["--bootstrap-server", cluster.BootstrapServers, "--topic", "orders", "--group", "stopped", "--from-beginning"], stop: stop.Token);
        await Until.ReachedAsync("the member is there", async () => (await DescribeAsync("stopped")) is { IsSuccess: true, Value.Members: [{ Assignment.Length: 3 }] });
        await stop.CancelAsync();
        var result = await run;
        Assert.Contains("Processed a total of", result.Error);
        Assert.Empty((await DescribeAsync("stopped")).Value.Members);
    }

    [Theory]
    [InlineData("--topic ordres --command-property allow.auto.create.topics=false", "WARN There is no topic ordres yet: this consumer waits for it")]
    [InlineData("--topic orders --partition 7", "WARN There is no partition orders-7 yet, the topic has 3: this consumer waits for it")]
    [Slow]
    public async Task Who_waits_for_what_is_not_there_is_told(string arguments, string warning) =>
        Assert.Contains(warning, (await RunAsync(arguments + " --timeout-ms 1000")).Succeeded().Error);

    [Fact]
    public async Task A_record_is_a_document_in_json()
    {
        var result = (await RunAsync("--topic orders --partition 1 --offset 0 --max-messages 3 --output json")).Succeeded();
        var first = JsonDocument.Parse(result.Lines[0]).RootElement;
        Assert.Equal("key1", first.GetProperty("key").GetString());
        Assert.Equal("1", first.GetProperty("headers")[0].GetProperty("value").GetString());
        Assert.Equal(ToolsCluster.FirstTimestamp + 1000, first.GetProperty("timestamp").GetInt64());
        Assert.Equal(JsonValueKind.Null, JsonDocument.Parse(result.Lines[2]).RootElement.GetProperty("key").ValueKind);
    }

    [Fact]
    public async Task A_value_that_is_not_of_the_type_ends_the_run_where_nobody_says_otherwise()
    {
        const string AsLong = "--topic orders --partition 0 --offset 0 --max-messages 2 --value-deserializer org.apache.kafka.common.serialization.LongDeserializer";
        Assert.Contains("--skip-message-on-error", (await RunAsync(AsLong, expectFailure: true)).Failed().Error);
        Assert.Contains("Processed a total of 2 messages", (await RunAsync(AsLong + " --skip-message-on-error")).Succeeded().Error);
    }

    [Theory]
    [InlineData("", "Exactly one of --topic, --include is needed.")]
    [InlineData("--topic t --offset 3", "--partition is missing")]
    [InlineData("--topic t --partition 0 --offset soon", "--offset is 'soon'; it is earliest, latest, or a non-negative number.")]
    [InlineData("--topic t --partition 0 --group g", "--group cannot be used with --partition")]
    [InlineData("--topic t --from-beginning --command-property auto.offset.reset=latest", "--from-beginning cannot be used with auto.offset.reset=latest")]
    [InlineData("--topic t --group a --command-property group.id=b", "do not match: 'a', 'b'")]
    [InlineData("--topic t --property a=b --formatter-property a=b", "are the same flag")]
    [InlineData("--topic t --formatter com.example.Mine", "Java classes cannot be loaded here")]
    [InlineData("--topic t --command-property request.timeout.ms=never", "request.timeout.ms")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) =>
        Assert.Contains(sentence, (await RunAsync(arguments, expectFailure: true)).Failed().Error);

    private async Task<Outcome<Client.Administration.Groups.ConsumerGroupDescription>> DescribeAsync(string group) =>
        (await cluster.Admin.DescribeConsumerGroupsAsync([group]))[group];

    private async Task<ToolResult> RunAsync(string arguments, bool expectFailure = false)
    {
        var result = await OurTool.RunAsync("console-consumer", $"--bootstrap-server {cluster.BootstrapServers} {arguments}");
        return expectFailure ? result : result.Succeeded();
    }
}
