using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Tests.Serialization;

public sealed partial class JsonNameTests
{
    [Theory]
    [InlineData("""{"customer":"alice","totalAmount":12.5}""")]
    [InlineData("""{"Customer":"alice","TotalAmount":12.5}""")]
    [InlineData("\uFEFF{\"Customer\":\"alice\",\"TotalAmount\":\"12.5\"}")]
    public void Names_match_in_any_case(string json)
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
    [InlineData("""{"total_amount":12.5}""")]
    [InlineData("""{"bill":{"Customer":"alice"}}""")]
    public void An_object_without_any_known_property_is_unreadable(string json) => Assert.All(
        [Deserializers.Json<Bill>(), Deserializers.Json<Bill>(JsonSerializerOptions.Web), Deserializers.Json(BillContext.Default.Bill)],
        reader => Assert.Contains("none of the properties of Bill", Assert.Throws<JsonException>(() => Read(reader, json)).Message));

    [Theory]
    [InlineData("""{"customer":"alice","total_amount":12.5}""", 1)]
    [InlineData("""{"new":[1],"Customer":"alice"}""", 0)]
    [InlineData("{}", 0)]
    [InlineData("null", 0)]
    public void A_name_in_another_style_causes_one_warning(string json, int warnings)
    {
        using var log = new LogLines();
        var exact = Deserializers.Json<Bill>(JsonSerializerOptions.Default);
        var reader = (IDeserializer<Bill>)IWarningDeserializer.Bind(exact, log, TimeProvider.System)!;

        Read(reader, json);
        Read(reader, json);

        Assert.Equal(warnings, log.Texts.Count);
        Assert.All(log.Texts, static line => Assert.StartsWith("The JSON property total_amount in bills was ignored", line));
    }

    [Fact]
    public void After_many_values_each_mismatch_still_fails_and_only_a_sample_is_searched_for_another_style()
    {
        using var log = new LogLines();
        var reader = (IDeserializer<Bill>)IWarningDeserializer.Bind(Deserializers.Json<Bill>(), log, TimeProvider.System)!;
        for (int i = 0; i <= JsonMismatchWatch.SampleInterval; i++)
        {
            Assert.Equal("alice", Read(reader, """{"new":{"a":1},"customer":"alice"}""").Customer);
            Assert.Throws<JsonException>(() => Read(reader, """{"bill":{"customer":"alice"}}"""));
        }

        int values = 0;
        for (; log.Texts.Count == 0 && values <= JsonMismatchWatch.SampleInterval; values++)
        {
            Read(reader, """{"customer":"alice","total_amount":12.5}""");
        }

        Assert.InRange(values, 2, JsonMismatchWatch.SampleInterval);
    }

    [Theory]
    [InlineData("""{"customer":"alice"}""", """{"customers":"alice"}""")]
    [InlineData("""{"new":1,"customer":"alice"}""", """{"new":1,"other":"alice"}""")]
    public void A_mismatch_that_begins_almost_like_the_sample_fails(string sample, string mismatch)
    {
        var reader = Deserializers.Json<Bill>();
        for (int i = 0; i <= JsonMismatchWatch.SampleInterval; i++)
        {
            Read(reader, sample);
        }

        Assert.Throws<JsonException>(() => Read(reader, mismatch));
        Assert.Equal("alice", Read(reader, sample)?.Customer);
    }

    private static T Read<T>(IDeserializer<T> reader, string json) => reader.Deserialize(Encoding.UTF8.GetBytes(json), isNull: false, "bills", null);

    private sealed record Bill(string Customer, decimal TotalAmount);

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
    private abstract record Signal;

    private sealed record Ping : Signal;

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
