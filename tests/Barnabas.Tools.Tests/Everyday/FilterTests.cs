using System.Text.Json.Nodes;
using Barnabas.Client.Records;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class FilterTests : Workstation
{
    private const string Customer = """{"type":"record","name":"Customer","fields":[{"name":"id","type":"string"}]}""";

    private string Registry => $"--schema-registry {Kafka.SchemaRegistryUrl}";

    [Fact]
    public async Task A_filter_sees_fields_headers_and_escaped_text()
    {
        await using var producer = Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", 0, null, "a", """{"name":"J\u00f6rg","total":7}""", new Headers().Add("none", (byte[]?)null).Add("source", "web")));
        await producer.SendAsync(new("orders", 0, null, "b", """{"name":"Ann","total":150}"""));
        await producer.SendAsync(new("orders", 0, null, "a", """{"name":"Bob","total":200}"""));
        await producer.SendAsync(new("orders", 0, null, "c", "plain"));

        Assert.Equal("0", await OffsetsAsync("--filter Jörg"));
        Assert.Equal("0", await OffsetsAsync("--filter header.source=web"));
        Assert.Equal("1, 2", await OffsetsAsync("--filter .total>100"));
        Assert.Equal("2", await OffsetsAsync("--filter .total>100 --key a"));
        Assert.Equal("2", await OffsetsAsync("--filter .total>100 --last 1"));
        Assert.Equal("2", await OffsetsAsync("--filter key=a||key=c --filter .total>100"));
        Assert.Equal(["plain"], await LinesAsync("consume --filter key=c --filter plain orders --until end"));
        Assert.Contains("The first is offset 3 of orders-0", await NotesAsync("consume orders --until end --filter .total>100"));
        Assert.Contains("to compare a field, write .name=Ann", await NotesAsync("consume orders --until end --filter name=Ann"));
        Assert.Contains("not understood at character 3", await ErrorAsync("consume orders --filter .a<>b"));
        Assert.Contains("cannot be used with --group", await ErrorAsync("consume orders --filter a --group billing"));
    }

    [Theory]
    [InlineData("\"string\"", "alice", "alice")]
    [InlineData("\"string\"", "alice", "\"alice\"")]
    [InlineData(Customer, """{"id":"alice"}""", """{"id":"alice"}""")]
    [InlineData(Customer, """{"id":"alice"}""", """{"id":"\u0061lice"}""")]
    public async Task A_key_with_a_schema_is_found_as_it_is_typed_or_printed(string schema, string key, string wanted)
    {
        await RegisterAsync("orders-key", schema, $"--url {Kafka.SchemaRegistryUrl}");
        await LinesAsync($"produce orders -p 0 -k {key.Replace("alice", "bob")} {Registry}", "another");
        await LinesAsync($"produce orders -p 0 -k {key} {Registry}", "an address");

        Assert.Equal(["an address"], await LinesAsync($"consume orders --until end --key {wanted} {Registry}"));
        Assert.Empty(await LinesAsync($"consume orders --until end --key {wanted} --raw"));
    }

    [Fact]
    public async Task A_numeric_key_is_found()
    {
        await using var longs = Kafka.CreateProducer<long, string>();
        await using var integers = Kafka.CreateProducer<int, string>();
        await longs.SendAsync(new("orders", 0, null, 25_200_128, "long"));
        await integers.SendAsync(new("orders", 0, null, -7, "integer"));

        Assert.Equal(["long"], await LinesAsync($"consume orders --until end --key 25200128 {Registry}"));
        Assert.Equal(["long"], await LinesAsync("consume orders --until end --key 25200128"));
        Assert.Equal(["integer"], await LinesAsync("consume orders --until end --filter key=-7"));
    }

    [Fact]
    public async Task A_large_numeric_key_is_found_and_digits_are_not_taken_for_one()
    {
        await using var longs = Kafka.CreateProducer<long, string>();
        await using var integers = Kafka.CreateProducer<int, string>();
        await longs.SendAsync(new("orders", 0, null, 1_234_567_890_123_456_789, "long"));
        await integers.SendAsync(new("orders", 0, null, 20_000_000, "integer"));
        await LinesAsync("produce orders -p 0 -k 1234", "digits");

        Assert.Equal(["long"], await LinesAsync("consume orders --until end --key 1234567890123456789"));
        Assert.Equal(["integer"], await LinesAsync("consume orders --until end --key 20000000"));
        Assert.Equal(["long", "digits"], await LinesAsync("consume orders --until end --filter key!=20000000"));
        Assert.Empty(await LinesAsync($"consume orders --until end --key {0x31323334}"));
    }

    [Fact]
    public async Task Latest_respects_a_tombstone_whose_timestamp_is_before_the_range()
    {
        await LinesAsync("produce orders -p 0 --key-separator :", "a:erased\nb:kept");
        await LinesAsync("produce orders -p 0 --input json --keep-timestamps", """{"key":"a","value":null,"timestamp":1000}""");

        Assert.Equal(["kept"], await LinesAsync("consume orders --latest --since 1h"));
    }

    [Fact]
    public async Task A_search_fails_if_the_registry_does()
    {
        await RegisterAsync("orders-value", Customer, $"--url {Kafka.SchemaRegistryUrl}");
        await LinesAsync($"produce orders {Registry}", """{"id":"alice"}""");
        await File.WriteAllTextAsync(Path.Combine(Home, "client"), $"schema.registry.url=http://127.0.0.1:{Ports.Next()}\nschema.registry.max.retries=0");

        Assert.Equal("0", await OffsetsAsync($"--filter .id=alice {Registry}"));
        Assert.Contains("registry is unavailable", await ErrorAsync("consume orders --until end --filter .id=alice --command-config ~/client"));
        Assert.Single(await LinesAsync("consume orders --until end --filter alice --raw --output json --command-config ~/client"));
    }

    [Fact]
    public async Task Latest_prints_current_values_and_filters_only_those()
    {
        await LinesAsync("produce orders --key-separator : --null-marker -", "a:old\nb:old\nc:old\na:new\nc:-\n-:keyless\nd:-\nd:back");

        var result = (await RunAsync("consume orders --latest", [])).Succeeded();
        Assert.Equal(["back", "new", "old"], result.Lines.Order());
        Assert.Equal("Left out 1 record without a key.\n", result.Error);
        Assert.Equal(["old"], await LinesAsync("consume orders --latest --filter old"));
        Assert.Empty(await LinesAsync("consume orders --latest --key c"));
        Assert.Single(await LinesAsync("consume orders --latest -n 1"));

        await Kafka.CreateTopicAsync("copy", 3);
        await LinesAsync("produce copy --input json", string.Join('\n', await LinesAsync("consume orders --latest --output json")));
        Assert.Equal(result.Lines, await LinesAsync("consume copy --latest"));
        Assert.Equal(3, (await ReadAsync("copy")).Length);
    }

    [Fact]
    public async Task Latest_shows_a_value_whose_tombstone_went_to_another_partition()
    {
        await LinesAsync("produce orders -p 0 -k a", "kept");
        await LinesAsync("produce orders -p 1 -k a --null-marker -", "-");

        var result = (await RunAsync("consume orders --latest", [])).Succeeded();

        Assert.Equal(["kept"], result.Lines);
        Assert.Contains("offset 0 of orders-0, another partition has the same key", result.Error);
    }

    [Fact]
    public async Task Latest_refuses_above_its_memory_and_each_remedy_helps()
    {
        string large = new('x', 4000);
        await LinesAsync("produce orders -p 0 -k a", string.Join('\n', Enumerable.Repeat(large, 10)));
        await LinesAsync("produce orders -p 1 -k b", large);

        var refused = (await RunAsync("consume orders --latest --max-memory 6KiB", [])).Failed();

        Assert.Empty(refused.Out);
        Assert.Contains("more than 6 KiB of memory", refused.Error);
        Assert.Single(await LinesAsync("consume orders --latest --max-memory 6KiB -p 0"));
        Assert.Single(await LinesAsync("consume orders --latest --max-memory 6KiB --filter key=b"));
        Assert.Equal(2, (await LinesAsync("consume orders --latest --max-memory 1MiB")).Length);
    }

    private async Task<string> OffsetsAsync(string flags) =>
        string.Join(", ", (await LinesAsync($"consume orders --until end --output json {flags}")).Select(static line => JsonNode.Parse(line)!["offset"]));
}
