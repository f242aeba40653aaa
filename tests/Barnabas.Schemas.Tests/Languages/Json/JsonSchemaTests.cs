using System.Net;
using System.Net.Sockets;
using System.Text;
using Barnabas.Schemas.Languages;
using static Barnabas.Schemas.Tests.Languages.SchemaSamples;

namespace Barnabas.Schemas.Tests.Languages.Json;

public sealed class JsonSchemaTests
{
    private const string Draft4 = "'$schema':'http://json-schema.org/draft-04/schema#'";
    private const string Draft7 = "'$schema':'http://json-schema.org/draft-07/schema#'";
    private const string Modern = "'$schema':'https://json-schema.org/draft/2020-12/schema'";

    [Fact]
    public void Text_drops_white_space_and_NormalizedText_also_the_order()
    {
        ParsedSchema schema = JsonOf("{ 'title': 'Größe', 'properties': { 'b': true, 'a': { 'minimum': 1.50 } } }");

        Assert.Equal(Quoted("{'title':'Größe','properties':{'b':true,'a':{'minimum':1.50}}}"), schema.Text);
        Assert.Equal(Quoted("{'properties':{'a':{'minimum':1.50},'b':true},'title':'Größe'}"), schema.NormalizedText);
        Assert.Equal("Größe", schema.Name);
    }

    [Theory]
    [InlineData("{'type':'int'}", "At #/type, \"int\" must be null, boolean, integer")]
    [InlineData("{'properties':{'a':'string'}}", "At #/properties/a, \"string\" must be a schema")]
    [InlineData("{'properties':{'a':{'required':true}}}", "At #/properties/a/required, true must be an array")]
    [InlineData("{'$defs':{'a':{'minLength':-1}}}", "At #/$defs/a/minLength")]
    [InlineData("{'multipleOf':0}", "must be above 0")]
    [InlineData("{'oneOf':[]}", "at least one schema")]
    [InlineData("{'$ref':'#'}", "refers to itself")]
    [InlineData("{'pattern':'(a'}", "not a regular expression")]
    public void An_invalid_keyword_is_refused_only_in_a_new_schema(string text, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidSchemaException>(JsonOf(text).ValidateAsNew).Message);

    [Theory]
    [InlineData("'string'", "is an object, true or false")]
    [InlineData("{'$ref':'#/$defs/missing'}", "points to nothing")]
    [InlineData("{'items':{'$ref':'other.json'}}", "At #/items, the $ref 'other.json' is not among the schema's references")]
    public void Parse_an_invalid_schema_says_why(string text, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidSchemaException>(() => JsonOf(text)).Message);

    [Fact]
    public void Parse_reads_neither_a_file_nor_a_URL()
    {
        using TemporaryDirectory directory = new();
        string file = Path.Combine(directory.Path, "other.json");
        File.WriteAllText(file, "{}");
        using TcpListener server = new(IPAddress.Loopback, 0);
        server.Start();

        Assert.All(
            [new Uri(file).AbsoluteUri, $"http://{server.LocalEndpoint}/other.json"],
            address =>
                Assert.Contains("never read", Assert.Throws<InvalidSchemaException>(() => JsonOf($"{{'$schema':'{address}','$ref':'{address}'}}")).Message));
        Assert.False(server.Pending());
    }

    [Theory]
    [InlineData("{'$ref':'id.json#/$defs/id'}", "id.json")]
    [InlineData("{'$ref':'./id.json#id'}", "id.json")]
    [InlineData("{'$id':'https://shop.example/v1/order.json','$ref':'id.json#id'}", "id.json")]
    [InlineData("{'$id':'https://shop.example/v1/order.json','$ref':'../id.json#id'}", "https://shop.example/id.json")]
    [InlineData("{'$ref':'urn:shop:id#id'}", "id.json")]
    public void A_reference_is_found_by_its_name_or_its_id(string text, string name)
    {
        ParsedSchema schema = JsonOf(text, (name, "{'$id':'urn:shop:id','$defs':{'id':{'$anchor':'id','$ref':'#/$defs/a~1b'},'a/b':{'type':'integer'}}}"));

        Assert.Contains("is not of the type integer", Assert.Throws<InvalidPayloadException>(() => Encode(schema, "'a'")).Message);
    }

    [Theory]
    [InlineData("{'type':'integer'}", "1.0", "1.5", "At $, 1.5 is not of the type integer.")]
    [InlineData("{'enum':[{'a':1,'b':2}]}", "{'b':2.0,'a':1}", "{'a':1}", "is not one of")]
    [InlineData("{'maximum':9007199254740992}", "9007199254740992", "9007199254740993", "beyond the maximum")]
    [InlineData("{" + Draft4 + ",'minimum':0,'exclusiveMinimum':true}", "1e-400", "0", "beyond the exclusiveMinimum 0")]
    [InlineData("{'multipleOf':0.03}", "3e999999999", "1e999999999", "not a multiple of 0.03")]
    [InlineData("{'maxLength':1}", "'😀'", "'ab'", "has 2 characters, and may have at most 1")]
    [InlineData("{'pattern':'^(?!0)\\\\d+$','format':'email'}", "'12'", "'12\\n'", "does not match")]
    [InlineData("{'pattern':'^(?:[0-9a-f]{2}[:-]){2}([(][.]{1,3}[)])?$'}", "'0a:1b-(..)'", "'0a'", "does not match")]
    [InlineData("{'items':[{'type':'string'}],'additionalItems':false}", "['a']", "['a',1]", "At $[1], 1 is not allowed")]
    [InlineData("{'prefixItems':[true],'items':{'type':'null'}}", "[1,null]", "[1,1]", "At $[1]")]
    [InlineData("{'uniqueItems':true}", "[1,'1']", "[1,1.0]", "is repeated")]
    [InlineData("{'contains':{'const':1},'maxContains':1}", "[0,1]", "[1,1]", "at most 1")]
    [InlineData("{'properties':{'a':{'items':{'required':['b']}}}}", "{'a':[{'b':1}]}", "{'a':[{}]}", "At a[0], {} lacks the required property 'b'.")]
    [InlineData("{'patternProperties':{'^x':true},'additionalProperties':false}", "{'x1':1}", "{'y':1}", "has the property 'y'")]
    [InlineData("{'propertyNames':{'maxLength':1}}", "{'a':1}", "{'ab':1}", "At ab")]
    [InlineData("{'dependencies':{'a':['b'],'c':{'minProperties':2}}}", "{'a':1,'b':1}", "{'c':1}", "needs at least 2")]
    [InlineData("{'anyOf':[{'type':'null'},{'type':'object','required':['a']}]}", "null", "{}", "lacks the required property 'a'")]
    [InlineData("{'oneOf':[{'minimum':1},{'maximum':2}]}", "0", "1", "fits 2 alternatives")]
    [InlineData("{'oneOf':[{'format':'date'},{'format':'date-time'}]}", "'2026-01-31'", "1", "fits 2 alternatives")]
    [InlineData("{'if':{'minimum':0},'then':{'not':{'const':1}},'else':false}", "2", "1", "\"not\"")]
    [InlineData("{'anyOf':[{'properties':{'a':{'const':1}}},true],'unevaluatedProperties':false}", "{'a':1}", "{'a':2}", "has the property 'a'")]
    [InlineData("{'allOf':[{'prefixItems':[true]}],'unevaluatedItems':false}", "[1]", "[1,2]", "At $[1]")]
    [InlineData("{" + Draft7 + ",'$ref':'#/definitions/a','minimum':5,'definitions':{'a':{'minimum':1}}}", "1", "0", "minimum 1")]
    [InlineData("{" + Modern + ",'$ref':'#/$defs/a','minimum':5,'$defs':{'a':{'minimum':1}}}", "5", "1", "minimum 5")]
    [InlineData("{'type':'object','oneOf':[{'allOf':[{'$ref':'#'},{'required':['a']}]}]}", "{'a':1}", "{}", "required property 'a'")]
    [InlineData(
        "{" + Modern + ",'$dynamicAnchor':'n','$ref':'tree','maxItems':1,'$defs':{'t':{'$id':'tree','$dynamicAnchor':'n','items':{'$dynamicRef':'#n'}}}}",
        "[[1]]", "[[1,2]]", "At $[0]")]
    public void Encode_validates(string text, string valid, string invalid, string message)
    {
        ParsedSchema schema = JsonOf(text);
        schema.ValidateAsNew();

        Assert.Equal(Quoted(valid), Encoding.UTF8.GetString(Encode(schema, valid)));
        Assert.Contains(message, Assert.Throws<InvalidPayloadException>(() => Encode(schema, invalid)).Message);
        Assert.Empty(Verdict(schema, JsonOf(text)));
    }

    /// <summary>The expected texts are those of Python's json.dumps, without white space and with ensure_ascii=False.</summary>
    [Theory]
    [InlineData("{ 'a': [ 1, { }, [ ], null ], 'ü b': 'c ü' }", "{'a':[1,{},[],null],'ü b':'c ü'}")]
    [InlineData("{'a':1,'b':2,'a':3}", "{'a':3,'b':2}")]
    [InlineData(@"{'a':1,'\u0061':2,'\/':3}", "{'a':2,'/':3}")]
    [InlineData(@"['\u00fc\/\u000a\\']", @"['ü/\n\\']")]
    public void Encode_prints_each_member_once_with_few_escapes(string value, string expected) =>
        Assert.Equal(Quoted(expected), Encoding.UTF8.GetString(Encode(JsonOf("true"), value)));

    [Fact]
    public void Encode_finds_a_repeated_name_among_many()
    {
        string members = Join(100, static index => $"'m{index}':0");
        Assert.Equal(Quoted($"{{{members}}}"), Encoding.UTF8.GetString(Encode(JsonOf("true"), $"{{{members},'m99':0}}")));
    }

    [Fact]
    public void Decode_names_unreadable_strings_and_deep_values()
    {
        Assert.Contains("surrogate", ErrorOf([.. @"[""\ud800""]"u8]));
        Assert.Contains("not valid UTF-8", ErrorOf([(byte)'"', 0xff, (byte)'"']));
        Assert.Contains("nests deeper than 128", ErrorOf(Encoding.UTF8.GetBytes(Repeat("[", 129) + Repeat("]", 129))));
        Assert.Contains("is not JSON at line 1", ErrorOf([.. "[1] 2"u8]));

        static string ErrorOf(byte[] payload) => Assert.Throws<InvalidPayloadException>(() => Decode(JsonOf("true"), payload)).Message;
    }

    [Fact]
    public void Decode_shows_any_JSON_and_refuses_the_rest()
    {
        ParsedSchema schema = JsonOf("false");

        Assert.Equal("{'a':1.50}", Decode(schema, [.. "\uFEFF{ \"a\": 1.50 }\r\n"u8]));
        Assert.All<byte[]>(
            [[], [.. "{} x"u8], [.. "\"\\ud800\""u8], [0x22, 0xFF, 0x22], Encoding.UTF8.GetBytes(Repeat("[", 200) + Repeat("]", 200))],
            payload => Assert.Throws<InvalidPayloadException>(() => Decode(schema, payload)));
    }

    [Theory]
    [InlineData("^(a+)+$", "takes too long")]
    [InlineData("\\\\p{Alpha}", "cannot be checked")]
    [InlineData("(((a?){1000}){1000}){1000}b", "cannot be checked")]
    [InlineData("(?x)(((a?) {1000}) {1000}) {1000}b", "cannot be checked")]
    [InlineData("(((a?[])]?){1000}[])]?){1000}[])]?){1000}b", "cannot be checked")]
    [InlineData("(a?)\\\\1{1000000000}", "cannot be checked")]
    public void Encode_with_a_pattern_that_cannot_be_run_says_so(string pattern, string message)
    {
        ParsedSchema schema = JsonOf($"{{'pattern':'{pattern}'}}");
        schema.ValidateAsNew();

        Assert.Contains(message, Assert.Throws<InvalidPayloadException>(() => Encode(schema, $"'{new string('a', 60)}!'")).Message);
    }

    [Fact]
    public void Deeply_nested_patterns_do_not_overflow_the_stack()
    {
        Assert.NotEmpty(Encode(JsonOf($"{{'pattern':'{Repeat("(", 4000)}a{Repeat(")", 4000)}'}}"), "'a'"));
        Assert.Throws<InvalidPayloadException>(() => Encode(JsonOf($"{{'pattern':'[{Repeat("a-[", 2000)}a{Repeat("]", 2001)}'}}"), "'a'"));
    }

    [Fact]
    public void References_that_double_at_each_level_end_validation_but_can_be_compared()
    {
        string text =
            $"{{'$ref':'#/$defs/0','$defs':{{{Join(60, static n => $"'{n}':{{'allOf':[{Join(2, _ => $"{{'$ref':'#/$defs/{n + 1}'}}")}]}}")},'60':true}}}}";

        Assert.Contains("too many steps", Assert.Throws<InvalidPayloadException>(() => Encode(JsonOf(text), "1")).Message);
        Assert.Empty(Verdict(JsonOf(text), JsonOf(text)));
    }

    [Fact]
    public void A_long_chain_of_references_does_not_overflow_a_small_stack()
    {
        ParsedSchema chain = JsonOf($"{{'$ref':'#/$defs/0','$defs':{{{Join(5000, static n => $"'{n}':{{'$ref':'#/$defs/{n + 1}'}}")},'5000':false}}}}");
        Exception?[] faults = [];
        Thread thread = new(
            () => faults = [Record.Exception(() => Encode(chain, "1")), Record.Exception(() => chain.CheckReading(JsonOf("true")))], 512 * 1024);
        thread.Start();
        thread.Join();

        Assert.Contains("nest too deeply", Assert.IsType<InvalidPayloadException>(faults[0]).Message);
        Assert.Contains("nest too deeply", Assert.IsType<InvalidSchemaException>(faults[1]).Message);
    }

    [Theory]
    [InlineData(@"^\\s[\\s]$", @"\u00a0\ufeff", @" \u0085")]
    [InlineData(@"^\\S[a\\S]$", "😀é", @"a\u00a0")]
    [InlineData("^.$", "😀", @"\r")]
    [InlineData("^..$", "😀a", "😀")]
    [InlineData("^[^a]😀*$", "😀", "😀a")]
    [InlineData("^[^]$", @"\n", "")]
    [InlineData(@"^\\cA[\\cb]$", @"\u0001\u0002", "cA")]
    [InlineData(@"^[\\w-.]+$", "a-_.", "é")]
    [InlineData(@"^(a$|\\$[$.])", "$.", @"a\n")]
    [InlineData(@"^\\p{Letter}+$", "é", "1")]
    public void A_pattern_means_what_it_does_in_JavaScript(string pattern, string valid, string invalid)
    {
        ParsedSchema schema = JsonOf($"{{'pattern':'{pattern}'}}");
        schema.ValidateAsNew();

        Assert.NotEmpty(Encode(schema, $"'{valid}'"));
        Assert.Contains("does not match", Assert.Throws<InvalidPayloadException>(() => Encode(schema, $"'{invalid}'")).Message);
    }

    [Fact]
    public void A_long_string_is_checked_against_the_pattern_of_base64()
    {
        ParsedSchema schema = JsonOf("{'pattern':'^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$'}");
        string text = new('A', 400_000);

        Assert.NotEmpty(Encode(schema, $"'{text}AA=='"));
        Assert.Contains("does not match", Assert.Throws<InvalidPayloadException>(() => Encode(schema, $"'{text}A'")).Message);
    }
}
