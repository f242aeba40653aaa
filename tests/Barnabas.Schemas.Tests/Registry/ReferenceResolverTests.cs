using System.Text.Json;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Tests.Languages;
using Barnabas.Schemas.Wire;
using static Barnabas.Schemas.Tests.Registry.TestRegistry;

namespace Barnabas.Schemas.Tests.Registry;

public sealed class ReferenceResolverTests
{
    private readonly TestRegistry _registry = new();

    public ReferenceResolverTests()
    {
        _registry.Register("money", Record("Money", "cents:long"));
        _registry.Register("money", Record("Money", "cents:long", "currency:int=0"));
        _registry.Register("line", Record("Line", "price:Money"), Uses("AVRO", "Money money 1"));
        _registry.Register("tax", Record("Tax", "due:Money"), Uses("AVRO", "Money money 2"));
    }

    [Theory]
    [InlineData("Line line 1", "Money money 2", true)]
    [InlineData("Money money 2", "Line line 1", true)]
    [InlineData("Tax tax 1", "Money money 1", false)]
    public async Task A_schemas_own_reference_wins_in_the_registry_and_in_its_clients(string first, string second, bool hasCurrency)
    {
        _registry.Register("order", Record("Order", "total:Money"), Uses("AVRO", first, second));
        int id = _registry.Register("batch", Record("Batch", "order:Order"), Uses("AVRO", "Order order 1"));

        string resolved = _registry.Get($"/schemas/ids/{id}/schema?format=resolved").Text;
        Assert.Equal(hasCurrency, resolved.Contains("currency", StringComparison.Ordinal));
        Assert.Equal(resolved, (await FetchAsync(id)).Format("resolved"));
    }

    [Fact]
    public void Two_indirect_meanings_are_refused_with_both_paths()
    {
        string order = Record("Order", "line:Line", "tax:Tax");
        string references = Uses("AVRO", "Line line 1", "Tax tax 1");
        Assert.Contains(
            "version 1 of 'money' through version 1 of 'line', and version 2 of 'money' through version 1 of 'tax'",
            _registry.Post("order", order, references).Text);
    }

    [Theory]
    [InlineData("Line line 1", "Tax tax 1", false)]
    [InlineData("Tax tax 1", "Line line 1", true)]
    public async Task A_stored_schema_with_two_meanings_keeps_the_one_of_its_records(string first, string second, bool hasCurrency)
    {
        string order = Record("Order", "line:Line", "tax:Tax");
        string references = Uses("AVRO", first, second);
        _registry.Produce(TakeoverTests.Key("order", 1), TakeoverTests.Value("order", 1, 9, order, more: "," + references));
        Assert.Equal(9, _registry.Register("order", order, references));
        Assert.Equal(hasCurrency, (await FetchAsync(9)).Format("resolved")!.Contains("currency", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_Protobuf_files_own_import_wins()
    {
        _registry.Register("m", "message M {}", Uses("PROTOBUF"));
        _registry.Register("m", "message M { optional int32 n = 1; }", Uses("PROTOBUF"));
        _registry.Register("l", "import 'm'; message L { optional M m = 1; }", Uses("PROTOBUF", "m m 1"));
        int id = _registry.Register("o", "import 'l'; import 'm'; message O { optional M m = 1; }", Uses("PROTOBUF", "l l 1", "m m 2"));

        Assert.Equal("{'m':{'n':7}}", SchemaSamples.Decode(await FetchAsync(id), [0, 10, 2, 8, 7]));
    }

    [Theory]
    [InlineData("common.json", "a/info.json")]
    [InlineData("./common.json", "a/info.json")]
    [InlineData("common.json", "common.json")]
    public async Task A_JSON_Schemas_reference_counts_only_in_its_own_document(string inner, string outer)
    {
        foreach (string type in (string[])["string", "integer"])
        {
            _registry.Register(type, $$"""{"type":"{{type}}"}""", Uses("JSON"));
            _registry.Register($"{type}s", $$$"""{"items":{"$ref":"{{{inner}}}"}}""", Uses("JSON", $"common.json {type} 1"));
        }

        string pair = $$"""{"items":[{"$ref":"{{outer}}"},{"$ref":"b/info.json"}]}""";
        var schema = await FetchAsync(_registry.Register("pair", pair, Uses("JSON", $"{outer} strings 1", "b/info.json integers 1")));

        Assert.NotEmpty(SchemaSamples.Encode(schema, "[['a'],[1]]"));
        Assert.All(["[['a'],['b']]", "[[1],[1]]"], value => Assert.Throws<InvalidPayloadException>(() => SchemaSamples.Encode(schema, value)));
    }

    [Fact]
    public async Task A_reference_keeps_its_meaning_when_its_subject_becomes_an_alias()
    {
        _registry.Register("coins", Record("Money", "coins:long"));
        _registry.Configure("money", """{"alias":"coins"}""");

        Assert.Contains("cents", (await FetchAsync(3)).Format("resolved"));
    }

    [Fact]
    public void An_id_keeps_its_meaning_when_its_subject_becomes_an_alias()
    {
        _registry.Register(":.prod:stock", Record("Stock", "left:long"));
        _registry.Register(":.prod:coins", Record("Money", "coins:long"));
        _registry.Configure("money", """{"alias":":.prod:coins"}""");
        _registry.Configure("line", """{"alias":":.prod:coins"}""");

        Assert.Contains("cents", _registry.Get("/schemas/ids/1?subject=money").Text);
        Assert.Contains("price", _registry.Get("/schemas/ids/3?subject=line").Text);
        Assert.Contains("coins", _registry.Get("/schemas/ids/2?subject=line").Text);
    }

    /// <summary>A reference is its name, subject and version.</summary>
    private static string Uses(string type, params string[] references) => JsonSerializer.Serialize(new
    {
        schemaType = type,
        references = references.Select(text => text.Split(' ')).Select(parts => new { name = parts[0], subject = parts[1], version = parts[2] }),
    })[1..^1];

    private async Task<ParsedSchema> FetchAsync(int id)
    {
        var client = new RegistryClient((request, _) => Task.FromResult(_registry.Decide(request).Response));
        return (await client.GetAsync(new SchemaId(id), TestContext.Current.CancellationToken)).Parsed;
    }
}
