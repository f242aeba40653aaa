using Barnabas.Schemas.Languages;
using static Barnabas.Schemas.Tests.Languages.SchemaSamples;

namespace Barnabas.Schemas.Tests.Languages.Json;

public sealed class JsonCompatibilityTests
{
    private const string Closed = "'additionalProperties':false";
    private const string A = "'properties':{'a':{'type':'string'}}";
    private const string AB = "'properties':{'a':{'type':'string'},'b':{'type':'string'}}";

    /// <summary>The wider schema reads the narrower one's data. The reverse is refused with the given reason.</summary>
    [Theory]
    [InlineData("", "'not':{}", "NOT_TYPE_EXTENDED $")]
    [InlineData("'type':'number'", "'type':'integer'", "TYPE_NARROWED $")]
    [InlineData("'type':['null','string']", "'type':'string'", "TYPE_NARROWED $")]
    [InlineData("'enum':[1,2]", "'const':1.0", "ENUM_ARRAY_NARROWED $")]
    [InlineData("'type':'string'", "'enum':['a']", "ENUM_ARRAY_NARROWED $")]
    [InlineData("", "'maximum':1", "MAXIMUM_ADDED $")]
    [InlineData("'minimum':0", "'minimum':0.5", "MINIMUM_INCREASED $")]
    [InlineData("'maximum':1", "'exclusiveMaximum':1", "EXCLUSIVE_MAXIMUM_DECREASED $")]
    [InlineData("'multipleOf':0.1", "'multipleOf':0.3", "MULTIPLE_OF_CHANGED $")]
    [InlineData("'maxLength':9", "'maxLength':8", "MAX_LENGTH_DECREASED $")]
    [InlineData("", "'pattern':'^a'", "PATTERN_ADDED $")]
    [InlineData("", "'minItems':1", "MIN_ITEMS_ADDED $")]
    [InlineData("", "'uniqueItems':true", "UNIQUE_ITEMS_ADDED $")]
    [InlineData("'contains':{'type':'number'}", "'contains':{'type':'integer'}", "CONTAINS_NARROWED $")]
    [InlineData("'items':{'type':'number'}", "'items':{'type':'integer'}", "TYPE_NARROWED $[]")]
    [InlineData("'items':[true]", "'prefixItems':[true,{'type':'null'}]", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL $[1]")]
    [InlineData("'items':[true,true],'additionalItems':false", "'prefixItems':[true],'items':false", "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL $[1]")]
    [InlineData("'items':[true]", "'items':[true],'unevaluatedItems':false", "ADDITIONAL_ITEMS_REMOVED $[]")]
    [InlineData("", "'properties':{'a':{'oneOf':[{},{'type':'null'}]}}", "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL a")]
    [InlineData(A, AB, "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL b")]
    [InlineData(AB + "," + Closed, A + "," + Closed, "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL b")]
    [InlineData(A, A + "," + Closed, "ADDITIONAL_PROPERTIES_REMOVED $")]
    [InlineData("'additionalProperties':{'type':'number'}", "'additionalProperties':{'type':'integer'}", "TYPE_NARROWED *")]
    [InlineData("'additionalProperties':{'type':'string'}", A + "," + Closed, "ADDITIONAL_PROPERTIES_REMOVED $")]
    [InlineData("'patternProperties':{'^a':{'type':'string'}}," + Closed, A + "," + Closed, "ADDITIONAL_PROPERTIES_REMOVED $")]
    [InlineData(
        "'patternProperties':{'^a':true,'^b':{'type':'null'}}," + Closed, "'patternProperties':{'^a':true}," + Closed, "ADDITIONAL_PROPERTIES_REMOVED $")]
    [InlineData("'patternProperties':{'^a':{'type':'number'}}", "'patternProperties':{'^a':{'type':'integer'}}", "TYPE_NARROWED /^a/")]
    [InlineData(
        "'allOf':[{" + AB + "}],'unevaluatedProperties':false",
        "'allOf':[{" + A + "}],'unevaluatedProperties':false",
        "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL b")]
    [InlineData(A, A + ",'required':['a']", "REQUIRED_ATTRIBUTE_ADDED a")]
    [InlineData("'maxProperties':2", "'maxProperties':1", "MAX_PROPERTIES_DECREASED $")]
    [InlineData("'propertyNames':{'maxLength':2}", "'propertyNames':{'maxLength':1}", "PROPERTY_NAMES_NARROWED $")]
    [InlineData("'dependencies':{'a':['b']}", "'dependentRequired':{'a':['b','c']}", "DEPENDENCY_ARRAY_EXTENDED a")]
    [InlineData("'dependencies':{'a':{}}", "'dependentSchemas':{'a':{'required':['b']}}", "REQUIRED_ATTRIBUTE_ADDED b")]
    [InlineData("'allOf':[{'minimum':0}]", "'allOf':[{'maximum':9},{'minimum':0}]", "MAXIMUM_ADDED $")]
    [InlineData("'oneOf':[{'type':'null'},{'type':'string'}]", "'type':'string'", "TYPE_CHANGED $")]
    [InlineData(
        "'oneOf':[{'type':'null'},{'type':'array'},{'type':'string'}]", "'oneOf':[{'type':'string'},{'type':'null'}]", "COMBINED_TYPE_SUBSCHEMAS_CHANGED $")]
    [InlineData(
        "'anyOf':[{'type':'null'},{'type':'object'," + A + "}]",
        "'anyOf':[{'type':'null'},{'type':'object'," + AB + "}]",
        "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL b")]
    [InlineData("'anyOf':[{'minimum':1},{'maximum':2}]", "'oneOf':[{'minimum':1},{'maximum':2}]", "COMBINED_TYPE_CHANGED $")]
    [InlineData("'not':{'type':'integer'}", "'not':{'type':'number'}", "NOT_TYPE_EXTENDED $")]
    [InlineData("", "'if':{'required':['a']},'then':{'required':['b']}", "CONDITION_CHANGED $; REQUIRED_ATTRIBUTE_ADDED b")]
    [InlineData("'if':{'minimum':0},'else':{'minimum':-9}", "'if':{'minimum':0},'else':{'minimum':-5}", "MINIMUM_INCREASED $")]
    [InlineData(
        "'properties':{'next':{'$ref':'#'},'n':{'type':'number'}}",
        "'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}",
        "TYPE_NARROWED next.n; TYPE_NARROWED n")]
    public void CheckReading_allows_widening_and_refuses_narrowing(string wider, string narrower, string expected)
    {
        Assert.Empty(Verdict(JsonOf($"{{{wider}}}"), JsonOf($"{{{narrower}}}")));
        Assert.Equal(expected, Verdict(JsonOf($"{{{narrower}}}"), JsonOf($"{{{wider}}}")));
    }

    [Theory]
    [InlineData("true", "{'title':'a','format':'email'}")]
    [InlineData("false", "{'allOf':[{'type':'null'},{'type':'string'}]}")]
    [InlineData("{'type':['null','string']}", "{'oneOf':[{'type':'string'},{'type':'null'}]}")]
    [InlineData("{'type':'boolean'}", "{'enum':[true,false]}")]
    [InlineData("{'type':'string','minimum':5}", "{'type':'string'}")]
    [InlineData("{'properties':{'a':{}}}", "{}")]
    [InlineData("{'properties':{'a':{'default':1}},'required':['a']}", "{'properties':{'a':{}}}")]
    [InlineData("{'properties':{'a':{'$ref':'#/$defs/s'}},'$defs':{'s':{'type':'string'}}}", "{" + A + "}")]
    [InlineData("{'allOf':[{" + A + "},{'required':['a']}]}", "{" + A + ",'required':['a']}")]
    public void CheckReading_two_spellings_read_each_other(string first, string second)
    {
        Assert.Empty(Verdict(JsonOf(first), JsonOf(second)));
        Assert.Empty(Verdict(JsonOf(second), JsonOf(first)));
    }

    [Fact]
    public void CheckReading_looks_through_references_and_explains_an_open_object()
    {
        static ParsedSchema Order(string line) => JsonOf("{'properties':{'lines':{'items':{'$ref':'line.json'}}}}", ("line.json", $"{{{line}}}"));

        Incompatibility reason = Assert.Single(Order(AB).CheckReading(Order(A)));

        Assert.Equal("lines[].b", reason.Path);
        Assert.Contains("may hold anything under that name", reason.Description);
        Assert.Contains("\"additionalProperties\": false", reason.Description);
    }

    /// <summary>
    /// Under x, the pair of b's is accepted on the assumption that the pair of a's is compatible. That is wrong, and only an alternative saves x.
    /// </summary>
    [Fact]
    public void CheckReading_forgets_a_verdict_that_rested_on_a_wrong_assumption()
    {
        static ParsedSchema Schema(string x, string type) => JsonOf(
            "{'properties':{'x':" + x + ",'y':{'$ref':'#/$defs/b'}},'$defs':{'b':{'properties':{'a':{'$ref':'#/$defs/a'}}},"
            + "'a':{'properties':{'b':{'$ref':'#/$defs/b'},'n':{'type':'" + type + "'}}}}}");

        Assert.Equal("TYPE_NARROWED y.a.n", Verdict(Schema("{'anyOf':[{'$ref':'#/$defs/a'},true]}", "integer"), Schema("{'$ref':'#/$defs/a'}", "number")));
    }

    [Fact]
    public void CheckReading_handles_hundreds_of_alternatives()
    {
        static ParsedSchema Events(int count) =>
            JsonOf($"{{'oneOf':[{Join(count, static n => $"{{'properties':{{'kind':{{'const':{n}}}}},'required':['kind']}}")}]}}");

        Assert.Empty(Verdict(Events(301), Events(300)));
        Assert.StartsWith("COMBINED_TYPE_SUBSCHEMAS_CHANGED $", Verdict(Events(299), Events(300)));
    }

    [Fact]
    public void CheckReading_gives_up_on_exponentially_many_cases()
    {
        ParsedSchema writer = JsonOf($"{{'allOf':[{Join(40, static n => $"{{'anyOf':[{{'minimum':{n}}},{{'minimum':{n}}}]}}")}]}}");

        Assert.Contains("too complex", Assert.Throws<InvalidSchemaException>(() => JsonOf("{'minimum':39}").CheckReading(writer)).Message);
    }

    [Theory]
    [InlineData(30, "{'oneOf':[{'required':['a#']},{'required':['b#']}]}")]
    [InlineData(30, "{'anyOf':[{'required':['a#']},{'properties':{'b#':{'$ref':'limit'}}}]}")]
    [InlineData(400, "{'if':{'properties':{'type':{'const':#}}},'then':{'required':['f#']}}")]
    [InlineData(400, "{'if':{'properties':{'type':{'const':#}}},'then':{'properties':{'f#':{'$ref':'limit'}}}}")]
    public void CheckReading_handles_many_independent_rules(int count, string rule)
    {
        string rules = Join(count, n => rule.Replace("#", $"{n}"));
        ParsedSchema Schema(int limit) => JsonOf($"{{'type':'object','maxProperties':{limit},'allOf':[{rules}]}}", ("limit", $"{{'maximum':{limit}}}"));

        Assert.Empty(Verdict(Schema(2), Schema(1)));
    }

    [Theory]
    [InlineData("{'required':['a']},{'required':['b']}", "{},{'required':['b']}", false)]
    [InlineData("{'required':['a','c']},{'required':['b']}", "{'required':['c']},{'required':['b']},{'required':['d']}", false)]
    [InlineData("{'maximum':1},{'minimum':3}", "{'maximum':3},{'minimum':3}", false)]
    [InlineData("{'maximum':1},{'minimum':3}", "{'maximum':2},{'minimum':3}", true)]
    [InlineData("{'required':['a']},{'required':['b']}", "{'required':['c']},{'required':['b']},{'required':['a']}", true)]
    [InlineData("{" + A + "," + Closed + "},{'required':['c']}", "{" + AB + "," + Closed + "},{'required':['c']}", true)]
    [InlineData(
        "{" + A + "," + Closed + "},{'properties':{'c':true}," + Closed + "}", "{" + AB + "," + Closed + "},{'properties':{'c':true}," + Closed + "}", true)]
    public void CheckReading_lets_an_alternative_of_oneOf_widen_only_if_it_stays_apart(string old, string next, bool isCompatible) =>
        Assert.Equal(isCompatible ? "" : "ONE_OF_ALTERNATIVES_OVERLAP $", Verdict(JsonOf($"{{'oneOf':[{next}]}}"), JsonOf($"{{'oneOf':[{old}]}}")));

    [Fact]
    public void CheckReading_lets_hundreds_of_tagged_alternatives_change_together()
    {
        static ParsedSchema Events(string required) =>
            JsonOf($"{{'oneOf':[{Join(300, n => $"{{'properties':{{'kind':{{'const':{n}}}}},'required':[{required}]}}")}]}}");

        Assert.Empty(Verdict(Events("'id','kind'"), Events("'id','time','kind'")));
    }
}
