using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Cli.Server;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary><c>produce</c> and the console write into other producers' topics as those do.</summary>
public sealed class TopicFormatTests : Workstation
{
    private const string Proto = "syntax = \"proto3\"; package shop; message Item { string id = 1; } message Order { string id = 1; }";
    private const string Tombstones = "produce orders --key-separator : --null-marker NULL";
    private const string Line = """{"id":"b"}""";

    private static readonly string[] Keys = [.. Enumerable.Range(0, 12).Select(static number => $"user-{number}")];
    private static readonly string Erasure = string.Join('\n', Keys.Select(static key => $"{key}:NULL"));

    private readonly string _address = $"127.0.0.1:{Ports.Next()}";

    protected override Dictionary<string, string> BrokerSettings => new() { ["barnabas.http.listener"] = _address };

    [Theory]
    [InlineData(true, Tombstones)]
    [InlineData(true, Tombstones + " --raw")]
    [InlineData(true, "produce orders --input json")]
    [InlineData(false, Tombstones)]
    public async Task Tombstones_reach_the_partition_of_their_key(bool isCrc32, string command)
    {
        await FillKeysAsync(isCrc32 ? new Crc32Partitioner() : new DefaultPartitioner());
        string input = command.Contains("json") ? string.Concat(Keys.Select(static key => $$"""{"key":"{{key}}","value":null}""")) : Erasure;

        string notes = await NotesAsync(command, input);

        Assert.Equal(0, await MissedAsync());
        Assert.Equal(isCrc32, notes.Contains("hashed with CRC-32"));
    }

    [Theory]
    [InlineData("--partitioner murmur2", "partitioner=consistent_random")]
    [InlineData("", "partitioner=murmur2_random")]
    public async Task A_chosen_hash_wins_and_its_missed_tombstones_do_not_attract_later_ones(string flag, string setting)
    {
        await FillKeysAsync(new Crc32Partitioner());
        await File.WriteAllTextAsync(Path.Combine(Home, "client"), setting);

        await LinesAsync($"{Tombstones} {flag} --command-config ~/client", Erasure);
        Assert.NotEqual(0, await MissedAsync());

        await LinesAsync(Tombstones, Erasure);
        Assert.Equal(0, await MissedAsync());
    }

    [Fact]
    public async Task Two_hashes_refuse_only_a_new_key_on_which_they_disagree()
    {
        await LinesAsync("topics set orders partitions=12 --yes");
        await LinesAsync("produce orders --key-separator : --partitioner crc32", Values(0, 15));
        await LinesAsync("produce orders --key-separator : --partitioner murmur2", Values(15, 15));

        Assert.Matches("several ways.*murmur2.*CRC-32.*--partitioner(.|\n)*Sent 0 records", await ErrorAsync("produce orders -k ann", "a"));
        await LinesAsync("produce orders -k ann --partitioner crc32", "a");
        await LinesAsync("produce orders --key-separator :", $"ann:b\n{Values(0, 30)}");

        Assert.Equal(31, await MissedAsync());
    }

    /// <summary>The partitions are those of <c>kcat -X partitioner=fnv1a_random</c>.</summary>
    [Fact]
    public async Task The_hash_of_Sarama_is_followed()
    {
        await Kafka.CreateTopicAsync("go", 12);
        await LinesAsync("produce go --key-separator : --partitioner fnv1a", Values(0, 12));

        Assert.Contains("hashed with FNV-1a", await NotesAsync("produce go --key-separator :", "ann:a\neur-usd:a\n:a"));

        Assert.Equal([3, 6, 8], (await ReadAsync("go")).Where(static one => one.Value is [(byte)'a']).Select(static one => one.Partition));
    }

    [Fact]
    public async Task After_partitions_were_added_values_follow_murmur2_and_tombstones_also_reach_the_old_partition()
    {
        await using var http = await ServeAsync();
        await LinesAsync("produce orders --key-separator :", Values(0, 40));
        await LinesAsync("topics set orders partitions=7 --yes");
        for (int first = 35; first < 70; first += 5)
        {
            await LinesAsync("produce orders --key-separator :", Values(first, 5, "new"));
        }

        Assert.All(
            (await ReadAsync("orders")).Where(static one => one.Value is [(byte)'n', ..]),
            static one => Assert.Equal(Murmur2.Partition(one.Key, 7), one.Partition));
        foreach (string key in Keys)
        {
            await PostAsync(new { key = Encoding.UTF8.GetBytes(key), value = (byte[]?)null }, HttpStatusCode.OK);
        }

        Assert.Contains("is also sent there", await NotesAsync(Tombstones, Values(Keys.Length, 70 - Keys.Length, "NULL")));
        Assert.Equal(0, await MissedAsync());
    }

    [Fact]
    public async Task The_search_goes_back_through_many_responses()
    {
        await LinesAsync("produce orders -p 1 --key-separator :", Values(0, 12));
        await LinesAsync("produce orders -p 1 -k busy", string.Join('\n', Enumerable.Repeat(new string('x', 200), 6000)));

        await LinesAsync(Tombstones, $"{Erasure}\nbusy:NULL");

        Assert.Equal(0, await MissedAsync());
    }

    [Fact]
    [Slow]
    public async Task A_tombstone_whose_key_is_beyond_the_search_causes_a_warning()
    {
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>(new ProducerOptions { CompressionType = CompressionCodec.Lz4 });
        byte[] value = new byte[512 << 10];
        await Task.WhenAll(Enumerable.Range(0, 70).Select(_ => producer.SendAsync(new("orders", 0, null, null, value))));

        Assert.Contains("may miss it", await NotesAsync($"{Tombstones} --raw", "ann:NULL"));
    }

    /// <summary>Of six partitions, murmur2 chooses 4 for eur-usd and 2 for ann. CRC-32 chooses 1 and 3.</summary>
    [Theory]
    [InlineData(40, "eur-usd", "murmur2", 4)]
    [InlineData(0, "ann", "crc32", 3)]
    public async Task A_key_stays_in_the_partition_that_has_it(int otherKeys, string key, string hash, int partition)
    {
        await Kafka.CreateTopicAsync("rates", 6);
        await LinesAsync($"produce rates -k {key} --partitioner {hash}", "a");
        await LinesAsync("produce rates --key-separator : --partitioner crc32", Values(0, otherKeys));

        Assert.Matches("stays in its partition.*--partitioner", await NotesAsync($"produce rates -k {key}", "b"));
        await LinesAsync($"produce rates -k {key} --null-marker NULL", "NULL");
        await LinesAsync($"produce rates -k {key} --null-marker NULL", "c\nNULL");

        Assert.Equal(
            Enumerable.Repeat(partition, 5),
            (await ReadAsync("rates")).Where(one => Encoding.UTF8.GetString(one.Key!) == key).Select(static one => one.Partition));
    }

    [Fact]
    public async Task Keys_that_fit_no_hash_or_cannot_be_read_get_murmur2_and_a_warning()
    {
        await LinesAsync("produce orders -p 1 --key-separator :", Erasure);
        Assert.Contains("No known hash explains", await NotesAsync("produce orders -k alice", "a"));

        Kafka.Replies.On(ApiKey.Fetch, FakeReply.Change<FetchResponse>(static response => response.Responses.ForEach(
            static topic => topic.Partitions.ForEach(static partition => partition.ErrorCode = ErrorCode.TopicAuthorizationFailed))));
        var result = (await RunAsync("produce orders -k alice", [.. "a"u8])).Succeeded();
        Assert.Contains("need the permission Read", result.Error);
        Assert.Contains("partition 0", result.Out);
        Assert.DoesNotContain("Read", await NotesAsync("produce orders", "a"));
    }

    [Fact]
    public async Task Busy_keys_that_fit_both_hashes_do_not_hide_the_hash_of_the_others()
    {
        await FillKeysAsync(new Crc32Partitioner());
        var busy = Enumerable.Range(0, 100).Select(static number => Encoding.UTF8.GetBytes($"busy-{number}"))
            .Where(static key => Murmur2.Partition(key, 3) == Crc32.Compute(key) % 3)
            .DistinctBy(static key => Murmur2.Partition(key, 3));
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>();
        await Task.WhenAll(busy.SelectMany(static key => Enumerable.Repeat(key, 20))
            .Select(key => producer.SendAsync(new("orders", null, null, key, null))));

        await LinesAsync($"{Tombstones} --raw", Erasure);

        Assert.Equal(0, await MissedAsync());
    }

    [Theory]
    [InlineData("orders-key", false)]
    [InlineData("orders-key", true)]
    [InlineData("orders-shop.User", false)]
    public async Task A_key_keeps_the_schema_id_of_the_newest_keys_because_the_id_is_part_of_it(string subject, bool isInHeader)
    {
        await using var http = await ServeAsync();
        byte[] used = await RegisterAsync(subject, RecordOf("User"));
        byte[] latest = await RegisterAsync(subject, RecordOf("User").Replace("\"fields\"", "\"doc\":\"A user.\",\"fields\""));
        byte[] key = isInHeader ? [2, .. "b"u8] : [.. used, 2, .. "b"u8];
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>();
        await producer.SendAsync(new("orders", 0, null, key, [.. "a"u8], isInHeader ? new Headers().Add("__key_schema_id", used) : null));
        string erase = $"produce orders -p 0 -k {Line} --null-marker NULL";
        object form = new { key = Encoding.UTF8.GetBytes(Line), keySchema = new { subject }, value = (byte[]?)null, partition = 0, checkSchemas = true };

        Assert.Contains($"(schema {used[4]})", await NotesAsync(erase, "NULL"));
        Assert.Contains($"(schema {used[4]})", await PostAsync(form, HttpStatusCode.OK));
        await LinesAsync($"{erase} --key-schema User", "NULL");
        await LinesAsync($"{erase} --key-schema {subject}", "NULL");
        Assert.Matches("several schema ids.*--key-schema", await ErrorAsync(erase, "NULL"));
        Assert.Contains("several schema ids", await PostAsync(form, HttpStatusCode.Conflict));
        await LinesAsync($"{erase} --key-schema {used[4]}", "NULL");

        Assert.Equal([key, key, key, key, [.. latest, 2, .. "b"u8], key], (await ReadAsync("orders")).Select(static one => one.Key));
    }

    [Fact]
    public async Task A_chosen_id_wins_over_the_latest_version_of_a_schema_without_a_name()
    {
        await using var http = await ServeAsync();
        byte[] first = await RegisterAsync("orders-value", "\"int\"");
        await RegisterAsync("orders-value", "\"long\"");
        await FillAsync([.. first, 2]);

        await LinesAsync($"produce orders -p 0 --value-schema {first[4]}", "2");

        Assert.Equal([.. first, 4], (await ReadAsync("orders"))[^1].Value);
    }

    [Theory]
    [InlineData("00000007")]
    [InlineData("112210F47DE98115")]
    public async Task Text_among_binary_keys_causes_a_warning(string hex)
    {
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>();
        byte[] key = Convert.FromHexString(hex);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => producer.SendAsync(new("orders", 0, null, key, [.. "a"u8]))));

        Assert.Contains("keyBase64", await NotesAsync("produce orders -p 0 -k 7", "a"));
        Assert.Contains("keyBase64", await NotesAsync("produce orders -p 0 -k 7", "a"));
        Assert.DoesNotContain("keyBase64", await NotesAsync("produce orders -p 0 -k 7 --raw", "a"));
    }

    [Fact]
    public async Task One_plain_record_does_not_silence_the_warning_about_an_unknown_schema()
    {
        byte[] encoded = [0, 0, 0, 0, 99, 2, .. "a"u8];
        await FillAsync(encoded, encoded, [.. "plain"u8]);

        Assert.Contains("seem to have a schema", await NotesAsync("produce orders -p 0", "text"));
    }

    [Fact]
    public async Task Text_gets_the_type_of_the_newest_records_whatever_its_subject()
    {
        await using var http = await ServeAsync();
        byte[] placed = await RegisterAsync("orders-shop.Placed", RecordOf("Placed"));
        byte[] paid = await RegisterAsync("orders-shop.Paid", RecordOf("Paid"));
        await FillAsync([.. placed, 2, .. "a"u8]);

        Assert.Contains("encoded as shop.Placed", await NotesAsync("produce orders -p 0", $"{Line}\n \n{Line}"));
        Assert.DoesNotContain("--raw", await ErrorAsync("produce orders -p 0", """{"id":7}"""));
        await LinesAsync("produce orders -p 0 --value-schema shop.Paid", Line);
        Assert.Contains("several types: shop.Paid, shop.Placed. Name one with --value-schema", await ErrorAsync("produce orders", Line));
        Assert.Contains("neither a subject nor a type", await ErrorAsync("produce orders --value-schema Lost", Line));
        foreach (string name in new[] { "Placed", "orders-shop.Paid", $"{paid[4]}" })
        {
            await LinesAsync($"produce orders -p 0 --value-schema {name}", Line);
        }

        Assert.Equal(
            new[] { placed, placed, paid, placed, paid, paid }.Select(static id => (byte[]?)[.. id, 2, .. "b"u8]),
            (await ReadAsync("orders")).Skip(1).Select(static one => one.Value));
    }

    [Fact]
    public async Task A_topic_of_mostly_encoded_records_takes_an_export_but_other_text_needs_a_flag()
    {
        await using var http = await ServeAsync();
        byte[] encoded = [.. await RegisterAsync("shop.Placed", RecordOf("Placed")), 2, .. "b"u8];
        await FillAsync(encoded, encoded, [.. "plain"u8]);

        Assert.Matches("others have no schema.*--value-schema.*--raw", await ErrorAsync("produce orders", Line));
        await LinesAsync("produce orders --input json", string.Join('\n', await LinesAsync("consume orders --until end --output json")));

        Assert.Equal([encoded, encoded, [.. "plain"u8]], (await ReadAsync("orders")).Skip(3).Select(static one => one.Value));
    }

    [Fact]
    public async Task A_topic_of_mostly_plain_records_needs_a_flag_too()
    {
        await using var http = await ServeAsync();
        byte[] encoded = [.. await RegisterAsync("shop.Placed", RecordOf("Placed")), 2, .. "b"u8];
        await FillAsync([.. Enumerable.Repeat("plain"u8.ToArray(), 30), .. Enumerable.Repeat(encoded, 8)]);

        Assert.Matches("--value-schema.*--raw", await ErrorAsync("produce orders -p 0", Line));
        await LinesAsync("produce orders -p 0 --raw", $"{Line}\n\ntext");

        Assert.Equal([Line, "", "text"], (await ReadAsync("orders"))[38..].Select(static one => Encoding.UTF8.GetString(one.Value!)));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(200, 10)]
    [InlineData(0, 60)]
    public async Task Text_is_refused_if_a_subject_and_the_newest_records_disagree(int older, int plain)
    {
        await using var http = await ServeAsync();
        byte[] id = await RegisterAsync("orders-value", RecordOf("Placed"));
        byte[] encoded = [.. id, 2, .. "b"u8], text = Encoding.UTF8.GetBytes(Line);
        await FillAsync([.. Enumerable.Repeat(encoded, older), .. Enumerable.Repeat(text, plain)]);

        Assert.Contains("--value-schema orders-value. Add --raw", await ErrorAsync("produce orders -p 0", Line));
        await LinesAsync("produce orders -p 0 --raw", Line);
        await LinesAsync("produce orders -p 0 --input json", $$"""{"valueSchema":{"id":{{id[4]}}},"value":{{Line}}}""");
        await LinesAsync("produce orders -p 0 --value-schema orders-value", Line);

        Assert.Equal([text, encoded, encoded], (await ReadAsync("orders")).Skip(older + plain).Select(static one => one.Value));
    }

    [Fact]
    public async Task A_key_can_stay_plain_beside_an_encoded_value()
    {
        await using var http = await ServeAsync();
        byte[] id = await RegisterAsync("orders-value", RecordOf("Placed"));
        await RegisterAsync("orders-key", "\"string\"");

        await LinesAsync("produce orders -k ann --raw --value-schema orders-value", Line);

        var record = Assert.Single(await ReadAsync("orders"));
        Assert.Equal([[.. "ann"u8], [.. id, 2, .. "b"u8]], new[] { record.Key, record.Value });
    }

    [Fact]
    public async Task An_id_in_a_header_stays_there()
    {
        await using var http = await ServeAsync();
        byte[] id = await RegisterAsync("shop.Placed", RecordOf("Placed"));
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>();
        await producer.SendAsync(new("orders", 0, null, null, [2, .. "a"u8], new Headers().Add("__value_schema_id", id)));

        await LinesAsync("produce orders -p 0", Line);

        var added = (await ReadAsync("orders"))[^1];
        Assert.Equal([2, .. "b"u8], added.Value);
        Assert.Equal(id, Assert.Single(added.Headers).Value);
    }

    [Fact]
    public async Task Protobuf_gets_the_message_of_the_newest_records()
    {
        await using var http = await ServeAsync();
        byte[] id = await RegisterAsync("orders-value", Proto);
        byte[] order = [.. id, 2, 2, 0x0a, 1, .. "b"u8], item = [.. id, 0, 0x0a, 1, .. "b"u8];
        object form = new { value = Encoding.UTF8.GetBytes(Line), valueSchema = new { subject = "orders-value" }, partition = 0, checkSchemas = true };
        await FillAsync(order);

        Assert.Contains("encoded as shop.Order", await NotesAsync("produce orders -p 0", Line));
        Assert.Contains("encoded as shop.Order", await PostAsync(form, HttpStatusCode.OK));
        await LinesAsync("produce orders -p 0 --value-schema Item", Line);
        Assert.Contains("several types: shop.Item, shop.Order", await ErrorAsync("produce orders", Line));
        Assert.Contains("several types", await PostAsync(form, HttpStatusCode.Conflict));
        await LinesAsync("produce orders -p 0 --value-schema Order", Line);

        Assert.Equal([order, order, order, item, order], (await ReadAsync("orders")).Select(static one => one.Value));
    }

    [Theory]
    [InlineData("000000000102FFFF", "look like 64-bit numbers")]
    [InlineData("00000000630261", "seem to have a schema")]
    public async Task Bytes_that_the_registry_does_not_confirm_cause_only_a_warning(string hex, string warning)
    {
        await using var http = await ServeAsync();
        await RegisterAsync("other-value", RecordOf("Placed"));
        await FillAsync(Convert.FromHexString(hex));

        Assert.Contains(warning, await NotesAsync("produce orders -p 0", "text"));
        Assert.Equal("text", Encoding.UTF8.GetString((await ReadAsync("orders"))[^1].Value!));
    }

    [Fact]
    public async Task The_console_follows_the_hash_and_stops_at_text_among_encoded_records()
    {
        await using var http = await ServeAsync();
        await FillKeysAsync(new Crc32Partitioner(), [.. await RegisterAsync("orders-shop.Placed", RecordOf("Placed")), 2, .. "a"u8]);

        string refusal = await PostAsync(new { value = Encoding.UTF8.GetBytes(Line), checkSchemas = true }, HttpStatusCode.Conflict);
        Assert.Matches("names no schema.*Send without checking", refusal);
        foreach (string key in Keys)
        {
            Assert.Contains("CRC-32", await PostAsync(new { key = Encoding.UTF8.GetBytes(key), value = (byte[]?)null }, HttpStatusCode.OK));
        }

        Assert.Equal(0, await MissedAsync());
    }

    [Fact]
    public async Task A_record_that_the_broker_refuses_is_reported_once()
    {
        await LinesAsync("topics set orders cleanup.policy=compact --yes");

        string error = await ErrorAsync("produce orders -p 0", "no key");

        Assert.StartsWith("Line 1 cannot be sent", error);
        Assert.Equal(2, error.TrimEnd().Split('\n').Length);
    }

    private static string Values(int first, int count, string value = "v") =>
        string.Join('\n', Enumerable.Range(first, count).Select(number => $"user-{number}:{value}"));

    private static string RecordOf(string name) =>
        $$"""{"type":"record","name":"{{name}}","namespace":"shop","fields":[{"name":"id","type":"string"}]}""";

    private async Task FillKeysAsync(IPartitioner partitioner, byte[]? value = null)
    {
        await using var producer = Kafka.CreateProducer<string, byte[]>(new ProducerOptions { Partitioner = partitioner });
        await Task.WhenAll(Keys.Select(key => producer.SendAsync(new("orders", key, value ?? [.. "an address"u8]))));
    }

    private async Task FillAsync(params byte[][] values)
    {
        await using var producer = Kafka.CreateProducer<byte[]?, byte[]?>();
        await Task.WhenAll(values.Select(value => producer.SendAsync(new("orders", 0, null, null, value))));
    }

    /// <summary>The keys that still have a value in some partition.</summary>
    private async Task<int> MissedAsync() => (await ReadAsync("orders"))
        .GroupBy(static one => (one.Partition, Convert.ToHexString(one.Key!)))
        .Count(static versions => versions.Last().Value is not null);

    private async Task<HttpService> ServeAsync()
    {
        var http = HttpService.Begin(Kafka.Broker.Monitor.Configuration, NullLoggerFactory.Instance)!;
        await http.AttachAsync(Kafka.Broker);
        return http;
    }

    /// <summary>Returns the error or the warnings.</summary>
    private async Task<string> PostAsync(object record, HttpStatusCode expected)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsJsonAsync($"http://{_address}/api/records?topic=orders", record);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{response.StatusCode}: {text}");
        JsonNode body = JsonNode.Parse(text)!;
        return (string?)body["error"] ?? string.Join(' ', body["warnings"]!.AsArray());
    }
}
