using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Cli.Server;
using Barnabas.Client.Records;
using Barnabas.Tools.Tests.Running;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary>Exports and imports on a broker with its HTTP port, whose registry the commands find by themselves.</summary>
public sealed class RoundTripTests : Workstation
{
    private const string Avro = """{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}""";
    private const string Proto = "syntax = \"proto3\"; message Order { string item = 1; } message Refund { string item = 2; }";
    private const string Json = """{"type":"object","properties":{"item":{"type":"string"}}}""";

    private static readonly string[] Pieces = ["a", "ö", "+", "\"", "\\", "\n", "\0", "😀", "\ufeff", " ", "null"];

    private readonly string _address = $"127.0.0.1:{Ports.Next()}";
    private int _copies;

    protected override Dictionary<string, string> BrokerSettings => new() { ["barnabas.http.listener"] = _address };

    [Theory]
    [Slow]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Generated_records_arrive_unchanged_or_as_edited(int seed)
    {
        await using var http = await ServeAsync();
        byte[][] ids = [await RegisterAsync("a", Avro), await RegisterAsync("p", Proto), await RegisterAsync("j", Json)];
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var originals = Generate(new Random(seed), ids, "secret", now);
        var masked = Generate(new Random(seed), ids, "hidden", now);
        await using (var producer = Kafka.CreateProducer<byte[]?, byte[]?>())
        {
            await Task.WhenAll(originals.Select(record => producer.SendAsync(record)));
        }

        string[][] exports =
        [
            await LinesAsync("consume orders --until end --output json"),
            await LinesAsync("consume orders --until end --output json --decode"),
            await DownloadAsync(new { }),
        ];
        foreach (string[] export in exports)
        {
            Assert.Equal(originals.Select(Show), await CopyAsync(export));

            var lines = export.OrderBy(static line => (int)JsonNode.Parse(line)!["partition"]!).Zip(masked)
                .Where(static pair => pair.First.Contains("secret"))
                .Select(static pair => (Text: pair.First.Replace("secret", "hidden"), Record: pair.Second))
                .ToLookup(static line => JsonNode.Parse(line.Text)!["valueBase64"] is null);
            Assert.NotEmpty(lines[true]);
            Assert.Equal(lines[true].Select(static line => Show(line.Record)), await CopyAsync(lines[true].Select(static line => line.Text)));
            foreach (var (text, _) in lines[false].Take(3))
            {
                Assert.Contains("disagree", await ErrorAsync("produce orders --input json", text));
            }
        }

        var formats = new { key = new { name = "Integer" }, value = new { name = "Text", encoding = "euc-kr" } };
        Assert.Equal(originals.Select(Show), await CopyAsync(await DownloadAsync(formats)));

        // The console's form gives a copy a new timestamp. It edits only the values of one schema here.
        var edited = originals.Zip(masked, (original, hidden) => original.Value.AsSpan().StartsWith(ids[0]) ? hidden : original);
        Assert.Equal(edited.Select(static record => Show(record with { Timestamp = null })), await SendAgainAsync(ids[0]));
    }

    [Theory]
    [InlineData(Avro, "\u0006pen")]
    [InlineData(Proto, "\0\n\u0003pen")]
    [InlineData(Json, """{"item":"pen"}""")]
    public async Task Lines_get_the_schemas_of_their_topic(string schema, string payload)
    {
        const string Line = """{"item":"pen"}""";
        await using var http = await ServeAsync();
        byte[] value = [.. await RegisterAsync("orders-value", schema), .. Utf8(payload)];
        byte[] key = [.. await RegisterAsync("orders-key", "\"string\""), 6, .. "ann"u8];

        string error = await ErrorAsync("produce orders -k ann", Line + "\n{\"item\":7}");
        Assert.Matches("Line 2 .* does not fit version 1 of orders-value", error);
        Assert.DoesNotContain("--raw", error);

        // In this registry, the id of the other one stands for the keys' schema.
        await LinesAsync("produce orders --input json", """{"key":"ann","valueSchema":{"id":2},"value":{"item":"pen"}}""");

        Assert.Equal([key, value, key, value], (await ReadAsync("orders")).SelectMany(static one => new[] { one.Key, one.Value }));
        Assert.Equal([Line, Line], await LinesAsync("consume orders --until end"));
        await LinesAsync("produce orders --raw", Line);
        Assert.Contains("has no schema", await NotesAsync("consume orders --until end"));
        Assert.Contains("holds the schema registry", await ErrorAsync("topics set _schemas cleanup.policy=delete"));
    }

    [Fact]
    public async Task A_topic_of_plain_records_gets_text_with_raw_and_a_schema_if_the_registry_is_named()
    {
        const string Line = """{"item":"pen"}""";
        await using var http = await ServeAsync();
        await LinesAsync("produce orders -p 0", Line);
        await LinesAsync("produce orders -p 0 --null-marker NULL", string.Join('\n', Enumerable.Repeat("NULL", 12)));
        byte[] encoded = [.. await RegisterAsync("orders-value", Json), .. Utf8(Line)];
        byte[] key = [.. await RegisterAsync("orders-key", "\"string\""), 6, .. "ann"u8];

        Assert.Contains("although orders-value exists", await ErrorAsync("produce orders -p 1 -k ann", Line));
        var plain = (await RunAsync("produce orders -p 1 -k ann --raw --key-schema orders-key", Utf8(Line))).Succeeded();
        Assert.Equal("Encoded with version 1 of orders-key.", plain.Lines[^1]);
        await LinesAsync("produce orders -p 1 --input json --raw", $$"""{"value":{{Line}}}""");
        string[] named = await LinesAsync($"produce orders -p 1 --schema-registry http://{_address} --output json", Line);
        Assert.Equal("version 1 of orders-value", (string?)JsonNode.Parse(string.Concat(named))![0]!["schemas"]![0]);
        Assert.Equal("Encoded with version 1 of orders-value.", (await LinesAsync("produce orders -p 1", Line))[^1]);

        var records = (await ReadAsync("orders"))[^4..];
        Assert.Equal([Utf8(Line), Utf8(Line), encoded, encoded], records.Select(static one => one.Value));
        Assert.Equal(key, records[0].Key);
    }

    [Theory]
    [InlineData("""{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}""", "-1234567890123456789")]
    [InlineData("syntax = \"proto3\"; message Order { int64 id = 1; }", "-1234567890123456789")]
    [InlineData("syntax = \"proto3\"; message Order { uint64 id = 1; }", "12345678901234567890")]
    public async Task An_export_quotes_a_number_that_a_double_would_round(string schema, string id)
    {
        await using var http = await ServeAsync();
        await RegisterAsync("orders-value", schema);
        string line = $$"""{"id":{{id}}}""";
        await LinesAsync("produce orders", line);

        string export = Assert.Single(await LinesAsync("consume orders --until end --output json --decode"));
        await LinesAsync("produce orders --input json", export);

        Assert.Equal(id, (string?)JsonNode.Parse(export)!["value"]!["id"]);
        Assert.DoesNotContain("valueBase64", export);
        Assert.Equal([line, line], await LinesAsync("consume orders --until end"));
    }

    [Fact]
    public async Task Only_the_console_producer_takes_text_for_the_bytes_of_a_decimal()
    {
        await using var http = await ServeAsync();
        await RegisterAsync("orders-value", """{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}""");
        string script = $"console-producer --topic orders --bootstrap-server {Kafka.BootstrapServers}";

        Assert.Contains("a number without quotes", await ErrorAsync("produce orders", "\"n/a\""));
        await LinesAsync($"{script} --property schema.registry.url=http://{_address}", "\"n/a\"");

        Assert.Equal(["72210.89"], await LinesAsync("consume orders --until end"));
    }

    [Fact]
    public async Task A_union_takes_text_as_a_string_only_if_no_other_branch_fits()
    {
        await using var http = await ServeAsync();
        byte[] id = await RegisterAsync("orders-value", """["null","string","long"]""");

        await LinesAsync("produce orders -p 0", "null\n7\n\"7\"\nann");

        Assert.Equal(
            [[.. id, 0], [.. id, 4, 14], [.. id, 2, 2, .. "7"u8], [.. id, 2, 6, .. "ann"u8]],
            (await ReadAsync("orders")).Select(static one => one.Value));
    }

    [Fact]
    [Slow]
    public async Task A_registry_that_is_down_stops_only_text_that_may_need_a_schema()
    {
        const string Produce = "produce orders -p 0 -k ann --command-config ~/client", Encoded = "\0\0\0\0\u0001\u0006pen";
        await File.WriteAllTextAsync(Path.Combine(Home, "client"), $"schema.registry.url=http://{_address}\nschema.registry.max.retries=0");

        Assert.Contains("cannot be checked against orders-value", await NotesAsync(Produce, "plain"));
        Assert.Contains("may need a schema", await ErrorAsync($"{Produce} --schema-registry http://{_address}", "{}"));
        await LinesAsync(Produce, Encoded);
        Assert.Contains("its value may need a schema", await ErrorAsync(Produce, "{}"));
        await LinesAsync(Produce, Encoded);

        Assert.Equal([Utf8("plain"), Utf8(Encoded), Utf8(Encoded)], (await ReadAsync("orders")).Select(static one => one.Value));
    }

    [Fact]
    public async Task The_consoles_form_stops_at_bytes_without_the_topics_schema()
    {
        await using var service = await ServeAsync();
        byte[] own = [.. await RegisterAsync("orders-value", Avro), 0], foreign = [.. await RegisterAsync("other", Proto), 0];

        await PostAsync("records?topic=orders", new { value = own, partition = 0, checkSchemas = true });
        await PostAsync("records?topic=orders", new { value = (byte[]?)null, partition = 0, checkSchemas = true });
        foreach (byte[] value in new[] { foreign, Utf8("{}") })
        {
            var refusal = await PostAsync("records?topic=orders", new { value }, HttpStatusCode.Conflict);
            Assert.Matches("not sent: its value names no schema of orders-value.*Send without checking", (string?)refusal["error"]);
        }

        // The form's override.
        await PostAsync("records?topic=orders", new { value = foreign, partition = 0, checkSchemas = false });
        await PostAsync("records?topic=orders", new { value = Utf8("{}"), partition = 0, checkSchemas = false });

        Assert.Equal([own, null, foreign, Utf8("{}")], (await ReadAsync("orders")).Select(static one => one.Value));
    }

    [Fact]
    public async Task Bytes_without_the_topics_schema_are_sent_only_as_raw()
    {
        await using var service = await ServeAsync();
        await RegisterAsync("orders-value", Avro);
        byte[] foreign = [.. await RegisterAsync("other", Proto), 0];
        string line = $$"""{"valueBase64":"{{Convert.ToBase64String(foreign)}}"}""";

        Assert.Matches("names no schema of orders-value.*--decode.*--raw", await ErrorAsync("produce orders --input json", line));
        await LinesAsync("produce orders --input json --raw", line);

        Assert.Equal(foreign, Assert.Single(await ReadAsync("orders")).Value);
    }

    [Fact]
    public async Task The_registrys_topic_is_deleted_only_by_its_name()
    {
        await using var service = await ServeAsync();
        await RegisterAsync("orders-value", Avro);
        string delete = $"topics --bootstrap-server {Kafka.BootstrapServers} --delete --topic";

        Assert.Contains("Keeping _schemas", await NotesAsync($"{delete} .*"));
        await Until.ReachedAsync("only _schemas is left", async () => await TopicsAsync() is ["_schemas"]);
        Assert.Contains("Keeping _schemas", await ErrorAsync($"{delete} _sch.*"));

        const string Release = "--alter --broker-defaults --delete-config barnabas.schema.registry.guard";
        Assert.Contains(Release, (await Kafka.Admin.DeleteTopicsAsync(["_schemas"]))["_schemas"].Error?.Message);
        await LinesAsync($"configs --bootstrap-server {Kafka.BootstrapServers} {Release}");
        await LinesAsync($"{delete} other.*,_schemas");
        await Until.ReachedAsync("_schemas is gone", async () => await TopicsAsync() is []);

        async Task<string[]> TopicsAsync() => [.. (await Kafka.Admin.ListTopicsAsync()).Select(static topic => topic.Name)];
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private static string Show(ProducerRecord<byte[]?, byte[]?> record)
    {
        var headers = record.Headers!.Select(static header => $"{header.Key}={Hex(header.Value)}");
        return $"{record.Partition} {record.Timestamp} {Hex(record.Key)} {Hex(record.Value)} {string.Join(',', headers)}";

        static string Hex(byte[]? bytes) => bytes is null ? "null" : Convert.ToHexString(bytes);
    }

    /// <summary>The payloads follow the specifications by hand, so that our encoders do not judge themselves.</summary>
    private static ProducerRecord<byte[]?, byte[]?>[] Generate(Random random, byte[][] ids, string word, long now)
    {
        return [.. Enumerable.Range(0, 120).Select(_ => Record()).OrderBy(static record => record.Partition)];

        ProducerRecord<byte[]?, byte[]?> Record()
        {
            var headers = new Headers(Enumerable.Range(0, random.Next(3)).Select(_ => new Header(Text("h"), Part(Text("")))));
            byte[]? value = Part(Text(word));
            if (value is not null && value.AsSpan().StartsWith(ids[0]) && random.Next(2) == 0)
            {
                headers = new Headers([new Header("__value_schema_id", ids[0]), .. headers]);
                value = value[ids[0].Length..];
            }

            return new("orders", random.Next(3), now - random.Next(100_000), Part(Text("")), value, headers);
        }

        string Text(string start) => start + string.Concat(random.GetItems(Pieces, random.Next(5)));

        byte[]? Part(string text)
        {
            byte[] item = Utf8(text);
            byte[] json = Utf8(new JsonObject { ["item"] = text }.ToJsonString());
            return random.Next(11) switch
            {
                0 => null,
                1 => [],
                2 => item,
                3 => json,
                4 => random.GetItems<byte>([0x80, 0xff, 0xc3, 0x41], random.Next(12)),
                5 => [0, 0, 0, 0, 0, 0, 0, (byte)random.Next()],
                6 => [.. ids[0], (byte)(2 * item.Length), .. item],
                7 => [.. ids[1], 0, 0x0a, (byte)item.Length, .. item],
                8 => [.. ids[1], 2, 2, 0x12, (byte)item.Length, .. item],

                // It has a field that the schema lacks.
                9 => [.. ids[1], 0, 0x0a, (byte)item.Length, .. item, 0x78, 1],
                _ => [.. ids[2], .. json],
            };
        }
    }

    private async Task<HttpService> ServeAsync()
    {
        var http = HttpService.Begin(Kafka.Broker.Monitor.Configuration, NullLoggerFactory.Instance)!;
        await http.AttachAsync(Kafka.Broker);
        return http;
    }

    private async Task<IEnumerable<string>> CopyAsync(IEnumerable<string> lines)
    {
        string topic = $"copy-{_copies++}";
        await Kafka.CreateTopicAsync(topic, 3);
        await LinesAsync($"produce {topic} --input json", string.Join('\n', lines));
        return (await ReadAsync(topic)).Select(static one =>
            Show(new ProducerRecord<byte[]?, byte[]?>("", one.Partition, one.Timestamp, one.Key, one.Value, new Headers(one.Headers))));
    }

    /// <summary>Makes the calls of the console's "Send again" for every record, and edits the values with this prefix.</summary>
    private async Task<IEnumerable<string>> SendAgainAsync(byte[] prefix)
    {
        await Kafka.CreateTopicAsync("resent", 3);
        foreach (JsonNode found in await SearchAsync(export: null))
        {
            bool isEdited = Convert.FromBase64String((string?)found["value"] ?? "").AsSpan().StartsWith(prefix);
            JsonNode? schema = found["valueSchema"];
            await PostAsync("records?topic=resent", new
            {
                key = found["key"],
                value = isEdited ? Convert.ToBase64String(Utf8(((string)schema!["json"]!).Replace("secret", "hidden"))) : (string?)found["value"],
                valueSchema = isEdited ? new { subject = schema!["subject"], version = schema["version"] } : null,
                headers = found["headers"],
                partition = found["partition"],

                // The check would stop a plain record that follows only encoded ones.
                checkSchemas = false,
            });
        }

        return (await ReadAsync("resent")).Select(static one =>
            Show(new ProducerRecord<byte[]?, byte[]?>("", one.Partition, null, one.Key, one.Value, new Headers(one.Headers))));
    }

    /// <summary>Makes the calls of the console's "Download JSON".</summary>
    private async Task<string[]> DownloadAsync(object export) =>
        [.. (await SearchAsync(export)).Select(static record => (string)record["export"]!)];

    private async Task<List<JsonNode>> SearchAsync(object? export)
    {
        List<JsonNode> records = [];
        for (JsonArray? rest = null; rest is not [];)
        {
            var page = await PostAsync("records/search?topic=orders", new { from = "oldest", export, rest });
            records.AddRange(page["records"]!.AsArray().Select(static record => record!));
            rest = page["rest"]!.AsArray();
        }

        return records;
    }

    private async Task<JsonNode> PostAsync(string path, object body, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsJsonAsync($"http://{_address}/api/{path}", body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{response.StatusCode}: {text}");
        return JsonNode.Parse(text)!;
    }
}
