using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Client.Records;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using static Barnabas.WebConsole.Tests.Fixtures.SchemaSamples;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class RecordContentScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task Escaped_JSON_is_readable_and_a_filter_says_what_it_could_not_do()
    {
        byte[][] values =
        [
            """{"name":"\uae40\ud558\ub298","say":"\u0022\\u00f6"}"""u8.ToArray(),
            Framed(9999, Convert.ToHexString("""{"total":150}"""u8)),
            [.. Encoding.UTF8.Preamble, .. """{"total":151}"""u8],
            Encoding.Latin1.GetBytes("Grüße aus Köln und Düsseldorf"),
        ];
        await FillAsync("spellings", values);
        var tab = await shop.OpenAsync("topic?topic=spellings");
        await tab.SeeAsync("""{"name":"김하늘","say":"\"\\u00f6"}""");
        Assert.Contains("김하늘", await tab.DownloadAsync("Download CSV"));
        await tab.PressAsync("Open offset 3 of partition 0");
        await tab.SeeAsync("0000 47 72 fc df 65 20 61 75 73 20 4b f6 6c 6e 20 75 Gr··e aus K·ln u");
        await tab.InspectAsync("record-hex");
        await tab.ConfirmAsync("Close");

        await SearchAsync(tab, ".total>100 AND");
        await tab.SeeAsync("not understood at character 12");
        await SearchAsync(tab, ".total>100 OR 김하늘");
        await tab.SeeAsync("Read as .total is greater than “100” or contains “김하늘”");
        await tab.SeeAsync("The filter has left out 1 record whose fields it cannot read. Offset 3 of partition 0");
        await tab.SeeAsync("""2 null {"total":151}""");
        await tab.SeeAsync("""1 null {"total":150}""");

        await SearchAsync(tab, "");
        await tab.PressAsync("Formats");
        await tab.ChooseAsync("Value format", "Text");
        await tab.FillAsync("Value encoding", "latin1");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync("Grüße aus Köln");
    }

    [Fact]
    public async Task A_pasted_schema_shows_the_message_that_a_record_names_and_dates_as_dates()
    {
        const string Times =
            """
            {"type":"record","name":"T","fields":[{"name":"total","type":"float"},{"name":"day","type":{"type":"int","logicalType":"date"}},
             {"name":"at","type":{"type":"long","logicalType":"timestamp-micros"}},{"name":"time","type":{"type":"int","logicalType":"time-millis"}}]}
            """;
        byte[] times = Convert.FromHexString("85eb9f41a4be0201aab2992b");
        await FillAsync("pasted", Framed(9999, RefundIndexes + Refund), Framed(9999, "00" + Refund), Framed(9999, "0204" + Refund), times);
        await shop.Site.CallAsync("POST records?topic=pasted", new
        {
            value = Convert.FromHexString(Refund),
            headers = new[] { new { key = "__value_schema_id", value = Framed(9999, RefundIndexes) } },
            checkSchemas = false,
        });
        var tab = await shop.OpenAsync("topic?topic=pasted");
        await PasteAsync("Protobuf", Events.Replace("syntax = \"proto3\"", "edition = \"2023\""));
        await tab.SeeAsync("""0 null Refund {"amount":77,"reason":"broken"}""");
        await tab.SeeAsync("""1 null Order {"id":77,"customer":"broken"}""");
        await tab.SeeAsync("2 null hex");
        await tab.SeeAsync("""4 null Refund {"amount":77""");

        await PasteAsync("Avro", Times);
        await tab.SeeAsync("""{"total":19.99,"day":"2025-10-09","at":"1969-12-31T23:59:59.999999Z","time":"12:34:56.789"}""");
        await SearchAsync(tab, ".total>1");
        await tab.SeeAsync("A pasted schema serves only this page");

        await tab.FillAsync("Filter", "");
        await tab.ChooseAsync("Show", "Live tail");
        await tab.SeeAsync("Live · 5 records");
        await tab.SeeAsync("""{"total":19.99,""");
        await tab.PressAsync("Formats");
        await tab.FillAsync("Value schema", "{");
        await tab.PressAsync("Save");
        await tab.SeeAsync("The pasted value schema cannot be used.");

        async Task PasteAsync(string format, string schema)
        {
            await tab.PressAsync("Formats");
            await tab.ChooseAsync("Value format", format);
            await tab.FillAsync("Value schema", schema);
            await tab.ConfirmAsync("Save");
        }
    }

    [Fact]
    public async Task The_list_loads_previews_and_a_dialog_or_a_download_the_whole_record()
    {
        string large = $$"""{"text":"{{new string('é', 100_000)}}","last":true}""";
        await shop.Site.FillAsync<string>("heavy", 1, 2, _ => new("", null, large));
        var tab = await shop.OpenAsync("topic?topic=heavy");
        await tab.SeeAsync("""1 null {"text":"ééé""");
        var response = await tab.Page.RunAndWaitForResponseAsync(() => tab.PressAsync("Search"), "**/records/search*");
        Assert.InRange((await response.BodyAsync()).Length, 1, 20_000);
        await tab.SeeAsync("2 records");

        Assert.Equal(large, (string?)JsonNode.Parse(await tab.DownloadAsync("Download JSON"))![1]!["value"]);
        await tab.PressAsync("Open offset 1 of partition 0");
        await tab.SeeAsync("\"last\": true");
    }

    [Fact]
    public async Task Registered_schemas_decode_filter_and_encode_records()
    {
        int id = await RegisterAsync(shop.Site, "sales-value", "AVRO", Order);
        await shop.Site.FillAsync<byte[]>("sales", 1, 3, number =>
            new("", null, Shop.Opening, $"order-{number}", Framed(id, new[] { PaidOrder, NewOrder, "ac" }[number])));
        var tab = await shop.OpenAsync("topic?topic=sales");
        await tab.SeeAsync($"order-0 Avro v1 {PaidOrderJson}");
        await tab.PressAsync("Open offset 2 of partition 0");
        await tab.SeeAsync($"The value does not fit schema {id}.");
        await tab.ConfirmAsync("Close");

        await tab.PressAsync("Produce a record");
        await tab.SeeAsync($"Avro, version 1, id {id}");
        await tab.FillAsync("Value", """{"id":3,"city":"Lyon","state":"PAID","total":"much"}""");
        await tab.PressAsync("Produce");
        await tab.SeeAsync("The value does not fit version 1 of sales-value.");
        await tab.InspectAsync("produce-schema");
        await tab.FillAsync("Value", """{"id":3,"city":"Lyon","state":"PAID","total":7.5}""");
        await tab.ConfirmAsync("Produce");
        await tab.SeeAsync("Produced offset 3 of sales-0.");

        await tab.PressAsync("Open offset 0 of partition 0");
        await tab.SeeAsync($"Subject sales-value Version 1 Id {id}");
        await tab.InspectAsync("record-decoded");
        await tab.PressAsync("Send again");
        await tab.FillAsync("Value", PaidOrderJson.Replace("Köln", "Bonn"));
        await tab.ConfirmAsync("Send");

        await SearchAsync(tab, ".state=PAID AND NOT .city=Köln");
        await tab.SeeAsync("2 records");
        var rows = JsonNode.Parse(await tab.DownloadAsync("Download JSON"))!.AsArray();
        Assert.Equal(["Lyon", "Bonn"], rows.Select(row => (string?)JsonNode.Parse((string)row!["value"]!)!["city"]));
        Assert.Equal("sales-value", (string?)rows[0]!["valueSchema"]!["subject"]);
        Assert.Equal(id, (int)rows[0]!["valueSchema"]!["id"]!);
    }

    [Fact]
    public async Task A_record_is_sent_again_with_its_exact_bytes_except_for_what_is_edited()
    {
        var headers = new Headers().Add("trace", "Timeout\r\n   at Pay()").Add("raw", new byte[] { 0xff, 0 }).Add("raw", "ff 00").Add("none", (byte[]?)null);
        await shop.Site.FillAsync<string>("again", 2, 2, _ => new("", null, Shop.Opening, "", "{ \"city\": \"K\\u00f6ln\" }\r\n", headers));
        await shop.Site.Cluster.CreateTopicAsync("elsewhere");
        var tab = await shop.OpenAsync("topic?topic=again");
        await tab.SeeAsync("4 trace=Timeout");
        await tab.PressAsync("Open offset 0 of partition 1");
        Assert.Matches(@"Timeout\r?\n   at Pay\(\)", await tab.Page.Locator("dialog table").InnerTextAsync());
        await tab.InspectAsync("record-headers");
        await tab.PressAsync("Send again");
        await tab.SeeAsync("The copy has the exact key, value and headers");
        await tab.InspectAsync("send-again");
        await tab.ConfirmAsync("Send");
        await tab.SeeAsync("Produced offset 1 of again-1.");

        await tab.PressAsync("Open offset 0 of partition 1");
        await tab.PressAsync("Send again");
        await tab.FillAsync("To the topic", "elsewhere");
        await tab.FillAsync("Value", "fixed");
        await tab.FillAsync("Headers", await tab.Page.GetByLabel("Headers", new() { Exact = true }).InputValueAsync() + "\nretry=1");
        await tab.SeeAsync("Edited: value, headers.");
        await tab.ConfirmAsync("Send");

        var records = (await shop.Site.CallAsync("POST records/search?topic=again", new { from = "oldest", partition = 1 }))["records"]!;
        var edited = (await shop.Site.CallAsync("POST records/search?topic=elsewhere", new { }))["records"]![0]!;
        Assert.All(["key", "value", "headers"], part => Assert.Equal(records[0]![part]!.ToJsonString(), records[1]![part]!.ToJsonString()));
        Assert.Equal(("", Convert.ToBase64String("fixed"u8)), ((string?)edited["key"], (string?)edited["value"]));
        Assert.Equal(records[0]!["headers"]!.ToJsonString()[..^1] + """,{"key":"retry","value":"MQ=="}]""", edited["headers"]!.ToJsonString());
    }

    private static async Task SearchAsync(Tab tab, string filter)
    {
        await tab.FillAsync("Filter", filter);
        await tab.PressAsync("Search");
    }

    private Task FillAsync(string topic, params byte[][] values) =>
        shop.Site.FillAsync<byte[]>(topic, 1, values.Length, number => new("", null, values[number]));
}
