using static Barnabas.Schemas.Tests.Registry.TakeoverTests;
using static Barnabas.Schemas.Tests.Registry.TestRegistry;

namespace Barnabas.Schemas.Tests.Registry;

/// <summary>Producers must keep their ids. An id is part of a serialized key, so a new one also moves the key to another partition.</summary>
public sealed class EqualSchemasTests
{
    private static readonly string Money = Record("Money", "cents:long"), Order = Record("Order", "price:Money");
    private static readonly string InlinedOrder = Order.Replace("\"Money\"", Money);
    private readonly TestRegistry _registry = new();

    [Theory]
    [InlineData("AVRO", """{"fields":[],"name":"Key","namespace":"shop","type":"record"}""", """{"type":"record","name":"shop.Key","fields":[]}""")]
    [InlineData("JSON", """{ "title": "Cl\u00e9", "type": "object" }""", """{"title":"Clé","type":"object"}""")]
    [InlineData("JSON", """{ "type": "object" }""", """{"type":  "object"}""")]
    [InlineData("PROTOBUF", "syntax = \"proto3\";\npackage shop;\nmessage Key { int32 id = 1; }", """syntax="proto3";package shop;message Key{int32 id=1;}""")]
    [InlineData(
        "PROTOBUF",
        """/* a = 1 */ message K { option deprecated = true; map<string, K> m = 1 [json_name = "a\"{"]; } // message L {}""",
        """message K { map<string, K> m = 1 [json_name = 'a"{']; option deprecated = true; }""")]
    [InlineData(
        "AVRO",
        """[{"type":"array","items":"a.F"},{"type":"fixed","name":"a.F","size":1},{"type":"int"}]""",
        """[{"type":"array","items":{"type":"fixed","name":"F","namespace":"a","size":1}},"a.F","int"]""")]
    public void A_schema_that_was_printed_differently_keeps_its_id_under_another_subject(string type, string stored, string sent)
    {
        string language = $""" "schemaType":"{type}" """;
        _registry.Produce(Key(":.prod:a-key", 1), Value(":.prod:a-key", 1, 3, stored, more: "," + language));
        _registry.Produce(Key("a-key", 1), Value("a-key", 1, 9, stored, more: "," + language));
        Assert.Equal(9, _registry.Register("b-key", sent, language));
        Assert.Equal(10, _registry.Register("c-key", sent, language + ""","metadata":{"sensitive":["id"]}"""));
        Assert.Empty(_registry.Problems);
    }

    /// <summary>Classes that are generated from Avro schemas carry the definitions of all their types, and serializers send that text.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("?normalize=true")]
    public void An_Avro_schema_with_its_references_inlined_finds_its_version(string query)
    {
        _registry.Register("money", Money);
        _registry.Register("order", Order, Reference("Money", "money"));
        Assert.Equal(2, (int)_registry.Call("POST", $"/subjects/order{query}", Body(InlinedOrder)).Json["id"]!);
        Assert.Equal(2, (int)_registry.Call("POST", $"/subjects/order/versions{query}", Body(InlinedOrder)).Json["id"]!);
        Assert.Equal(40403, _registry.Call("POST", $"/subjects/order{query}", Body(InlinedOrder.Replace("long", "int"))).Code);
        Assert.Equal(3, _registry.Register("other", InlinedOrder));
    }

    [Fact]
    public void An_inlined_schema_that_has_a_version_of_its_own_keeps_it()
    {
        _registry.Register("order", InlinedOrder);
        _registry.Register("money", Money);
        Assert.Equal(3, _registry.Register("order", Order, Reference("Money", "money")));
        Assert.Equal(1, _registry.Register("order", InlinedOrder));
    }

    [Fact]
    public void The_version_in_the_metadata_counts_only_if_the_caller_sends_it()
    {
        static string Metadata(string more) => $$$""" "metadata":{"properties":{"owner":"ann"{{{more}}}}} """;
        _registry.Register("s", Record("A"), Metadata(""","confluent:version":"1" """));
        _registry.Register("s", Record("A", "n:int=0"));
        Assert.Equal(1, _registry.Register("s", Record("A")));
        Assert.Equal(1, _registry.Register("s", Record("A"), Metadata("")));
        Assert.Equal(3, _registry.Register("s", Record("A"), Metadata(""","confluent:version":"3" """)));
    }

    [Fact]
    public void A_reference_that_was_stored_twice_counts_once()
    {
        const string twice = """ "references":[{"name":"Money","subject":"money","version":1},{"name":"Money","subject":"money","version":1}] """;
        _registry.Register("money", Money);
        _registry.Produce(Key("order", 1), Value("order", 1, 9, Order, more: "," + twice));
        Assert.Equal(9, _registry.Register("order", Order, twice));
    }

    [Theory]
    [InlineData("JSON", """{"minimum":1.5,"title":"Cl\u00e9","type":"number"}""", """{"type":"number","title":"Clé","minimum":1.50}""")]
    [InlineData("JSON", """{"$ref":"https://a.invalid/b","title":"T"}""", """{"title":"T","$ref":"https://a.invalid/b"}""")]
    [InlineData("AVRO", """{"precision":4,"scale":2,"type":"bytes"}""", """{"type":"bytes","scale":2,"precision":4}""")]
    public void A_schema_that_Karapace_has_sorted_is_found_in_any_order(string type, string stored, string sent)
    {
        string language = $""" "schemaType":"{type}" """;
        _registry.Produce(Key("a", 1), Value("a", 1, 41, stored, more: "," + language));

        Assert.Equal(41, (int)_registry.Call("POST", "/subjects/a", Body(sent, language)).Json["id"]!);
        Assert.Equal(41, _registry.Register("a", sent, language));
        Assert.Equal(41, _registry.Register("b", sent, language));

        _registry.Produce(Key("c", 1), Value("c", 1, 7, sent, more: "," + language));
        _registry.Produce(Key("c", 2), Value("c", 2, 41, stored, more: "," + language));
        Assert.Equal(7, _registry.Register("c", sent, language));
    }

    [Theory]
    [InlineData("JSON", """{"type":"array","items":{"$ref":"https://a.invalid/b"}}""")]
    [InlineData("AVRO", """{"type":"record","name":"R","fields":[{"name":"order-id","type":"int"}]}""")]
    [InlineData("PROTOBUF", "import 'unknown.proto'; message M {}")]
    public void A_schema_that_is_refused_as_new_can_be_imported_and_keeps_its_producers(string type, string text)
    {
        string language = $""" "schemaType":"{type}" """;
        Assert.Equal(42201, _registry.Post("a", text, language).Code);

        _registry.SetMode("", "IMPORT").Succeeded();
        _registry.Register("a", text, language + ""","id":7""");
        _registry.Delete("/mode").Succeeded();

        Assert.Equal(7, _registry.Register("a", text, language));
        Assert.Equal(7, _registry.Register("b", text, language));
        Assert.Equal(7, (int)_registry.Call("POST", "/subjects/a?normalize=true", Body(text, language)).Json["id"]!);
        Assert.Equal(42201, _registry.Call("POST", "/subjects/a", Body(text + "{", language)).Code);
    }

    [Fact]
    public void A_subject_with_an_invalid_name_can_evolve_but_gets_no_further_one()
    {
        _registry.Produce(Key("a", 1), Value("a", 1, 41, Record("R", "order-id:int")));

        Assert.Equal(42, _registry.Register("a", Record("R", "order-id:int", "n:int=0")));
        Assert.Contains("'m-2' is not a valid name", _registry.Post("a", Record("R", "order-id:int", "m-2:int=0")).Text);
    }

    [Theory]
    [InlineData("AVRO", """{"type":"record","name":"Value","namespace":"db.t#","fields":[]}""")]
    [InlineData("JSON", """{"maximum":#}""")]
    [InlineData("PROTOBUF", "message M { optional int32 f# = 1; }")]
    public void A_new_schema_parses_no_unrelated_one(string type, string template)
    {
        string language = $""" "schemaType":"{type}" """;
        for (int id = 10; id < 20; id++)
        {
            _registry.Produce(Key("old", id), Value("old", id, id, template.Replace("#", $"{id}"), more: "," + language));
        }

        Assert.Equal(20, _registry.Register("new", template.Replace("#", "1"), language));
        Assert.All(Enumerable.Range(10, 10), id => Assert.Null(_registry.State.Catalog.WithId(".", id).First!.Schema.Parsed));
    }
}
