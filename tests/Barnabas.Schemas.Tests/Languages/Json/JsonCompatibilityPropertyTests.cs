using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Schemas.Languages;
using static Barnabas.Schemas.Tests.Languages.SchemaSamples;
using Judge = global::Json.Schema;

namespace Barnabas.Schemas.Tests.Languages.Json;

/// <summary>
/// Generated schemas, judged by JsonSchema.Net. They leave out what the check deliberately allows: a new alternative of
/// oneOf, default and unevaluated….
/// </summary>
public sealed class JsonCompatibilityPropertyTests
{
    private static readonly string[] Scalars = ["null", "true", "0", "1", "2", "1.5", "''", "'a'", "'bc'"];
    private static readonly string[] Types = ["'null'", "'integer'", "'number'", "'string'", "'array'", "'object'", "['string','object']"];
    private static readonly string[] Names = ["'a'", "'b'", "'ab'"];

    private readonly Random _random = new(1);

    [Fact]
    public void A_compatible_reader_accepts_every_value_of_the_writer()
    {
        string[] values = [.. Enumerable.Range(0, Tier.Choose(100, 100, 600)).Select(_ => Value(depth: 2)).Distinct()];
        (string Text, ParsedSchema Schema, HashSet<string> Values)[] schemas =
        [
            .. from text in Enumerable.Range(0, Tier.Choose(100, 100, 1000)).Select(_ => Schema(depth: 3, isNested: false)).Distinct()
               let schema = JsonOf(text)
               select (text, schema, Accepted(text, values)),
        ];

        Assert.Empty(from one in schemas from value in values where Fits(one.Schema, value) != one.Values.Contains(value) select (one.Text, value));
        Assert.All(schemas, schema => Assert.True(JsonOf(schema.Text).CheckReading(schema.Schema) is [], $"{schema.Text} cannot read itself."));
        var pairs = (from reader in schemas from writer in schemas where reader.Schema.CheckReading(writer.Schema) is [] select (reader, writer)).ToList();
        Assert.InRange(pairs.Count, 3 * schemas.Length, schemas.Length * schemas.Length / 2);
        Assert.Empty(from pair in pairs
                     from value in pair.writer.Values.Except(pair.reader.Values).Take(1)
                     select $"{pair.reader.Text} refuses {value} from {pair.writer.Text}");
    }

    /// <summary>Versions differ in one place, which exercises the shortcuts for equal subschemas.</summary>
    [Fact]
    public void A_compatible_edit_keeps_every_value()
    {
        string[] values = [.. Enumerable.Range(0, Tier.Choose(60, 100, 200)).Select(_ => Value(depth: 2)).Distinct()];
        int rounds = Tier.Choose(100, 500, 5000);
        int compatible = 0;
        for (int round = 0; round < rounds; round++)
        {
            string choice = Pick("oneOf", "oneOf", "anyOf", "allOf");
            string before = JsonOf($"{{'{choice}':[{Join(_random.Next(2, 4), _ => Schema(depth: 2, isNested: false))}]}}").Text;

            // A reference to the root would be a oneOf in a place that had none, and so has new alternatives.
            before = choice == "oneOf" ? before.Replace("$ref", "$comment") : before;
            string after = WithoutOneMember(before);
            foreach (var (reader, writer) in new[] { (after, before), (before, after) })
            {
                if (JsonOf(reader).CheckReading(JsonOf(writer)) is [])
                {
                    compatible++;
                    HashSet<string> written = Accepted(writer, values);
                    string? lost = written.Except(Accepted(reader, written)).FirstOrDefault();
                    Assert.True(lost is null, $"{reader} refuses {lost} from {writer}");
                }
            }
        }

        Assert.InRange(compatible, rounds, 2 * rounds * 9 / 10);
    }

    private static HashSet<string> Accepted(string schema, IEnumerable<string> values)
    {
        // Our print drops repeated keywords, whose meaning JSON leaves open.
        Judge.BuildOptions options = new() { Dialect = Judge.Dialect.Draft202012, SchemaRegistry = new Judge.SchemaRegistry() };
        var judge = Judge.JsonSchema.Build(JsonElement.Parse(JsonOf(schema).Text), options);
        return [.. values.Where(value => judge.Evaluate(JsonElement.Parse(Quoted(value))).IsValid)];
    }

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? node) => node switch
    {
        JsonObject { Count: > 0 } members => members.SelectMany(member => ObjectsIn(member.Value)).Prepend(members),
        JsonArray items => items.SelectMany(ObjectsIn),
        _ => [],
    };

    private string WithoutOneMember(string schema)
    {
        JsonNode root = JsonNode.Parse(schema)!;
        if (ObjectsIn(root).Skip(1).ToArray() is [_, ..] objects)
        {
            JsonObject chosen = objects[_random.Next(objects.Length)];
            chosen.RemoveAt(_random.Next(chosen.Count));
        }

        return root.ToJsonString();
    }

    private static bool Fits(ParsedSchema schema, string value) => Record.Exception(() => Encode(schema, value)) switch
    {
        null => true,
        InvalidPayloadException => false,
        var fault => throw fault,
    };

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

    private string Value(int depth) => _random.Next(depth > 0 ? 4 : 1) switch
    {
        0 => Pick(Scalars),
        1 => $"[{Join(_random.Next(4), _ => Value(depth - 1))}]",
        _ => $"{{{string.Join(',', Names.Where(_ => _random.Next(2) == 0).Select(name => $"{name}:{Value(_random.Next(depth))}"))}}}",
    };

    /// <summary>Only the schema of a nested value may refer to the root, because the meaning of any other cycle is undefined.</summary>
    private string Schema(int depth, bool isNested) => _random.Next(12) switch
    {
        0 or 1 when depth < 3 => Pick("true", "false"),
        2 when isNested => "{'$ref':'#'}",
        _ => $"{{{Join(_random.Next(1, 4), _ => Keyword(depth, isNested))}}}",
    };

    private string Keyword(int depth, bool isNested)
    {
        return _random.Next(depth > 0 ? 20 : 7) switch
        {
            < 3 => $"'type':{Pick(Types)}",
            3 => $"'{Pick("minimum", "exclusiveMaximum", "minLength", "maxItems", "minItems", "maxProperties", "multipleOf")}':{_random.Next(1, 3)}",
            4 => $"'enum':[{Value(1)},{Value(0)}]",
            5 => $"'required':[{Pick(Names)}]",
            6 => Pick("'uniqueItems':true", "'pattern':'^a'", "'dependentRequired':{'a':['b']}", "'additionalProperties':false"),
            < 10 => $"'properties':{{{Pick(Names)}:{Nested()}}}",
            10 => $"'patternProperties':{{'{Pick("^a", "^b", "b")}':{Nested()}}}",
            < 14 => $"'{Pick("additionalProperties", "additionalProperties", "items", "contains", "propertyNames")}':{Nested()}",
            14 => $"'prefixItems':[{Nested()}]",
            < 17 => $"'{Pick("allOf", "anyOf")}':[{Same()},{Same()}]",
            17 => $"'not':{Same()}",
            18 => $"'if':{Same()},'{Pick("then", "else")}':{Same()}",
            _ => $"'dependentSchemas':{{'a':{Same()}}}",
        };

        string Nested() => Schema(depth - 1, isNested: true);

        string Same() => Schema(depth - 1, isNested);
    }
}
