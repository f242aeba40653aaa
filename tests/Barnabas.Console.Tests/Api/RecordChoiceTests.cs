using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class RecordChoiceTests(Shop shop)
{
    [Theory]
    [InlineData("newest", 9)]
    [InlineData("oldest", 9)]
    [InlineData("time", 4)]
    public async Task A_search_ends_before_its_end_time(string from, int records)
    {
        var found = await SearchAsync("shop.orders", new { from, at = Shop.Opening + 5000, until = Shop.Opening + 9000 });
        Assert.Equal((records, Shop.Opening + 8000), (found.Count, found.Max(static record => (long)record!["timestamp"]!)));
    }

    [Fact]
    public async Task Eight_bytes_are_a_number_unless_they_name_a_schema_of_the_topic()
    {
        int id = await RegisterAsync("avro-longs-key", "AVRO", "\"long\"");
        byte[] key = [0, 0, 0, 0, (byte)id, 0x80, 0x80, 1];
        foreach (var (topic, shown) in new[] { ("avro-longs", 8192), ("numbered", BinaryPrimitives.ReadInt64BigEndian(key)) })
        {
            await shop.Site.Cluster.CreateTopicAsync(topic);
            await shop.Site.CallAsync($"POST records?topic={topic}", new { key, value = "" });
            var record = Assert.Single(await SearchAsync(topic, new { filter = $"key={shown}" }));
            Assert.Equal(topic == "avro-longs", record!["keySchema"] is not null);
        }
    }

    [Theory]
    [InlineData("meters", ":.plant:meters-value", false)]
    [InlineData("gauges", "readings", true)]
    [InlineData("dials.audit.dead-letter", "dials-value", false)]
    public async Task Eight_bytes_are_decoded_with_any_subject_of_the_topic(string topic, string subject, bool isAlias)
    {
        int id = await RegisterAsync(subject, "AVRO", "\"long\"");
        if (isAlias)
        {
            await shop.Site.Http.AskAsync(shop.Site.Url, $"PUT /config/{topic}-value", 200, JsonContent.Create(new { alias = subject }));
        }

        byte[] value = [0, 0, 0, 0, (byte)id, 0x80, 0x80, 1];
        await shop.Site.Cluster.CreateTopicAsync(topic);
        await shop.Site.CallAsync($"POST records?topic={topic}", new { value });

        Assert.Equal("8192", (string?)Assert.Single(await SearchAsync(topic, new { }))!["valueSchema"]?["json"]);
    }

    [Theory]
    [InlineData("AVRO", """
        {"type":"record","name":"A","fields":[{"name":"city","type":["null","string"]},{"name":"next","type":["null","A"]},
        {"name":"days","type":{"type":"array","items":{"type":"int","logicalType":"date"}}},
        {"name":"id","type":{"type":"string","logicalType":"uuid"}},{"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":4}},
        {"name":"span","type":{"type":"fixed","name":"D","size":12,"logicalType":"duration"}}]}
        """)]
    [InlineData("PROTOBUF", """
        syntax = "proto3"; import "google/protobuf/timestamp.proto";
        message A { string city = 1; A next = 2; oneof x { int64 a = 3; bool b = 4; } map<string, A> m = 5; repeated google.protobuf.Timestamp t = 6; }
        """)]
    [InlineData("JSON", """{"type":"object","properties":{"city":{"type":"string"},"next":{"$ref":"#"},"state":{"enum":["new"]}}}""")]
    public async Task The_example_of_a_schema_can_be_produced(string type, string schema)
    {
        string subject = $"example-{type}";
        await RegisterAsync(subject, type, schema);
        await shop.Site.Cluster.CreateTopicAsync(subject);
        string example = (string)(await shop.Site.CallAsync($"GET records/schema?subject={subject}"))["example"]!;
        Assert.Contains("\"city\":\"\"", example);
        await shop.Site.CallAsync($"POST records?topic={subject}", new { value = Encoding.UTF8.GetBytes(example), valueSchema = new { subject } });
    }

    private async Task<int> RegisterAsync(string subject, string schemaType, string schema) => (int)(await shop.Site.Http.AskAsync(
        shop.Site.Url, $"POST /subjects/{subject}/versions", 200, JsonContent.Create(new { schemaType, schema })))["id"]!;

    private async Task<JsonArray> SearchAsync(string topic, object query) =>
        (await shop.Site.CallAsync($"POST records/search?topic={topic}", query))["records"]!.AsArray();
}
