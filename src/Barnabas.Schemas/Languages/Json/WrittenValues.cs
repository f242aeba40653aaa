namespace Barnabas.Schemas.Languages.Json;

/// <summary>The values that a writer may put in one place: those of <see cref="Types"/> that fit all of <see cref="Parts"/>.</summary>
internal sealed class WrittenValues
{
    private readonly HashSet<SchemaNode> _members = [];
    private readonly List<SchemaNode> _parts = [];
    private readonly WorkBudget _budget;
    private Func<SchemaNode, IEnumerable<SchemaNode>>? _findEqual;

    public WrittenValues(IEnumerable<SchemaNode> schemas, WorkBudget budget, JsonTypes types = JsonTypes.All)
    {
        _budget = budget;
        Queue<SchemaNode> pending = new(schemas);
        while (pending.TryDequeue(out SchemaNode? schema))
        {
            budget.Spend();
            if (_members.Add(schema))
            {
                _parts.Add(schema);
                types &= schema.Types;
                foreach (SchemaNode part in schema.AllOf)
                {
                    pending.Enqueue(part);
                }
            }
        }

        Types = types;
    }

    /// <summary>Includes what they refer to with <c>allOf</c> and <c>$ref</c>. Every look at them is paid for, since there can be thousands.</summary>
    public IReadOnlyList<SchemaNode> Parts
    {
        get
        {
            _budget.Spend(_parts.Count / 4);
            return _parts;
        }
    }

    public JsonTypes Types { get; }

    public bool Has(SchemaNode part) => _members.Contains(part);

    public bool HasEqual(SchemaNode schema, SchemaEquality equality)
    {
        _findEqual ??= equality.Index(_parts);
        return _findEqual(schema).Any();
    }

    public bool MayBe(JsonTypes types) => (Types & types) != 0;

    public WrittenValues And(IEnumerable<SchemaNode> schemas, JsonTypes types = JsonTypes.All) => new(_parts.Concat(schemas), _budget, Types & types);

    public CountRange Range(Func<SchemaNode, CountRange> of) => Parts.Aggregate(CountRange.Any, (range, part) => range.Intersect(of(part)));

    /// <summary>The alternatives of each <c>anyOf</c> or <c>oneOf</c> of which none has been chosen yet.</summary>
    public IEnumerable<IReadOnlyList<SchemaNode>> OpenChoices() => Parts.SelectMany(static part => new[] { part.OneOf, part.AnyOf }).Where(choice =>
    {
        _budget.Spend(choice.Count / 16);
        return choice.Count > 0 && !choice.Any(Has);
    });
}
