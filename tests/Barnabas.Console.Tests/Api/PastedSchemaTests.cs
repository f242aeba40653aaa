using System.Net;
using System.Text.Json.Nodes;
using Barnabas.WebConsole.Tests.Fixtures;
using static Barnabas.WebConsole.Tests.Fixtures.SchemaSamples;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class PastedSchemaTests(Shop shop)
{
    private const string Prefix = "000000270f";
    private const string RefundJson = """{"amount":77,"reason":"broken"}""";
    private const string OnlyRefund = "message Refund { int32 amount = 1; string reason = 2; }";
    private const string NumberAndText = """{"type":"record","name":"R","fields":[{"name":"n","type":"int"},{"name":"s","type":"string"}]}""";

    private const string WithoutImports = """
        syntax = "proto2";
        import "shop/common.proto";
        message Refund {
          optional common.Amount amount = 1 [default = NONE, (validate.rules).enum.defined_only = true];
          optional common.Reason reason = 2;
          optional common.Note note = 3;
        }
        extend common.Event { optional Refund refund = 100; }
        service Refunds { rpc Make (Refund) returns (common.Receipt); }
        """;

    private readonly string _topic = $"pasted-{Guid.NewGuid():N}";

    [Theory]
    [InlineData("Avro", Order, null, PaidOrder, PaidOrderJson)]
    [InlineData("Avro", Order, null, Prefix + PaidOrder, PaidOrderJson)]
    [InlineData("Avro", NumberAndText, null, "000867696674", """{"n":0,"s":"gift"}""")]
    [InlineData("Protobuf", Events, null, Refund, """{"id":77,"customer":"broken"}""")]
    [InlineData("Protobuf", Events, "Refund", Refund, RefundJson)]
    [InlineData("Protobuf", Events, "Order", Prefix + RefundIndexes + Refund, RefundJson)]
    [InlineData("Protobuf", OnlyRefund, "Refund", Prefix + RefundIndexes + Refund, RefundJson)]
    [InlineData("Protobuf", WithoutImports, null, Refund, RefundJson)]
    [InlineData("Protobuf", "message M { google.protobuf.Duration wait = 1; }", null, "0a020807", """{"wait":"7s"}""")]
    [InlineData("Protobuf", "message M { map<string, Missing> m = 1; }", null, "0a050a01611007", """{"m":{"a":7}}""")]
    public async Task Search_and_tail_decode_with_the_schema_of_their_query(
        string type, string text, string? message, string hex, string expected)
    {
        await shop.Site.Cluster.CreateTopicAsync(_topic);
        await shop.Site.CallAsync($"POST records?topic={_topic}", new { key = new byte[] { 0xff }, value = Convert.FromHexString(hex) });
        var schema = new { type, text, message };

        foreach (string route in new[] { "search", "tail" })
        {
            var query = new { pastedKeySchema = schema, pastedValueSchema = schema };
            JsonNode record = (await shop.Site.CallAsync($"POST records/{route}?topic={_topic}", query))["records"]![0]!;

            Assert.Equal(expected, (string?)record["valueAsPasted"]!["json"]);
            Assert.StartsWith("The key does not fit the pasted schema.", (string?)record["keyAsPasted"]!["fault"]);
        }
    }

    [Theory]
    [InlineData("Avro", "\"Missing\"", null, "Missing")]
    [InlineData("Protobuf", "message M {\n int32 = 1; }", null, "Line 2")]
    [InlineData("Protobuf", Events, "Invoice", "no message Invoice. It has Order, Refund")]
    public async Task Invalid_schema_is_refused_even_if_there_are_no_records(string type, string text, string? message, string reason)
    {
        await shop.Site.Cluster.CreateTopicAsync(_topic);
        var query = new { pastedValueSchema = new { type, text, message }, rest = Array.Empty<object>() };

        JsonNode refusal = await shop.Site.CallAsync($"POST records/search?topic={_topic}", query, HttpStatusCode.BadRequest);

        Assert.Matches($"^The pasted value schema cannot be used.*{reason}", (string?)refusal["error"]);
    }
}
