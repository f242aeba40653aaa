using System.Text.Json.Nodes;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class RecordScreenTests(ShopInBrowser shop)
{
    // Encoded by avsc 5.7 and protobuf.js 8.8.
    private const string AvroBytes = "d7040204fb2e0404c3a90262000206766174000000000000d03f000202000205000000";
    private const string ProtobufBytes = "08818080808080801010011a03019003220e0a0376617411000000000000d03f2a040a02c3a92a030a016230fbffffffffffffffff013a020807";

    private const string AvroText =
        """{"id":-300,"state":"PAID","total":-12.34,"tags":["é","b"],"rates":{"vat":0.25},"parent":{"id":1,"state":"NEW","total":0.05,"tags":[],"rates":{},"parent":null}}""";
    private const string ProtobufText =
        """{"id":9007199254740993,"state":"PAID","deltas":[-1,200],"rates":{"vat":0.25},"items":[{"sku":"é"},{"sku":"b"}],"credit":-5,"at":"1970-01-01T00:00:07Z"}""";

    [Fact]
    public async Task Records_are_paged_filtered_and_copied()
    {
        var tab = await shop.OpenAsync("topic?topic=shop.orders");
        await tab.PressAsync("Load more");
        await tab.SeeAsync("100 records · 500 offsets to go");
        await tab.FillAsync("Filter", ".total>180 .customer.country=JP");
        await tab.PressAsync("Search");
        await tab.SeeAsync("15 records");
        await tab.InspectAsync("records");

        await tab.FillAsync("Filter", "");
        await tab.ChooseAsync("Show", "From a time");
        await tab.FillAsync("Local time", "2025-10-09T11:03:18");
        await tab.PressAsync("Search");
        await tab.SeeAsync("Value Headers 2025-10-09 11:03:18.000 +02:00 1 199 order-598");
        await tab.PressAsync("Open offset 199 of partition 1");
        await tab.SeeAsync("\"id\": 598");
        await tab.InspectAsync("record");
        await tab.PressAsync("Copy value");
        await tab.SeeAsync("Copied");
        Assert.Equal(Shop.Order(598).Value, await tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()"));
        Assert.Equal("order-598", await tab.DownloadAsync("Download key"));
    }

    [Fact]
    public async Task A_search_keeps_saying_which_partition_it_has_left_out()
    {
        await shop.Site.FillAsync("patchy", 2, 400, Shop.Order);
        shop.Site.Cluster.Replies.On(ApiKey.ListOffsets, FakeReply.Change<ListOffsetsResponse>(
            answer => answer.Topics.Find(topic => topic.Name == "patchy")?.Partitions.RemoveAll(partition => partition.PartitionIndex == 1)));
        var tab = await shop.OpenAsync("topic?topic=patchy");
        await tab.SeeAsync("50 records · 150 offsets to go");
        shop.Site.Cluster.Replies.Reset(ApiKey.ListOffsets);

        await tab.PressAsync("Load more");
        await tab.SeeAsync("100 records · 100 offsets to go");
        await tab.SeeAsync("The records of partition 1 are unknown");

        await tab.ChooseAsync("Show", "From an offset");
        await tab.FillAsync("Offset", "199");
        await tab.FillAsync("Partition", "1");
        await tab.PressAsync("Search");
        await tab.SeeAsync("1 199 order-399");
    }

    [Fact]
    public async Task A_compacted_topic_shows_the_latest_value_of_each_key_and_a_small_one_is_read_whole()
    {
        await shop.Site.Cluster.CreateTopicAsync("tariffs", 1, ("cleanup.policy", "compact"));
        await using var producer = shop.Site.Cluster.CreateProducer<string, string?>();
        await Task.WhenAll(Enumerable.Range(0, 500).Select(number =>
            producer.SendAsync(new("tariffs", $"sku-{number % 250}", $$"""{"price":{{number}}}"""))));
        await producer.SendAsync(new("tariffs", "sku-249", null));
        await producer.SendAsync(new("tariffs", "sku-248", "<b>sold out</b>"));

        var tab = await shop.OpenAsync("topic?topic=tariffs");
        await tab.PressAsync("Show each key's latest value");
        await tab.SeeAsync("249 keys");
        await tab.SeeAsync("sku-248 <b>sold out</b>");
        await tab.InspectAsync("latest");
        await tab.SeeAsync("""250 sku-0 {"price":250}""");
        await tab.MissAsync("incomplete");
        await tab.MissAsync("sku-249");

        await tab.FillAsync("Filter", ".price<251");
        await tab.PressAsync("Search");
        await tab.SeeAsync("1 key ·");
        await tab.MissAsync("Compaction may have removed");
        await tab.FillAsync("Until", "2100-01-01T00:00");
        await tab.PressAsync("Search");
        await tab.SeeAsync("Compaction may have removed");
        await tab.PressAsync("Show all records");
        await tab.SeeAsync("50 records");
    }

    [Fact]
    public async Task A_live_tail_shows_what_is_produced()
    {
        await shop.Site.Cluster.CreateTopicAsync("tail", 2);
        var tab = await shop.OpenAsync("topic?topic=tail&from=live");
        await tab.PressAsync("Produce a record");
        await tab.FillAsync("Key", "grüße");
        await tab.FillAsync("Value", "00 ff");
        await tab.ChooseAsync("Value format", "Hex");
        await tab.InspectAsync("produce");
        await tab.ConfirmAsync("Produce");
        await tab.SeeAsync("0 grüße hex 00 ff");

        await using var producer = shop.Site.Cluster.CreateProducer<string, string?>();
        await producer.SendAsync(new("tail", "grüße", null));
        await tab.SeeAsync("1 grüße null");
        await tab.PressAsync("Pause");
        await Task.WhenAll(Enumerable.Range(0, 230).Select(number => producer.SendAsync(new("tail", "burst", $"{number}"))));
        await tab.PressAsync("Resume");
        await tab.SeeAsync("Live · 200 records · 30 offsets skipped to keep up · 2 older records dropped");
    }

    [Theory]
    [InlineData("Avro", "order.avsc", AvroBytes, "0000000007", AvroText)]
    [InlineData("Protobuf", "order.proto", ProtobufBytes, "000000000700", ProtobufText)]
    [InlineData("Integer", null, "ffdfffffffffffff", "", "-9007199254740993")]
    [InlineData("Float", null, "419feb85", "", "19.99")]
    public async Task A_format_decodes_what_fits_and_leaves_the_rest_as_hex(string format, string? schema, string hex, string registryPrefix, string expected)
    {
        string[] values = [hex, registryPrefix + hex, "ff"];
        await shop.Site.FillAsync<byte[]>(format, 1, values.Length, number => new("", null, Convert.FromHexString(values[number])));
        var tab = await shop.OpenAsync($"topic?topic={format}&from=oldest");
        await tab.PressAsync("Formats");
        await tab.ChooseAsync("Value format", format);
        if (schema is not null)
        {
            await tab.FillAsync("Value schema", await File.ReadAllTextAsync(Machine.InCheckout($"tests/Barnabas.Console.EndToEnd.Tests/Schemas/{schema}")));
            await tab.InspectAsync("formats");
        }

        await tab.ConfirmAsync("Save");
        string message = format == "Protobuf" ? "Order " : "";
        await tab.SeeAsync($"0 null {message}{expected}");
        await tab.SeeAsync($"1 null {message}{expected}");
        await tab.SeeAsync("2 null hex ff");
    }

    [Fact]
    public async Task Text_stays_text_in_pages_and_downloads()
    {
        const string Markup = "<img src=x onerror=alert(1)><script>alert(1)</script>", Codes = "\e[31m\u009b\u202ered", Group = $"../{Markup}#?&%";
        await shop.Site.FillAsync<string>("odd", 1, 1, _ => new("", null, null, "=1+\"2\";=3", Markup + Codes, new Headers().Add(Markup, "@SUM(A1)")));
        await shop.Site.CommitAsync(Group, "odd", 0);
        var tab = await shop.OpenAsync("topic?topic=odd");
        await tab.SeeAsync($@"{Markup}\u001b[31m\u009b\u202ered");

        string csv = await tab.DownloadAsync("Download CSV"), json = await tab.DownloadAsync("Download JSON");
        Assert.Contains(",\"'=1+\"\"2\"\";'=3\",", csv);
        Assert.Equal(-1, (csv + json).IndexOfAny(['\e', '\u009b', '\u202e']));
        Assert.Equal(Markup + Codes, (string?)JsonNode.Parse(json)![0]!["value"]);

        await tab.PressAsync("Open offset 0 of partition 0");
        await tab.SeeAsync($"{Markup} @SUM(A1)");
        await tab.ConfirmAsync("Close");
        await tab.FollowAsync("Groups");
        await tab.SeeAsync(Group);
        await tab.InspectAsync("topic-groups");
        await tab.FollowAsync(Group);
        await tab.PressAsync("Delete group");
        await tab.SeeAsync($"Delete {Group}?");
        await tab.ConfirmAsync("Delete");
        Assert.DoesNotContain(await shop.Site.Cluster.Admin.ListGroupsAsync(), group => group.GroupId == Group);
        tab.AssertUndisturbed();
    }
}
