using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Tests.Processes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.EndToEnd.Tests.Limits;

namespace Barnabas.WebConsole.EndToEnd.Tests.Shipping;

/// <summary>
/// What a native executable could lose: the paths into libraries that use reflection, and what the usual runtime does
/// unasked. BARNABAS_EXECUTABLE names such an executable.
/// </summary>
public sealed class ExecutableFeatureTests(ShopInBrowser shop)
{
    private const string Avro = """
        {"type":"record","name":"Order","owner":{"team":[1]},"fields":[
          {"name":"id","type":"string","default":""},
          {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"],"default":"NEW"}},
          {"name":"extra","default":null,"type":["null","State",{"type":"array","items":"int"},{"type":"map","values":"int"}]}]}
        """;

    private const string Protobuf = """
        syntax = "proto3";
        import "google/protobuf/timestamp.proto";
        option optimize_for = CODE_SIZE;
        message Order {
          string id = 1 [ctype = CORD];
          State state = 2;
          int64 cents = 3 [jstype = JS_STRING];
          google.protobuf.Timestamp at = 4;
          map<string, int32> extra = 5;
        }
        enum State { NEW = 0; PAID = 1; }
        service Shop { rpc Find(Order) returns (Order) { option idempotency_level = IDEMPOTENT; } }
        """;

    private const string Json = """{"type":"object","properties":{"id":{"type":"string","pattern":"^order"}}}""";

    [Fact]
    public async Task Records_of_every_schema_format_are_written_and_shown()
    {
        await using var node = new LimitedNode(512 << 20);
        await node.StartAsync();
        await node.RegisterAsync("first", 1);
        await node.CreateTopicAsync("orders", 1);
        (string Type, string Text, string Invalid)[] formats =
        [
            ("AVRO", Avro, Avro.Replace("[\"null\",", "[\"null\",\"null\",")),
            ("PROTOBUF", Protobuf, Protobuf.Replace("CODE_SIZE;", "")),
            ("JSON", Json, "{"),
        ];
        foreach (var (type, text, invalid) in formats)
        {
            using var refused = await node.Http.PostAsJsonAsync($"/subjects/{type}/versions", new { schemaType = type, schema = invalid });
            Assert.Equal(422, (int)refused.StatusCode);
            await PostAsync($"/api/subject?subject={type}", new { schemaType = type, schema = text, references = Array.Empty<int>() });
            byte[] value = Encoding.UTF8.GetBytes($$"""{"id":"order in {{type}}","state":"PAID"}""");
            await PostAsync("/api/records?topic=orders", new { value, valueSchema = new { subject = type }, checkSchemas = false });
        }

        JsonArray records = (await PostAsync("/api/records/search?topic=orders", new { }))["records"]!.AsArray();
        var values = records.Select(static record => JsonNode.Parse((string)record!["valueSchema"]!["json"]!)!);
        Assert.Equal(
            ["order in AVRO PAID", "order in JSON PAID", "order in PROTOBUF PAID"],
            values.Select(static value => $"{value["id"]} {value["state"]}").Order());

        Tab tab = await shop.OpenAsync("topics");
        foreach (var (page, words) in new[] { ("cluster", node.Process.Bootstrap), ("subjects", "PROTOBUF"), ("topics", "orders") })
        {
            await tab.LoadAsync($"http://127.0.0.1:{node.HttpPort}", page);
            await tab.SeeAsync(words);
        }

        await tab.FollowAsync("orders");
        await tab.SeeAsync("order in AVRO");
        await shop.OpenAsync("topics");

        async Task<JsonNode> PostAsync(string path, object body)
        {
            using HttpResponseMessage response = await node.Http.PostAsJsonAsync(path, body);
            string text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
            return JsonNode.Parse(text)!;
        }
    }

    [Fact]
    public async Task Node_raises_its_limit_of_open_files_and_can_be_diagnosed()
    {
        await using var node = new LimitedNode(512 << 20);
        node.Process.Command = ["prlimit", "--nofile=512:1024", BrokerProcess.Executable()];
        await node.StartAsync();

        Assert.Matches("Max open files +1024 +1024", await File.ReadAllTextAsync($"/proc/{node.Process.Pid}/limits"));
        Assert.Contains("dotnet_gc_pause_time_seconds_total", await node.Http.GetStringAsync("/metrics"));
        Assert.NotEmpty(Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{node.Process.Pid}-*"));
    }
}
