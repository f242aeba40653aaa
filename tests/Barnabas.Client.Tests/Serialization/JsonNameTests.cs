using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Tests.Serialization;

public sealed partial class JsonNameTests
{
    [Theory]
    [InlineData("""{"customer":"alice","totalAmount":12.5}""")]
    [InlineData("""{"Customer":"alice","TotalAmount":12.5}""")]
    [InlineData("\uFEFF{\"Customer\":\"alice\",\"TotalAmount\":\"12.5\"}")]
    [InlineData("""{"customer":"alice","total_amount":12.5}""")]
    [InlineData("""{"note":"a-\"b\"","_customer" : "alice","TOTAL-AMOUNT":12.5}""")]
    [InlineData("""{"customer":"alice","total\u005famount":12.5}""")]
    public void Names_match_in_any_case_and_style(string json)
    {
        var custom = new JsonSerializerOptions { Converters = { new JsonStringEnumConverter() } };
        Assert.Equal(new Bill("alice", 12.5m), Read(Deserializers.Json<Bill>(custom), json));
        Assert.Equal(new Bill("alice", 12.5m), Read(Deserializers.Json<Bill>(BillContext.Default.Options), json));
        Assert.Equal(new Bill("alice", 12.5m), Read(Deserializers.Json<Bill>(), json));
        Assert.Equal(new Bill("alice", 12.5m), Read(Deserializers.Json(BillContext.Default.Bill), json));
    }

    [Fact]
    public void Names_that_differ_only_in_case_stay_apart()
    {
        const string Twins = """{"s":1,"S":2}""";
        Assert.Equal(new Tick { Small = 1, Large = 2 }, Read(Deserializers.Json<List<Tick>>(), $"[{Twins}]")![0]);
        Assert.Equal(2, Read(Deserializers.Json<JsonNode>(), Twins)!.AsObject().Count);
        Envelope envelope = Read(Deserializers.Json<Envelope>(), $$"""{"body":{{Twins}},"other":3}""")!;
        Assert.Equal((2, 3), (envelope.Body!.Count, (int)envelope.Rest!["other"]!));
    }

    [Theory]
    [InlineData("""{"Customer":"alice","customer":"bob","TotalAmount":1}""")]
    [InlineData("""{"customer":7,"Customer":"alice","TotalAmount":1}""")]
    [InlineData("""{"Customer":"bob","Customer":"alice","TotalAmount":1}""")]
    [InlineData("""{"Customer":"alice","total_amount":2,"TotalAmount":1}""")]
    [InlineData("""{"totalAmount":1,"total_amount":2,"_customer":"alice"}""")]
    public void The_exact_name_wins_over_one_in_another_case(string json)
    {
        var bill = new Bill("alice", 1);
        Assert.Equal(bill, Read(Deserializers.Json<Bill>(), json));
        Assert.Equal(bill, Read(Deserializers.Json(BillContext.Default.Bill), json));
        Assert.Equal([bill], Read(Deserializers.Json<List<Bill>>(), $"[{json}]"));
    }

    [Fact]
    public void A_converter_may_read_a_type_with_such_names()
    {
        var options = new JsonSerializerOptions { Converters = { new QuoteConverter() } };
        Assert.Equal(new Tick { Small = 1, Large = 2 }, Read(Deserializers.Json<Quote>(options), """{"s":1,"S":2}""")!.Tick);
    }

    [Fact]
    public void A_derived_type_without_properties_ignores_those_of_the_writer()
    {
        Assert.IsType<Ping>(Read(Deserializers.Json<Signal>(), """{"$type":"ping","at":1}"""));
        Assert.Throws<JsonException>(static () => Read(Deserializers.Json<Signal>(), """{"$type":"alarm","at":1}"""));
    }

    [Fact]
    public void A_bad_value_beside_such_names_is_not_read_as_an_empty_object() =>
        Assert.Throws<JsonException>(static () => Read(Deserializers.Json<Bill>(), """{"customer":7,"s":1,"S":2}"""));

    [Theory]
    [InlineData("""{"sum":12.5}""")]
    [InlineData("""{"bill":{"Customer":"alice"}}""")]
    public void An_object_without_any_known_property_is_unreadable(string json) => Assert.All(
        [Deserializers.Json<Bill>(), Deserializers.Json<Bill>(JsonSerializerOptions.Web), Deserializers.Json(BillContext.Default.Bill)],
        reader => Assert.Contains("none of the properties of Bill", Assert.Throws<JsonException>(() => Read(reader, json)).Message));

    [Fact]
    public void Names_in_another_style_match_at_any_depth_but_keys_stay()
    {
        const string Json = """
            {"first_bill":{"customer":"a","total_amount":1},"all-bills":[null,{"customer":"b","total-amount":2}],
             "by_name":{"total_amount":{"customer":"c","TOTAL_AMOUNT":3}},
             "last_place":{"row_number":4},"raw_data":{"total_amount":5},"other_data":{"first_bill":[]}}
            """;

        Ledger ledger = Read(Deserializers.Json<Ledger>(), Json)!;

        Assert.Equal([1, 2, 3], [ledger.FirstBill.TotalAmount, ledger.AllBills[1]!.TotalAmount, ledger.ByName["total_amount"].TotalAmount]);
        Assert.Equal(new Place(4), ledger.LastPlace);
        Assert.Equal("""{"total_amount":5}""", ledger.RawData.ToJsonString());
    }

    [Fact]
    public void A_type_with_separators_reads_names_without_them()
    {
        var snake = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
        Assert.Equal(new Bill("alice", 1), Read(Deserializers.Json<Bill>(snake), """{"customer":"alice","totalAmount":1}"""));
    }

    [Fact]
    public void The_discriminator_chooses_the_names() =>
        Assert.Equal(new Outage(7), Read(Deserializers.Json<Signal>(), """{"$type":"outage","node_id":7}"""));

    [Fact]
    public void Preserved_references_keep_their_names()
    {
        var preserving = new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve };
        const string Json = """{"$id":"1","$values":[{"$id":"2","row_number":4},{"$ref":"2"}]}""";

        Assert.Equal([4, 4], Read(Deserializers.Json<List<Seat>>(preserving), Json)!.Select(static seat => seat.RowNumber));
    }

    [Fact]
    public void Public_fields_are_read() => Assert.Equal((1, 2), Read(Deserializers.Json<(int, int)>(), """{"item1":1,"item_2":2}"""));

    [Fact]
    public void Properties_with_private_setters_are_read()
    {
        Account? account = Read(Deserializers.Json<Account>(), """{"Balance":7,"Doubled":1,"Secret":"x"}""");

        Assert.Equal((7, 14, null), (account?.Balance, account?.Doubled, account?.Secret));
    }

    [Theory]
    [InlineData("""{"total_amount":""")]
    [InlineData("""{"total_amount":[1}""")]
    [InlineData("""{"total_amount":1} x""")]
    [InlineData("""{"total_amount":"much"}""")]
    public void Malformed_json_in_another_style_is_unreadable(string json) =>
        Assert.ThrowsAny<JsonException>(() => Read(Deserializers.Json<Bill>(), json));

    [Theory]
    [InlineData("""{"customer":"alice","totalAmount":1}""", """{"customers":"alice"}""")]
    [InlineData("""{"new":1,"customer":"alice","totalAmount":1}""", """{"new":1,"other":"alice"}""")]
    public void A_mismatch_that_begins_almost_like_the_sample_fails(string sample, string mismatch)
    {
        var reader = Deserializers.Json<Bill>();
        Read(reader, sample);

        Assert.Contains("none of the properties", Assert.Throws<JsonException>(() => Read(reader, mismatch)).Message);
        Assert.Equal("alice", Read(reader, sample)?.Customer);
    }

    private static T Read<T>(IDeserializer<T> reader, string json) => reader.Deserialize(Encoding.UTF8.GetBytes(json), isNull: false, "bills", null);

    private sealed record Bill(string Customer, decimal TotalAmount);

    private sealed record Ledger(Bill FirstBill, Bill?[] AllBills, Dictionary<string, Bill> ByName, Place? LastPlace, JsonObject RawData);

    private readonly record struct Place(int RowNumber);

    private sealed class Seat
    {
        public int RowNumber { get; set; }
    }

    private sealed record Tick
    {
        [JsonPropertyName("s")]
        public int Small { get; init; }

        [JsonPropertyName("S")]
        public int Large { get; init; }
    }

    private sealed class Envelope
    {
        public JsonObject? Body { get; init; }

        [JsonExtensionData]
        public JsonObject? Rest { get; init; }
    }

    [JsonSerializable(typeof(Bill))]
    private sealed partial class BillContext : JsonSerializerContext;

    [JsonDerivedType(typeof(Ping), "ping")]
    [JsonDerivedType(typeof(Alarm), "alarm")]
    [JsonDerivedType(typeof(Outage), "outage")]
    private abstract record Signal;

    private sealed record Outage(int NodeId) : Signal;

    private sealed record Ping : Signal;

    private sealed class Account
    {
        public int Balance { get; private set; }

        public int Doubled => 2 * Balance;

        [JsonIgnore]
        public string? Secret { get; private set; }
    }

    private sealed record Alarm(int Level) : Signal;

    private sealed record Quote(Tick Tick);

    private sealed class QuoteConverter : JsonConverter<Quote>
    {
        public override Quote Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<Tick>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, Quote value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Tick, options);
    }
}
