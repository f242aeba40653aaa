using Barnabas.Client.Records;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class ProduceTests : Workstation
{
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
        await LinesAsync("produce copy --input json --keep-partitions", string.Join('\n', export));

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
    [InlineData("utf-8", "json", "[\n {\n  \"value\": \"Köln\"\n },\n { \"value\": {} }\n]\n")]
    [InlineData("utf-16BE", "json", "{\"value\": \"Köln\"}\n\n{\"value\": \"{}\"}")]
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
    [InlineData("""{"key": "x"}""", "a tombstone needs")]
    [InlineData("""{"valueBase64": "?"}""", "not Base64")]
    [InlineData("""{"value": "x", "timestamp": -5}""", "timestamp")]
    public async Task A_bad_line_is_named_and_ends_the_input(string line, string cause)
    {
        string error = await ErrorAsync("produce orders --input json", $$"""{"value": "a"}{{'\n'}}{{line}}{{'\n'}}{"value": "c"}""");

        Assert.StartsWith("Line 2 cannot be sent", error);
        Assert.Contains(cause, error);
        Assert.EndsWith("Sent 1 record to orders before it.\n", error);
        Assert.Equal(["a"], await LinesAsync("consume orders --until end"));
    }

    [Fact]
    public async Task Json_in_a_code_page_of_Windows_is_refused()
    {
        var result = await RunAsync("produce orders --input json", SavedOnWindows("""{"value": {"city": "Köln"}}""", "latin1"));
        Assert.Contains("save the file as UTF-8", result.Failed().Error);
    }

    [Fact]
    public async Task A_line_that_the_broker_refuses_is_named() =>
        Assert.Contains("Line 2 cannot be sent", await ErrorAsync("produce orders -p 0", $"a\n{new string('x', 2 << 20)}\n"));
}
