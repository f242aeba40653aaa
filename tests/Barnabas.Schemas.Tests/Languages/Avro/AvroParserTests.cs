using Barnabas.Schemas.Languages;
using static Barnabas.Schemas.Tests.Languages.SchemaSamples;

namespace Barnabas.Schemas.Tests.Languages.Avro;

public sealed class AvroParserTests
{
    private const string Money = "{'type':'record','name':'shop.Money','fields':[{'name':'cents','type':'long'}]}";

    /// <summary>The expected texts are those of Java's Avro 1.12.1.</summary>
    [Theory]
    [InlineData("/* a */ { 'type': 'string' }", "'string'")]
    [InlineData("{'doc':'x','default':[],'items':'int','type':'array'}", "{'type':'array','items':'int','default':[]}")]
    [InlineData(
        "{'x':1,'aliases':['a.Q','b.Z'],'doc':'é\\u0001<😀','fields':[],'name':'a.R','type':'record'}",
        "{'type':'record','name':'R','namespace':'a','doc':'é\\u0001<😀','fields':[],'x':1,'aliases':['Q','b.Z']}")]
    [InlineData(
        "{'type':'record','name':'R','fields':[{'z':[1.50,1e3,0.00001,-0.00,12345678.0,7],"
        + "'aliases':['g'],'order':'DESCENDING','default':1,'type':'int','name':'f'}]}",
        "{'type':'record','name':'R','fields':[{'name':'f','type':'int','default':1,'order':'descending','aliases':['g'],"
        + "'z':[1.5,1000.0,1.0E-5,-0.0,1.2345678E7,7]}]}")]
    [InlineData(
        "{'type':'record','name':'R','fields':[{'name':'a','type':'E'},{'name':'b','type':{'type':'enum','name':'E','symbols':['A']}}]}",
        "{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'enum','name':'E','symbols':['A']}},{'name':'b','type':'E'}]}")]
    public void Text_is_what_Java_prints(string text, string expected)
    {
        Assert.Equal(Quoted(expected), AvroOf(text).Text);
        Assert.Equal(Quoted(expected), AvroOf(expected).Text);
    }

    [Theory]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'F','namespace':'','size':0}},{'name':'b','type':['null','F']}")]
    [InlineData("{'name':'a','type':'int'},{'name':'b','type':'int','aliases':['a']}")]
    [InlineData("{'name':'a','type':{'type':'string','logicalType':'date'}},{'name':'b','type':{'type':'long','logicalType':'unknown'}}")]
    [InlineData("{'name':'a','type':{'type':'bytes','logicalType':'decimal','precision':2,'scale':5}}")]
    [InlineData("{'name':'a','type':['null','string'],'default':'2020-01-01T00:00:00Z'}")]
    [InlineData("{'name':'a','type':'float','default':'NaN'},{'name':'ä','type':[]}")]
    [InlineData("{'name':'a','type':{'type':'R'}}")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'F','size':1}},{'name':'b','type':{'type':'fixed','name':'F','size':1}}")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'string','size':1}},{'name':'b','type':['string','shop.string']}")]
    public void Parse_accepts_what_Java_accepts(string fields)
    {
        ParsedSchema schema = AvroOf($"{{'type':'record','name':'shop.R','fields':[{fields}]}}");
        schema.ValidateAsNew();

        Assert.Equal("shop.R", schema.Name);
        Assert.Equal(schema.NormalizedText, AvroOf(schema.Text).NormalizedText);
        Assert.Equal(schema.NormalizedText, AvroOf(schema.NormalizedText).NormalizedText);
    }

    [Theory]
    [InlineData("{'name':'a','type':'Money'}", "In the field R.a, the type 'Money' is unknown")]
    [InlineData("{'name':'a','type':'array','items':'int'}", "'array' is not a type by itself")]
    [InlineData("{'name':'a','type':[null,'int']}", "Write \"null\", with quotes")]
    [InlineData("{'name':'a'}", "In the field R.a, \"type\" is missing")]
    [InlineData("{'type':'int'}", "a field needs a \"name\"")]
    [InlineData("{'name':'a','type':'int'},{'name':'a','type':'int'}", "duplicate")]
    [InlineData("{'name':'a','type':['int',{'type':'int','logicalType':'date'}]}", "In the field R.a: Duplicate type in union: int")]
    [InlineData("{'name':'a','type':['null',['int']]}", "a union holds another union")]
    [InlineData("{'name':'a','type':'int','order':'up'}", "\"order\" must be")]
    [InlineData("{'name':'a','type':{'type':'enum','name':'E','symbols':['A','A']}}", "Duplicate symbol: A")]
    [InlineData("{'name':'a','type':{'type':'enum','name':'E','symbols':['A'],'default':'B'}}", "Default symbol: B")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'F','size':-1}}", "\"size\" must be")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'int','size':1}}", "a primitive type")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'R','size':1}}", "R is defined twice")]
    public void Parse_an_invalid_schema_says_where_and_why(string fields, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidSchemaException>(() => AvroOf(RecordOf(fields))).Message);

    [Theory]
    [InlineData("{'name':'a-b','type':'int'}", "'a-b' is not a valid name")]
    [InlineData("{'name':'a','type':{'type':'enum','name':'E','symbols':['1st'],'default':'1st'}}", "'1st' is not a valid name")]
    [InlineData("{'name':'a','type':['null',{'type':'fixed','name':'F-1','size':1}]}", "Invalid schema name")]
    public void An_invalid_name_is_refused_only_in_a_new_schema(string fields, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidSchemaException>(AvroOf(RecordOf(fields)).ValidateLeniently).Message);

    [Theory]
    [InlineData("'string'", "null")]
    [InlineData("'int'", "1.0")]
    [InlineData("'int'", "3000000000")]
    [InlineData("'boolean'", "'true'")]
    [InlineData("['null','int']", "'null'")]
    [InlineData("{'type':'array','items':'int'}", "['1']")]
    [InlineData(Money, "{}")]
    public void A_default_that_does_not_fit_is_refused_only_in_a_new_schema(string type, string value)
    {
        ParsedSchema stored = AvroOf(RecordOf($"{{'name':'a','type':{type},'default':{value}}}"));

        Assert.Contains($"In the field R.a, the default {Quoted(value)} does not fit", Assert.Throws<InvalidSchemaException>(stored.ValidateAsNew).Message);
    }

    [Fact]
    public void NormalizedText_ignores_the_order_of_properties_and_aliases_but_not_defaults()
    {
        static string Normalized(string attributes) => AvroOf(RecordOf($"{{'name':'a','type':'int',{attributes}}}")).NormalizedText;

        Assert.Equal(Normalized("'x':{'a':1,'b':2},'y':2,'aliases':['p','q']"), Normalized("'aliases':['q','p'],'y':2,'x':{'b':2,'a':1}"));
        Assert.NotEqual(Normalized("'default':1"), Normalized("'default':2"));
    }

    [Fact]
    public void A_referenced_type_is_printed_by_name_unless_resolved()
    {
        ParsedSchema schema = AvroOf("{'type':'record','name':'shop.Order','fields':[{'name':'total','type':'shop.Money'}]}", ("shop.Money", Money));

        Assert.Contains(Quoted("'type':'Money'"), schema.Text);
        Assert.Contains(Quoted("'type':'shop.Money'"), schema.NormalizedText);
        Assert.Equal("{'total':{'cents':1}}", Decode(AvroOf(schema.Format("resolved")!), [2]));
        Assert.Null(schema.Format("serialized"));
    }

    [Fact]
    public void Two_references_may_define_the_same_type_in_the_same_way()
    {
        static (string, string) Event(string name, string money) => (name, $"{{'type':'record','name':'{name}','fields':[{{'name':'m','type':{money}}}]}}");

        Assert.Equal(Quoted("['A','B']"), AvroOf("['A','B']", Event("A", Money), Event("B", Money)).Text);
        Assert.StartsWith(
            "The reference 'B' is invalid. The type shop.Money is defined twice",
            Assert.Throws<InvalidSchemaException>(() => AvroOf("['A','B']", Event("A", Money), Event("B", Money.Replace("long", "int")))).Message);
    }

    [Fact]
    public void Parse_a_long_chain_of_names_used_before_their_definition_is_refused()
    {
        string chain = $"[{Join(2000, static n => $"{{'type':'record','name':'R{n}','fields':[{{'name':'next','type':'R{(n + 1) % 2000}'}}]}}")}]";

        Assert.Contains("deeper than", Assert.Throws<InvalidSchemaException>(() => AvroOf(chain)).Message);
    }

    [Fact]
    public void Parse_a_namespace_that_multiplies_the_size_is_refused()
    {
        string text = $"{{'type':'fixed','name':'F','namespace':'{new string('n', 900)}','size':1,'aliases':[{Join(20_000, static n => $"'a{n}'")}]}}";

        Assert.Contains("full names", Assert.Throws<InvalidSchemaException>(() => AvroOf(text)).Message);
    }
}
