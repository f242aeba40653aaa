namespace Barnabas.Schemas.Languages.Json;

/// <summary>
/// A <c>oneOf</c> refuses a value that fits two alternatives, so widening one of them can refuse old records.
/// Belongs to one comparison.
/// </summary>
internal sealed class OneOfRules(JsonCompatibility check)
{
    /// <summary>How deep to look for the property that tells two objects apart.</summary>
    private const int MaxDepth = 3;

    private readonly Dictionary<(IReadOnlyList<SchemaNode>, IReadOnlyList<SchemaNode>), SchemaNode?[]> _unchanged = [];
    private readonly Dictionary<SchemaNode, Traits> _alternatives = [];

    /// <summary>Checks that values which fit the alternative at <paramref name="fitting"/> fit no other.</summary>
    public void Compare(IReadOnlyList<SchemaNode> alternatives, int fitting, WrittenValues writer, Reasons reasons)
    {
        IReadOnlyList<SchemaNode>[] choices = [.. writer.Parts.Select(static part => part.OneOf).Where(static list => list.Count > 0)];
        if (choices.Length == 0 && writer.Parts.Count > 0)
        {
            // The writer's schema has become an alternative, so all the others are new.
            return;
        }

        // The writer's values fit none of the other alternatives of a choice that has been made.
        IReadOnlyList<SchemaNode>[] made = Array.FindAll(choices, choice => choice.Any(writer.Has));
        SchemaNode?[][] unchanged = Array.ConvertAll(made, choice => Unchanged(alternatives, choice));
        Traits written = new(check, writer);
        check.Budget.Spend((long)alternatives.Count * choices.Length / 16);
        foreach ((int index, SchemaNode other) in alternatives.Index())
        {
            if (index == fitting || unchanged.Any(old => old[index] is { } same && !writer.Has(same)))
            {
                continue;
            }

            JsonTypes shared = SharedTypes(written, TraitsOf(other), MaxDepth);
            if (shared == JsonTypes.None || made.Any(choice => WasRefused(other, index, shared, choice, writer))
                || IsNew(other, alternatives.Count, choices))
            {
                continue;
            }

            reasons.Add(
                "ONE_OF_ALTERNATIVES_OVERLAP",
                $"A value of the writer may fit both alternative {fitting + 1} and {index + 1} of the reader's oneOf, which refuses it then. "
                + "Keep what tells them apart, or use anyOf.");
            return;
        }
    }

    /// <summary>For each of the reader's alternatives, the writer's that equals it.</summary>
    private SchemaNode?[] Unchanged(IReadOnlyList<SchemaNode> alternatives, IReadOnlyList<SchemaNode> choice)
    {
        if (!_unchanged.TryGetValue((alternatives, choice), out SchemaNode?[]? found))
        {
            check.Budget.Spend(alternatives.Count + choice.Count);
            found = [.. alternatives.Select(check.Equality.Index(choice)).Select(static equal => equal.FirstOrDefault())];
            _unchanged.Add((alternatives, choice), found);
        }

        return found;
    }

    /// <summary>Whether the values that also fit <paramref name="other"/> already fitted two of the writer's alternatives.</summary>
    private bool WasRefused(SchemaNode other, int index, JsonTypes types, IReadOnlyList<SchemaNode> choice, WrittenValues writer)
    {
        // Alternatives that name no type all accept what is no object. Asking this first gives each case the same question.
        if (!types.HasFlag(JsonTypes.Object) && choice.FirstOrDefault(old => !writer.Has(old)) is { } first
            && TraitsOf(first).AcceptsAll(first, types))
        {
            return true;
        }

        WrittenValues both = writer.And([other], types);
        return choice.Skip(index).Concat(choice.Take(index)).Any(old => !writer.Has(old) && check.Compare(old, both).IsEmpty);
    }

    /// <summary>Other registries allow any new alternative, and topics with several types of records depend on that.</summary>
    private bool IsNew(SchemaNode alternative, int count, IReadOnlyList<SchemaNode>[] choices) =>
        choices.Any(choice => choice.Count < count) && (TraitsOf(alternative).IsNew ??=
            !choices.SelectMany(static choice => choice).Any(old => check.Accepts(alternative, old)));

    private Traits TraitsOf(SchemaNode alternative) => _alternatives.TryGetValue(alternative, out Traits? known)
        ? known
        : _alternatives[alternative] = new Traits(check, check.Written([alternative]));

    /// <summary>The types of which a value may fit both.</summary>
    private JsonTypes SharedTypes(Traits one, Traits other, int depth)
    {
        JsonTypes shared = one.Types & other.Types;
        check.Budget.Spend((one.Parts.Count + other.Parts.Count + ((long)one.Bounds.Length * other.Bounds.Length)) / 16);
        if (shared == JsonTypes.None || one.ListsOnlyValuesRefusedBy(other) || other.ListsOnlyValuesRefusedBy(one))
        {
            return JsonTypes.None;
        }

        if (one.Bounds.Any(a => other.Bounds.Any(b => a.IsUpper != b.IsUpper && !(a.Admits(b.Value) && b.Admits(a.Value)))))
        {
            shared &= ~JsonTypes.Number;
        }

        CountRange length = one.Length.Intersect(other.Length);
        if (length.Min > length.Max)
        {
            shared &= ~JsonTypes.String;
        }

        foreach (string name in depth > 0 && shared.HasFlag(JsonTypes.Object) ? one.Required.Concat(other.Required) : [])
        {
            check.Budget.Spend();
            if (SharedTypes(one.Property(name), other.Property(name), depth - 1) == JsonTypes.None)
            {
                return shared & ~JsonTypes.Object;
            }
        }

        return shared;
    }

    /// <summary>What can tell some values from others. It is gathered once, because each alternative meets all the others.</summary>
    private sealed class Traits(JsonCompatibility check, WrittenValues values)
    {
        private readonly Dictionary<string, Traits> _properties = [];
        private readonly Dictionary<JsonTypes, bool> _accepted = [];

        public IReadOnlyList<SchemaNode> Parts { get; } = values.Parts;

        public JsonTypes Types => values.Types;

        public NumberBound[] Bounds => field ??= [.. Parts.SelectMany(static part => part.Bounds)];

        public CountRange Length { get; } = values.Range(static part => part.Length);

        /// <summary>Properties with listed values come first, because they are the usual discriminators.</summary>
        public string[] Required => field ??= [.. Parts.SelectMany(static part => part.Required).OrderBy(name => Property(name).Listing is null)];

        public bool? IsNew { get; set; }

        private SchemaNode? Listing { get; } = values.Parts.FirstOrDefault(static part => part.Values is not null);

        public bool AcceptsAll(SchemaNode schema, JsonTypes types) => _accepted.TryGetValue(types, out bool known)
            ? known
            : _accepted[types] = check.Compare(schema, check.Written([], types)).IsEmpty;

        public bool ListsOnlyValuesRefusedBy(Traits other)
        {
            check.Budget.Spend((Listing?.Values!.Count ?? 0) / 16);
            return Listing is not null && Listing.Values!.All(value =>
                other.Listing?.Values!.ContainsKey(value.Key) == false || other.Parts.Any(part => !check.Fits(part, value.Value)));
        }

        public Traits Property(string name)
        {
            if (!_properties.TryGetValue(name, out Traits? traits))
            {
                check.Budget.Spend(4 + Parts.Count);
                var schemas = Parts.SelectMany(part => part.DeclaredFor(name, check.Matcher).DefaultIfEmpty(part.AdditionalProperties));
                traits = new Traits(check, check.Written(schemas));
                _properties.Add(name, traits);
            }

            return traits;
        }
    }
}
