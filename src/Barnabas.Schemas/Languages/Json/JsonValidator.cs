using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>Why a value does not fit. Most are discarded, in alternatives, so the message is made on demand.</summary>
internal sealed record Violation(FieldPath Path, JsonElement Value, Func<string> Problem, bool IsOfType = false)
{
    public override string ToString() => $"At {Path}, {JsonText.Show(Value)} {Problem()}.";
}

/// <summary>Checks values against a schema within a budget of steps. <c>format</c> is only an annotation, as the specification has it.</summary>
internal sealed class JsonValidator(WorkBudget budget, PatternMatcher matcher)
{
    /// <summary>Of the schema that was checked last, including its parts.</summary>
    private string? _format;

    /// <summary>Null if the value fits.</summary>
    public Violation? Validate(SchemaNode schema, JsonElement value) => Descend(schema, value, FieldPath.Root);

    private static Violation? CheckCount(CountRange range, long count, string unit, Instance at) =>
        range.Admits(count) ? null : at.Fails(CountProblem(range, count, unit));

    private static Func<string> CountProblem(CountRange range, long count, string unit) => () =>
        count < range.Min ? $"has {count} {unit}, and needs at least {range.Min}" : $"has {count} {unit}, and may have at most {range.Max}";

    private static Violation? CheckNumber(SchemaNode schema, Instance at)
    {
        JsonNumber number = JsonNumber.Of(at.Value);
        for (int index = 0; index < schema.Bounds.Count; index++)
        {
            if (!schema.Bounds[index].Admits(number))
            {
                return at.Fails(schema.Bounds[index], static bound => $"is beyond the {bound}");
            }
        }

        return schema.MultipleOf is { } divisor && !number.IsMultipleOf(divisor)
            ? at.Fails(divisor, static divisor => $"is not a multiple of {divisor}")
            : null;
    }

    private Violation? Descend(SchemaNode schema, JsonElement value, FieldPath path) =>
        Check(schema, new Instance(value, path, Entered: null, Evaluated: null));

    private Violation? Check(SchemaNode schema, Instance outer)
    {
        budget.Spend();
        RuntimeHelpers.EnsureSufficientExecutionStack();

        // A base type that lists its subtypes, which refer back to it, is a cycle that adds no condition.
        if (outer.Entered?.Contains(schema) == true)
        {
            return null;
        }

        bool tracks = outer.Evaluated is not null || schema.UnevaluatedItems is not null || schema.UnevaluatedProperties is not null;
        bool combines =
            schema.AllOf.Count + schema.AnyOf.Count + schema.OneOf.Count + schema.DependentSchemas.Count > 0 || (schema.Not ?? schema.If) is not null;
        Instance at = outer with { Entered = combines ? (outer.Entered ?? []).Add(schema) : outer.Entered, Evaluated = tracks ? [] : null };
        Violation? violation = CheckScalar(schema, at) ?? (combines ? CheckCombinations(schema, at) : null) ?? at.Value.ValueKind switch
        {
            JsonValueKind.Array => CheckArray(schema, at),
            JsonValueKind.Object => CheckObject(schema, at),
            _ => null,
        };
        _format = schema.Format ?? _format;
        if (violation is null && outer.Evaluated is not null)
        {
            outer.Evaluated.UnionWith(at.Evaluated!);
        }

        return violation;
    }

    private Violation? CheckScalar(SchemaNode schema, Instance at)
    {
        JsonElement value = at.Value;
        if (schema.Values is not null || value.ValueKind is JsonValueKind.Number or JsonValueKind.String)
        {
            budget.Spend(JsonText.SizeOf(value) / (schema.MultipleOf is null ? 32 : 2));
        }

        if ((schema.Types & JsonValues.TypeOf(value)) == 0)
        {
            Violation violation = at.Fails(
                schema.Types, static types => types == JsonTypes.None ? "is not allowed" : $"is not of the type {JsonValues.Describe(types)}");
            return violation with { IsOfType = true };
        }

        if (schema.Values?.ContainsKey(JsonValues.KeyOf(value)) == false)
        {
            return at.Fails(schema.Values, static values => $"is not one of {JsonText.Show(values.Keys)}");
        }

        if (value.ValueKind == JsonValueKind.Number && (schema.Bounds.Count > 0 || schema.MultipleOf is not null))
        {
            return CheckNumber(schema, at);
        }

        if (value.ValueKind == JsonValueKind.String && (schema.Length != CountRange.Any || schema.Pattern is not null))
        {
            string text = value.GetString()!;
            return CheckCount(schema.Length, text.Length - text.Count(char.IsLowSurrogate), "characters", at)
                ?? (schema.Pattern is { } pattern && !matcher.Matches(pattern, text)
                    ? at.Fails(pattern, static pattern => $"does not match the pattern {pattern}")
                    : null);
        }

        return null;
    }

    private Violation? CheckCombinations(SchemaNode schema, Instance at)
    {
        foreach (SchemaNode part in schema.AllOf)
        {
            if (Check(part, at) is { } violation)
            {
                return violation;
            }
        }

        if (schema.Not is { } not && Check(not, at with { Evaluated = null }) is null)
        {
            return at.Fails(static () => "fits the schema under \"not\"");
        }

        SchemaNode? consequence = schema.If is null ? null : Check(schema.If, at) is null ? schema.Then : schema.Else;
        return (consequence is null ? null : Check(consequence, at))
            ?? CheckAlternatives(schema.AnyOf, "anyOf", at) ?? CheckAlternatives(schema.OneOf, "oneOf", at);
    }

    private Violation? CheckAlternatives(IReadOnlyList<SchemaNode> alternatives, string keyword, Instance at)
    {
        if (alternatives.Count == 0)
        {
            return null;
        }

        int fitting = 0;
        List<Violation> near = [];
        HashSet<string>? formats = null;
        foreach (SchemaNode alternative in alternatives)
        {
            _format = null;
            Violation? violation = Check(alternative, at);
            if (violation is null && _format is not null && at.Value.ValueKind == JsonValueKind.String)
            {
                (formats ??= []).Add(_format);
            }

            if (violation is null && ++fitting == 1 && keyword == "anyOf" && at.Evaluated is null)
            {
                break;
            }

            if (violation is not null && !(violation.IsOfType && violation.Path == at.Path))
            {
                near.Add(violation);
            }
        }

        // Formats are not checked, but a string is taken to have only one, such as date or date-time.
        return fitting > 1 && keyword == "oneOf" && formats?.Count != fitting
                ? at.Fails(fitting, static count => $"fits {count} alternatives of oneOf, and must fit only one")
            : fitting > 0 ? null
            : near is [Violation only] ? only
            : at.Fails(keyword, static keyword => $"fits no alternative of {keyword}");
    }

    private Violation? CheckArray(SchemaNode schema, Instance at)
    {
        int contained = 0;
        HashSet<string>? seen = schema.UniqueItems ? [] : null;
        foreach ((int index, JsonElement item) in at.Value.EnumerateArray().Index())
        {
            budget.Spend(1 + (seen is null ? 0 : JsonText.SizeOf(item) / 32));
            FieldPath path = at.Path.Item(index);
            bool isContained = schema.Contains is not null && Descend(schema.Contains, item, path) is null;
            contained += isContained ? 1 : 0;
            SchemaNode? itemSchema = index < schema.PrefixItems.Count ? schema.PrefixItems[index]
                : schema.Items ?? (isContained || at.Evaluated?.Contains(index) == true ? null : schema.UnevaluatedItems);
            if (itemSchema is not null && Descend(itemSchema, item, path) is { } violation)
            {
                return violation;
            }

            if (itemSchema is not null || isContained)
            {
                at.Evaluated?.Add(index);
            }

            if (seen?.Add(JsonValues.KeyOf(item)) == false)
            {
                return new Violation(path, item, static () => "is repeated, and the items must be unique");
            }
        }

        return CheckCount(schema.ItemCount, at.Value.GetArrayLength(), "items", at)
            ?? (schema.Contains is null ? null : CheckCount(schema.ContainsCount, contained, "items that fit \"contains\"", at));
    }

    private Violation? CheckObject(SchemaNode schema, Instance at)
    {
        OrderedDictionary<string, JsonElement> members = JsonText.Members(at.Value);
        foreach ((string name, _) in members)
        {
            budget.Spend(1 + (name.Length / 32));
        }

        if ((CheckRequired(schema.Required, members, at) ?? CheckCount(schema.PropertyCount, members.Count, "properties", at)) is { } incomplete)
        {
            return incomplete;
        }

        // These come first, because the properties that they describe count as evaluated.
        bool hasDependents = schema.DependentRequired.Count + schema.DependentSchemas.Count > 0;
        for (int index = 0; hasDependents && index < members.Count; index++)
        {
            string name = members.GetAt(index).Key;
            Violation? violation = (schema.DependentRequired.TryGetValue(name, out IReadOnlySet<string>? others) ? CheckRequired(others, members, at) : null)
                ?? (schema.DependentSchemas.TryGetValue(name, out SchemaNode? dependent) ? Check(dependent, at) : null);
            if (violation is not null)
            {
                return violation;
            }
        }

        for (int index = 0; index < members.Count; index++)
        {
            (string name, JsonElement value) = members.GetAt(index);
            if (CheckProperty(schema, index, name, value, at) is { } violation)
            {
                return violation;
            }
        }

        return null;
    }

    private Violation? CheckRequired(IReadOnlySet<string> names, OrderedDictionary<string, JsonElement> members, Instance at)
    {
        foreach (string name in names)
        {
            budget.Spend(1 + (name.Length / 64));
            if (!members.ContainsKey(name))
            {
                return at.Fails(name, static name => $"lacks the required property '{JsonText.Shorten(name)}'");
            }
        }

        return null;
    }

    private Violation? CheckProperty(SchemaNode schema, int index, string name, JsonElement value, Instance at)
    {
        FieldPath path = at.Path.Field(name);
        if (schema.PropertyNames is { } names && Descend(names, JsonElement.Parse(new StringBuilder().AppendQuoted(name).ToString()), path) is { } badName)
        {
            return badName;
        }

        SchemaNode[] schemas = schema.DeclaredFor(name, matcher);
        if (schemas is [] && (schema.AdditionalProperties ?? (at.Evaluated?.Contains(index) == true ? null : schema.UnevaluatedProperties)) is { } other)
        {
            if (other.Types == JsonTypes.None)
            {
                return at.Fails(name, static name => $"has the property '{JsonText.Shorten(name)}', which the schema does not allow");
            }

            schemas = [other];
        }

        foreach (SchemaNode property in schemas)
        {
            at.Evaluated?.Add(index);
            if (Descend(property, value, path) is { } violation)
            {
                return violation;
            }
        }

        return null;
    }

    /// <param name="Value">The value being checked.</param>
    /// <param name="Path">Its place in the record.</param>
    /// <param name="Entered">The combining schemas that are being checked for this same value, if any.</param>
    /// <param name="Evaluated">The positions of the items or properties that a schema has described, if an <c>unevaluated…</c> keyword needs them.</param>
    private readonly record struct Instance(JsonElement Value, FieldPath Path, ImmutableHashSet<SchemaNode>? Entered, HashSet<int>? Evaluated)
    {
        public Violation Fails(Func<string> problem) => new(Path, Value, problem);

        /// <summary>A closure in the caller would be allocated for each value that fits, too.</summary>
        public Violation Fails<T>(T detail, Func<T, string> problem) => Fails(() => problem(detail));
    }
}
