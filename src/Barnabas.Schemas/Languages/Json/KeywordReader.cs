using System.Text.Json;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>Reads the keywords of one schema object into its node, and complains about those with invalid values.</summary>
internal sealed class KeywordReader(JsonSchemaParser parser, SchemaLocation schema)
{
    /// <summary>Bounds the cost of a division.</summary>
    private const int MaxDivisorDigits = 100;

    private static readonly string[] ModernKeywords =
        ["prefixItems", "unevaluatedItems", "unevaluatedProperties", "minContains", "maxContains", "dependentRequired", "dependentSchemas"];

    /// <summary>Reads what counts even beside a <c>$ref</c>.</summary>
    public void ReadAnnotations(SchemaNode node)
    {
        node.HasDefault = Get("default") is not null;
        node.Format = Get("format")?.Value is { ValueKind: JsonValueKind.String } format ? format.GetString() : null;
        _ = Text("title");
        _ = Text("description");
        foreach (SchemaLocation definition in Members("definitions").Concat(Members("$defs")).Select(static member => member.Value))
        {
            parser.Read(definition);
        }
    }

    public void ReadAssertions(SchemaNode node)
    {
        ReadTypeAndValues(node);
        ReadNumbers(node);
        node.Length = Range("minLength", "maxLength", 0);
        node.Pattern = Text("pattern") is { } pattern ? PatternOf(pattern) : null;
        ReadArrays(node);
        ReadObjects(node);
        (node.AllOf, node.AnyOf, node.OneOf) = (Schemas("allOf"), Schemas("anyOf"), Schemas("oneOf"));
        (node.Not, node.If, node.Then, node.Else) = (Schema("not"), Schema("if"), Schema("then"), Schema("else"));
    }

    private void ReadTypeAndValues(SchemaNode node)
    {
        if (Get("type") is { } type)
        {
            JsonTypes[] types =
            [
                .. (type.Value.ValueKind == JsonValueKind.Array ? type.Value.EnumerateArray() : (IEnumerable<JsonElement>)[type.Value])
                    .Select(static name => name.ValueKind == JsonValueKind.String ? JsonValues.TypeNamed(name.GetString()!) : JsonTypes.None),
            ];
            if (types.Length == 0 || types.Contains(JsonTypes.None))
            {
                parser.Complain(type, "must be null, boolean, integer, number, string, array or object in quotes, or an array of these");
            }
            else
            {
                node.Types = types.Aggregate(static (all, next) => all | next);
            }
        }

        if (Get("enum", JsonValueKind.Array, "an array") is { } values)
        {
            parser.Budget.Spend(values.Value.GetArrayLength() + (JsonText.SizeOf(values.Value) / 32));
            node.Values = values.Value.EnumerateArray().Select(static value => KeyValuePair.Create(JsonValues.KeyOf(value), value))
                .DistinctBy(static value => value.Key).ToDictionary();
        }

        if (Get("const") is { Value: JsonElement constant })
        {
            parser.Budget.Spend(JsonText.SizeOf(constant) / 32);
            string key = JsonValues.KeyOf(constant);
            node.Values = node.Values?.ContainsKey(key) == false ? [] : new Dictionary<string, JsonElement> { [key] = constant };
        }
    }

    private void ReadNumbers(SchemaNode node)
    {
        node.Bounds = [.. Bounds("minimum", "exclusiveMinimum", isUpper: false), .. Bounds("maximum", "exclusiveMaximum", isUpper: true)];
        node.Members = EnumMembers.Parse(Get(EnumMembers.Keyword)?.Value is { ValueKind: JsonValueKind.String } text ? text.GetString() : null);
        node.MultipleOf = Number("multipleOf");
        if (node.MultipleOf is { Sign: <= 0 } or { Digits.Length: > MaxDivisorDigits })
        {
            parser.Complain(Get("multipleOf")!, $"must be above 0, with at most {MaxDivisorDigits} digits");
            node.MultipleOf = null;
        }
    }

    /// <summary>Draft 4 has a flag where later drafts have a number. Generators mix them up, so both count in every draft.</summary>
    private IEnumerable<NumberBound> Bounds(string inclusive, string exclusive, bool isUpper)
    {
        JsonValueKind? flag = Get(exclusive)?.Value.ValueKind;
        if (Number(inclusive) is { } limit)
        {
            yield return new NumberBound(limit, flag == JsonValueKind.True, isUpper);
        }

        if (flag is not (JsonValueKind.True or JsonValueKind.False) && Number(exclusive) is { } strictLimit)
        {
            yield return new NumberBound(strictLimit, IsExclusive: true, isUpper);
        }
    }

    private void ReadArrays(SchemaNode node)
    {
        bool isOldTuple = Get("items")?.Value.ValueKind == JsonValueKind.Array;
        node.PrefixItems = Schemas(isOldTuple ? "items" : "prefixItems", mayBeEmpty: true);
        node.Items = Schema(isOldTuple ? "additionalItems" : "items");
        node.UnevaluatedItems = Schema("unevaluatedItems");
        node.ItemCount = Range("minItems", "maxItems", 0);
        node.Contains = Schema("contains");
        node.ContainsCount = Range("minContains", "maxContains", 1);
        node.UniqueItems = Get("uniqueItems")?.Value.ValueKind != JsonValueKind.False && Get("uniqueItems", JsonValueKind.True, "true or false") is not null;
    }

    private void ReadObjects(SchemaNode node)
    {
        node.Properties = ToMap(Members("properties"), parser.Read) ?? node.Properties;
        node.PatternProperties = [.. Members("patternProperties").Select(member => (PatternOf(member.Key), parser.Read(member.Value)))];
        node.AdditionalProperties = Schema("additionalProperties");
        node.UnevaluatedProperties = Schema("unevaluatedProperties");
        node.PropertyNames = Schema("propertyNames");
        node.PropertyCount = Range("minProperties", "maxProperties", 0);
        node.Required = Get("required") is { } required ? Names(required) : node.Required;

        ILookup<bool, KeyValuePair<string, SchemaLocation>> old =
            Members("dependencies").ToLookup(static member => member.Value.Value.ValueKind == JsonValueKind.Array);
        node.DependentRequired = ToMap(Members("dependentRequired").Concat(old[true]), Names) ?? node.DependentRequired;
        node.DependentSchemas = ToMap(Members("dependentSchemas").Concat(old[false]), parser.Read) ?? node.DependentSchemas;
    }

    /// <summary>Null if there are no members, so that most nodes share one empty map.</summary>
    private static Dictionary<string, T>? ToMap<T>(IEnumerable<KeyValuePair<string, SchemaLocation>> members, Func<SchemaLocation, T> read)
    {
        Dictionary<string, T>? map = null;
        foreach ((string name, SchemaLocation value) in members)
        {
            (map ??= new(StringComparer.Ordinal)).TryAdd(name, read(value));
        }

        return map;
    }

    private IReadOnlySet<string> Names(SchemaLocation names)
    {
        if (names.Value.ValueKind == JsonValueKind.Array && names.Value.EnumerateArray().All(static name => name.ValueKind == JsonValueKind.String))
        {
            return names.Value.EnumerateArray().Select(static name => name.GetString()!).ToHashSet(StringComparer.Ordinal);
        }

        parser.Complain(names, "must be an array of the names of properties");
        return new HashSet<string>();
    }

    private SchemaPattern PatternOf(string text)
    {
        SchemaPattern pattern = new(text);
        parser.PatternBytes += pattern.CompiledBytes;
        if (!schema.IsReferenced)
        {
            parser.Patterns.Add(pattern);
        }

        return pattern;
    }

    private CountRange Range(string min, string max, long defaultMin) => new(Count(min) ?? defaultMin, Count(max) ?? long.MaxValue);

    private long? Count(string keyword)
    {
        JsonNumber? number = Number(keyword);
        if (number is { IsInteger: false } or { IsNegative: true })
        {
            parser.Complain(Get(keyword)!, "must be an integer, and not negative");
            return null;
        }

        return number is { } count ? (long?)count.ToInteger(0, maxDigits: 18) ?? long.MaxValue : null;
    }

    private JsonNumber? Number(string keyword) => Get(keyword, JsonValueKind.Number, "a number") is { } number ? JsonNumber.Of(number.Value) : null;

    private string? Text(string keyword) => Get(keyword, JsonValueKind.String, "a string")?.Value.GetString();

    private SchemaNode? Schema(string keyword) => Get(keyword) is { } value ? parser.Read(value) : null;

    private SchemaNode[] Schemas(string keyword, bool mayBeEmpty = false)
    {
        SchemaLocation? list = Get(keyword, JsonValueKind.Array, "an array of schemas");
        if (list?.Children.Count == 0 && !mayBeEmpty)
        {
            parser.Complain(list, "must hold at least one schema");
        }

        return list is null ? [] : [.. list.Children.Values.Select(parser.Read)];
    }

    private IEnumerable<KeyValuePair<string, SchemaLocation>> Members(string keyword) =>
        Get(keyword, JsonValueKind.Object, "an object")?.Children ?? Enumerable.Empty<KeyValuePair<string, SchemaLocation>>();

    private SchemaLocation? Get(string keyword, JsonValueKind kind, string expectation)
    {
        SchemaLocation? value = Get(keyword);
        if (value is null || value.Value.ValueKind == kind)
        {
            return value;
        }

        parser.Complain(value, $"must be {expectation}");
        return null;
    }

    private SchemaLocation? Get(string keyword) =>
        schema.Children.TryGetValue(keyword, out SchemaLocation? value) && (schema.Draft >= JsonDraft.Unspecified || !ModernKeywords.Contains(keyword))
            ? value
            : null;
}
