using System.Collections.ObjectModel;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>A limit of numbers.</summary>
internal readonly record struct NumberBound(JsonNumber Value, bool IsExclusive, bool IsUpper)
{
    public string Keyword => IsExclusive ? (IsUpper ? "exclusiveMaximum" : "exclusiveMinimum") : IsUpper ? "maximum" : "minimum";

    public bool Admits(JsonNumber number) => number.CompareTo(Value) is var order && (order == 0 ? !IsExclusive : order < 0 == IsUpper);

    /// <summary>Whether every number within <paramref name="other"/> is within this bound.</summary>
    public bool Includes(NumberBound other) => IsUpper == other.IsUpper && (Admits(other.Value) || (other.IsExclusive && other.Value == Value));

    public override string ToString() => $"{Keyword} {JsonText.Shorten(Value.ToString())}";
}

/// <summary>The limits of the length of a string, an array or an object.</summary>
internal readonly record struct CountRange(long Min, long Max)
{
    public static CountRange Any => new(0, long.MaxValue);

    public bool Admits(long count) => count >= Min && count <= Max;

    public CountRange Intersect(CountRange other) => new(Math.Max(Min, other.Min), Math.Min(Max, other.Max));
}

/// <summary>
/// A schema or subschema, in the terms of draft 2020-12 whichever draft it was written in. Only the parser changes it. References may form cycles.
/// <see cref="SchemaEquality"/> has to know every assertion.
/// </summary>
internal sealed class SchemaNode
{
    /// <summary>None in the schema <c>false</c>.</summary>
    public JsonTypes Types { get; set; } = JsonTypes.All;

    /// <summary>What <c>enum</c> and <c>const</c> allow, by <see cref="JsonValues.KeyOf"/>. Null if there is neither.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Values { get; set; }

    public bool HasDefault { get; set; }

    /// <summary>The <c>format</c>, which is an annotation.</summary>
    public string? Format { get; set; }

    public IReadOnlyList<NumberBound> Bounds { get; set; } = [];

    public JsonNumber? MultipleOf { get; set; }

    /// <summary>See <see cref="EnumMembers"/>.</summary>
    public HashSet<string>? Members { get; set; }

    public CountRange Length { get; set; } = CountRange.Any;

    public SchemaPattern? Pattern { get; set; }

    public IReadOnlyList<SchemaNode> PrefixItems { get; set; } = [];

    /// <summary>For the items after <see cref="PrefixItems"/>.</summary>
    public SchemaNode? Items { get; set; }

    public SchemaNode? UnevaluatedItems { get; set; }

    public CountRange ItemCount { get; set; } = CountRange.Any;

    public bool UniqueItems { get; set; }

    public SchemaNode? Contains { get; set; }

    public CountRange ContainsCount { get; set; }

    public IReadOnlyDictionary<string, SchemaNode> Properties { get; set; } = ReadOnlyDictionary<string, SchemaNode>.Empty;

    public IReadOnlyList<(SchemaPattern Pattern, SchemaNode Schema)> PatternProperties { get; set; } = [];

    public SchemaNode? AdditionalProperties { get; set; }

    public SchemaNode? UnevaluatedProperties { get; set; }

    public SchemaNode? PropertyNames { get; set; }

    public CountRange PropertyCount { get; set; } = CountRange.Any;

    public IReadOnlySet<string> Required { get; set; } = ReadOnlySet<string>.Empty;

    public IReadOnlyDictionary<string, IReadOnlySet<string>> DependentRequired { get; set; } = ReadOnlyDictionary<string, IReadOnlySet<string>>.Empty;

    public IReadOnlyDictionary<string, SchemaNode> DependentSchemas { get; set; } = ReadOnlyDictionary<string, SchemaNode>.Empty;

    /// <summary>Includes the targets of references, which mean the same.</summary>
    public IReadOnlyList<SchemaNode> AllOf { get; set; } = [];

    public IReadOnlyList<SchemaNode> AnyOf { get; set; } = [];

    public IReadOnlyList<SchemaNode> OneOf { get; set; } = [];

    public SchemaNode? Not { get; set; }

    public SchemaNode? If { get; set; }

    public SchemaNode? Then { get; set; }

    public SchemaNode? Else { get; set; }

    /// <summary>The subschemas that may describe the same value as this one.</summary>
    public IEnumerable<SchemaNode> InPlace => [.. AllOf, .. AnyOf, .. OneOf, .. DependentSchemas.Values, .. new[] { If, Then, Else }.OfType<SchemaNode>()];

    /// <summary>The schemas for a property from <c>properties</c> and <c>patternProperties</c>.</summary>
    public SchemaNode[] DeclaredFor(string name, PatternMatcher matcher)
    {
        SchemaNode[] declared = Properties.TryGetValue(name, out SchemaNode? schema) ? [schema] : [];
        return PatternProperties.Count == 0 ? declared : [.. declared, .. Matching(name, matcher)];
    }

    private IEnumerable<SchemaNode> Matching(string name, PatternMatcher matcher) =>
        PatternProperties.Where(entry => matcher.Matches(entry.Pattern, name)).Select(static entry => entry.Schema);
}
