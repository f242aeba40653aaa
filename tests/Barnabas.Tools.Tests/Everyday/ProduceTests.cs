using System.Text;
using Barnabas.Client.Records;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class ProduceTests : Workstation
{
    protected override Dictionary<string, string> BrokerSettings => new() { ["log.retention.ms"] = "604800000" };

    [Fact]
    public async Task Json_carries_every_byte_into_a_copy()
    {
        await Kafka.CreateTopicAsync("copy", 3);
        long time = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - 5000;
        var headers = new Headers().Add("h", new byte[] { 0xff, 0 }).Add("h", "").Add("h", (byte[]?)null);
        ProducerRecord<byte[]?, byte[]?>[] records =
        [
            new("orders", 2, time, [0, 0, 0, 200], [0xed, 0xa0, 0x80], headers),
            new("orders", 2, time + 1, null, []),
            new("orders", 2, time - 1, [], null),
            new("orders", 2, time, "null"u8.ToArray(), "\ufeff{ \"K\u00f6ln\": 1.0 }\r\n\e\0"u8.ToArray()),
        ];
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>();
        foreach (var record in records)
        {
            await producer.SendAsync(record);
        }

        string[] export = await LinesAsync("consume orders --until end --output json");
        Assert.All(export, static line => Assert.True(Ascii.IsValid(line), line));
        await File.WriteAllLinesAsync(Path.Combine(Home, "export"), export, Encoding.Unicode);
        await LinesAsync("produce copy --input json --keep-partitions --file ~/export");

        await using var consumer = Kafka.CreateConsumer<byte[]?, byte[]?>("check");
        consumer.Subscribe(["copy"]);
        var copies = await consumer.ReadAllAsync().Take(records.Length).ToArrayAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(records.Select(static one => one.Key), copies.Select(static one => one.Key));
        Assert.Equal(records.Select(static one => one.Value), copies.Select(static one => one.Value));
        Assert.Equal(records.Select(static one => (2, one.Timestamp!.Value)), copies.Select(static one => (one.Partition, one.Timestamp)));
        Assert.Equal(headers.Select(static one => one.Value), copies[0].Headers.Select(static one => one.Value));
    }

    [Theory]
    [InlineData("utf-8", "lines", "Köln\n{}")]
    [InlineData("utf-16", "lines", "Köln\n{}\n")]
    [InlineData("utf-32", "lines", "Köln\n{}\n")]
    [InlineData("utf-8", "json", "[\n {\n  \"value\": \"Köln\"\n },\n { \"value\": {} }\n]\n")]
    [InlineData("utf-16BE", "json", "{\"value\": \"Köln\"}\n\n{\"value\": \"{}\"}")]
    [Slow]
    public async Task Input_may_come_from_Windows_or_an_editor(string encoding, string form, string text)
    {
        (await RunAsync($"produce orders -p 0 --input {form}", SavedOnWindows(text, encoding))).Succeeded();
        Assert.Equal(["Köln", "{}"], await LinesAsync("consume orders --until end"));
    }

    [Theory]
    [InlineData("""{"value": }""", "not valid JSON")]
    [InlineData("""{"vaule": "x"}""", "did you mean value?")]
    [InlineData("""{"value": "x", "headers": [{"key": "h", "vaule": "x"}]}""", "did you mean value?")]
    [InlineData("""{"value": "x", "value": "y"}""", "twice")]
    [InlineData("""{"value": "hidden", "valueBase64": "/w=="}""", "--prefer-base64")]
    [InlineData("""{"value": null, "valueBase64": "/w=="}""", "disagree")]
    [InlineData("""{"value": "x", "headers": [{"key": "h", "value": "fe", "valueBase64": "/w=="}]}""", "disagree")]
    [InlineData("""{"value": {}, "valueSchema": {"id": 1}}""", "--schema-registry")]
    [InlineData("""{"value": "x", "partition": 3, "partitionCount": 3}""", "--by-key")]
    [InlineData("""{"value": "x", "timestamp": 1000}""", "orders keeps 7 days")]
    [InlineData("""{"key": "x"}""", "a tombstone needs")]
    [InlineData("""{"valueBase64": "?"}""", "not Base64")]
    [InlineData("""{"value": "x", "timestamp": -5}""", "timestamp")]
    [Slow]
    public async Task A_bad_line_is_named_and_ends_the_input(string line, string cause)
    {
        string error = await ErrorAsync("produce orders --input json", $$"""{"value": "a"}{{'\n'}}{{line}}{{'\n'}}{"value": "c"}""");

        Assert.StartsWith("Line 2 cannot be sent", error);
        Assert.Contains(cause, error);
        Assert.EndsWith($"Sent 1 record to orders on {Kafka.BootstrapServers} before it.\n", error);
        Assert.Equal(["a"], await LinesAsync("consume orders --until end"));
    }

    [Fact]
    public async Task Each_remedy_lets_a_refused_record_in()
    {
        const string Old = """{"value": "x", "timestamp": 1000}""";
        await LinesAsync("produce orders -p 0 --input json --new-timestamps", Old);
        await LinesAsync("produce orders -p 0 --input json --keep-timestamps", Old);
        await LinesAsync("topics set orders retention=forever");
        await LinesAsync("produce orders -p 0 --input json", Old);
        await LinesAsync("produce orders -p 0 --input json --prefer-base64", """{"value": "x", "valueBase64": "/w=="}""");

        var records = await ReadAsync("orders");
        Assert.Equal([false, true, true, false], records.Select(static one => one.Timestamp == 1000));
        Assert.Equal([0xff], records[3].Value);
    }

    /// <summary>kafka-python puts alice into partition 3 of 6, and so into 0 of 3 and 1 of 2.</summary>
    [Theory]
    [InlineData("alice", 3, "", 2)]
    [InlineData("alice", 3, "--by-key", 0)]
    [InlineData("alice", 2, "", 1)]
    [InlineData("alice", 6, "", 3)]
    [InlineData("alice", 6, "--keep-partitions", 2)]
    [InlineData("bob", 3, "", 0)]
    public async Task A_copy_keeps_partitions_unless_their_number_or_the_key_changes(string key, int count, string flag, int expected)
    {
        await Kafka.CreateTopicAsync("copy", count);
        await LinesAsync($"produce orders -p 2 -k {key}", "a");
        string export = Assert.Single(await LinesAsync("consume orders --until end --output json"));

        string notes = await NotesAsync($"produce copy --input json {flag}", export.Replace("bob", "alice"));

        Assert.Equal(expected, Assert.Single(await ReadAsync("copy")).Partition);
        Assert.Equal(expected != 2 && flag is "", notes.Contains("other partitions"));
    }

    [Theory]
    [InlineData("--key-separator : --null-marker -", "a:1:2\nb:-\n-:\n\n", "a=1:2|b=null|null=")]
    [InlineData("--key-separator :", "a:1\r\n  \r\n\n \n", "a=1")]
    [InlineData("--input whole -k a", "1\n2\n", "a=1\n2\n")]
    [InlineData("", "1\n\n2\n\n", "null=1|null=|null=2")]
    [InlineData("--raw", "1\n\n", "null=1|null=")]
    [InlineData("", "\n", "null=")]
    [InlineData("", "1\r2\r\n3\r", "null=1|null=2|null=3")]
    [InlineData("--raw", "1\r2\r\n", "null=1\r2")]
    public async Task Plain_input_has_keys_tombstones_and_several_lines(string flags, string input, string expected)
    {
        await LinesAsync($"produce orders -p 0 {flags}", input);
        Assert.Equal(expected, string.Join('|', (await ReadAsync("orders")).Select(static one => $"{Text(one.Key)}={Text(one.Value)}")));

        static string Text(byte[]? bytes) => bytes is null ? "null" : Encoding.UTF8.GetString(bytes);
    }

    [Fact]
    public async Task Json_in_a_code_page_of_Windows_is_refused()
    {
        var result = await RunAsync("produce orders --input json", SavedOnWindows("""{"value": {"city": "Köln"}}""", "latin1"));
        Assert.Contains("save the file as UTF-8", result.Failed().Error);
    }

    [Theory]
    [InlineData("produce orders", "latin1")]
    [InlineData("produce orders", "utf-16")]
    [InlineData("console-producer --topic orders --bootstrap-server @", "latin1")]
    public async Task Lines_end_before_one_in_another_encoding(string command, string encoding)
    {
        byte[] input = [.. "a\n"u8, .. Encoding.GetEncoding(encoding).GetBytes("Köln\r\n")];

        var result = await RunAsync(command.Replace("@", Kafka.BootstrapServers), input);

        Assert.Matches("Line 2 .*save the file as UTF-8", result.Failed().Error);
        Assert.Equal("61", Convert.ToHexString(Assert.Single(await ReadAsync("orders")).Value!));
    }

    [Fact]
    public async Task Raw_lines_keep_their_bytes()
    {
        (await RunAsync("produce orders --raw", [0xf6, 0, 1])).Succeeded();
        Assert.Equal("F60001", Convert.ToHexString(Assert.Single(await ReadAsync("orders")).Value!));
    }

    [Fact]
    public async Task The_console_producer_reads_a_file_of_Windows_with_blank_last_lines()
    {
        string command = $"console-producer --topic orders --bootstrap-server {Kafka.BootstrapServers} --reader-property parse.key=true";
        (await RunAsync(command, SavedOnWindows("Köln\t5 €\n \n\n", "utf-16"))).Succeeded();

        var record = Assert.Single(await ReadAsync("orders"));
        Assert.Equal(("Köln", "5 €"), (Encoding.UTF8.GetString(record.Key!), Encoding.UTF8.GetString(record.Value!)));
    }

    [Fact]
    public async Task A_line_that_the_broker_refuses_is_named() =>
        Assert.Contains("Line 2 cannot be sent", await ErrorAsync("produce orders -p 0", $"a\n{new string('x', 2 << 20)}\n"));
}
