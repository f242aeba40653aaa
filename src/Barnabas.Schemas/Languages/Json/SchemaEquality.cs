using System.Globalization;
using System.Text;
using Pair = (Barnabas.Schemas.Languages.Json.SchemaNode One, Barnabas.Schemas.Languages.Json.SchemaNode Other);

namespace Barnabas.Schemas.Languages.Json;

/// <summary>
/// Recognizes subschemas that have the same assertions, also in the targets of their references. It is only a shortcut,
/// so when its steps are used up it says no. Belongs to one comparison.
/// </summary>
internal sealed class SchemaEquality
{
    private const int HashedLevels = 6;

    private readonly Dictionary<string, int> _labels = [];
    private readonly Dictionary<SchemaNode, Shape> _shapes = [];
    private readonly Dictionary<Pair, bool> _known = [];
    private int _stepsLeft = SchemaLimits.MaxComparisonSteps / 2;

    /// <summary>Returns a search among the schemas that does not compare with each of them.</summary>
    public Func<SchemaNode, IEnumerable<SchemaNode>> Index(IEnumerable<SchemaNode> schemas)
    {
        ILookup<int, SchemaNode> byHash = schemas.ToLookup(schema => Hash(schema, HashedLevels));
        return wanted => byHash[Hash(wanted, HashedLevels)].TakeWhile(_ => _stepsLeft > 0).Where(other => AreEqual(wanted, other));
    }

    public bool AreEqual(IReadOnlyList<SchemaNode> some, IReadOnlyList<SchemaNode> others) =>
        some.Count == others.Count && some.Zip(others).All(pair => AreEqual(pair.First, pair.Second));

    /// <summary>Visits each pair once, from a queue, so cycles end and long chains need no stack.</summary>
    public bool AreEqual(SchemaNode one, SchemaNode other)
    {
        if (_stepsLeft <= 0 || Hash(one, HashedLevels) != Hash(other, HashedLevels))
        {
            return false;
        }

        Dictionary<Pair, Pair?> parents = new() { [(one, other)] = null };
        Queue<Pair> pending = new(parents.Keys);
        while (pending.TryDequeue(out Pair pair))
        {
            _stepsLeft--;
            bool isKnown = _known.TryGetValue(pair, out bool isEqual);
            if (isEqual)
            {
                continue;
            }

            if (isKnown || _stepsLeft <= 0 || ShapeOf(pair.One).Label != ShapeOf(pair.Other).Label)
            {
                for (Pair? unequal = pair; unequal is { } next; unequal = parents[next])
                {
                    _known[next] = false;
                }

                return false;
            }

            foreach (Pair children in ShapeOf(pair.One).Children.Zip(ShapeOf(pair.Other).Children))
            {
                _stepsLeft--;
                if (parents.TryAdd(children, pair))
                {
                    pending.Enqueue(children);
                }
            }
        }

        foreach (Pair pair in parents.Keys)
        {
            _known[pair] = true;
        }

        return true;
    }

    private int Hash(SchemaNode schema, int levels)
    {
        Shape shape = ShapeOf(schema);
        if (levels == 0 || shape.Children.Length == 0)
        {
            return shape.Label;
        }

        return shape.Hashes[levels - 1] ??=
            shape.Children.Aggregate(shape.Label, (hash, child) => (int.RotateLeft(hash, 13) * 1_000_003) + Hash(child, levels - 1));
    }

    private Shape ShapeOf(SchemaNode schema)
    {
        if (_shapes.TryGetValue(schema, out Shape? shape))
        {
            return shape;
        }

        SchemaNode?[] single =
        [
            schema.Items, schema.UnevaluatedItems, schema.Contains, schema.AdditionalProperties, schema.UnevaluatedProperties,
            schema.PropertyNames, schema.Not, schema.If, schema.Then, schema.Else,
        ];
        IReadOnlyList<SchemaNode>[] lists = [schema.PrefixItems, schema.AllOf, schema.AnyOf, schema.OneOf];
        string label = Assertions(schema).AppendJoin(',', lists.Select(static list => list.Count))
            .AppendJoin("", single.Select(static child => child is null ? '-' : '+')).ToString();
        _labels.TryAdd(label, _labels.Count);
        SchemaNode[] children =
        [
            .. single.OfType<SchemaNode>(),
            .. lists.SelectMany(static list => list),
            .. Sorted(schema.Properties.Keys).Select(name => schema.Properties[name]),
            .. Sorted(schema.DependentSchemas.Keys).Select(name => schema.DependentSchemas[name]),
            .. schema.PatternProperties.Select(static entry => entry.Schema),
        ];
        return _shapes[schema] = new Shape(_labels[label], children, children.Length == 0 ? [] : new int?[HashedLevels]);
    }

    private static StringBuilder Assertions(SchemaNode schema)
    {
        StringBuilder text = new();
        text.Append(CultureInfo.InvariantCulture, $"{(int)schema.Types},{schema.MultipleOf},{schema.UniqueItems},{schema.Values?.Count}");
        foreach (CountRange range in (CountRange[])[schema.Length, schema.ItemCount, schema.ContainsCount, schema.PropertyCount])
        {
            text.Append(CultureInfo.InvariantCulture, $",{range.Min},{long.MaxValue - range.Max}");
        }

        Add(Sorted(schema.Values?.Keys ?? []));
        Add(schema.Bounds.Select(static bound => bound.Keyword + bound.Value));
        Add(schema.Pattern is { } pattern ? [pattern.Text] : []);
        Add(Sorted(schema.Members ?? []));
        Add(Sorted(schema.Required));
        Add(Sorted(schema.Properties.Keys));
        Add(Sorted(schema.DependentSchemas.Keys));
        Add(schema.PatternProperties.Select(static entry => entry.Pattern.Text));
        foreach (string name in Sorted(schema.DependentRequired.Keys))
        {
            Add(Sorted(schema.DependentRequired[name]).Prepend(name));
        }

        return text;

        void Add(IEnumerable<string> words) => words.Aggregate(text, JsonText.AppendQuoted).Append(';');
    }

    private static IEnumerable<string> Sorted(IEnumerable<string> names) => names.Order(StringComparer.Ordinal);

    /// <summary>The label stands for all of a node but the content of its children.</summary>
    private sealed record Shape(int Label, SchemaNode[] Children, int?[] Hashes);
}
