using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>Decides whether a reader's schema accepts every value that a writer's does. If it cannot show that, it says no.</summary>
/// <remarks>
/// Like other registries it makes two exceptions: a property with a default may become required, and <c>oneOf</c> may get another alternative
/// even if that overlaps with the others. This class handles recursion and combined schemas; the <c>…Rules</c> classes have the keywords of each type.
/// </remarks>
internal sealed class JsonCompatibility
{
    private static readonly Reasons None = new();

    private readonly Dictionary<SchemaNode, int> _ids = [];
    private readonly Dictionary<SchemaNode, List<SchemaNode>> _inPlace = [];
    private readonly Dictionary<(SchemaNode Reader, string Writer), Reasons> _verdicts = [];
    private readonly HashSet<(SchemaNode Reader, string Writer)> _reliedOn = [];
    private readonly Stack<(SchemaNode Reader, string Writer)> _accepted = [];
    private readonly JsonValidator _validator;
    private readonly OneOfRules _oneOf;

    private JsonCompatibility()
    {
        Matcher = new PatternMatcher(Budget, static message => new InvalidSchemaException(message));
        _validator = new JsonValidator(Budget, Matcher);
        _oneOf = new OneOfRules(this);
    }

    public WorkBudget Budget { get; } = WorkBudget.ForComparison();

    public PatternMatcher Matcher { get; }

    public SchemaEquality Equality { get; } = new();

    public static IReadOnlyList<Incompatibility> Check(SchemaNode reader, SchemaNode writer, Action<long>? reserve = null)
    {
        JsonCompatibility check = new();
        check.Budget.Reserve = reserve;
        try
        {
            return [.. check.Compare(reader, check.Written([writer])).All.Select(static reason => reason.ToIncompatibility()).Distinct()];
        }
        catch (InsufficientExecutionStackException)
        {
            throw new InvalidSchemaException(
                "The schemas' references nest too deeply to compare them. Flatten them, or set the subject's compatibility to NONE.");
        }
    }

    public WrittenValues Written(IEnumerable<SchemaNode?> schemas, JsonTypes types = JsonTypes.All) => new(schemas.OfType<SchemaNode>(), Budget, types);

    public bool Fits(SchemaNode schema, JsonElement value) => _validator.Validate(schema, value) is null;

    public bool Accepts(SchemaNode reader, SchemaNode writer) => Compare(reader, Written([writer])).IsEmpty;

    /// <summary>A pair that is met again inside itself is assumed to be compatible. If that turns out wrong, the verdicts since then are forgotten.</summary>
    public Reasons Compare(SchemaNode reader, WrittenValues writer)
    {
        Budget.Spend();
        RuntimeHelpers.EnsureSufficientExecutionStack();
        if (writer.Types == JsonTypes.None || writer.HasEqual(reader, Equality))
        {
            return None;
        }

        Budget.Spend(writer.Parts.Count);
        (SchemaNode, string) pair = (reader, $"{(int)writer.Types}:{string.Join(',', writer.Parts.Select(IdOf).Order())}");
        if (_verdicts.TryGetValue(pair, out Reasons? known))
        {
            _reliedOn.Add(pair);
            Budget.Spend(known.All.Count / 4);
            return known;
        }

        int acceptedBefore = _accepted.Count;
        _verdicts[pair] = None;
        _reliedOn.Remove(pair);
        Reasons reasons = CompareCases(reader, writer);
        Budget.Spend(reasons.All.Count);
        if (reasons.IsEmpty)
        {
            _accepted.Push(pair);
            return None;
        }

        while (_reliedOn.Contains(pair) && _accepted.Count > acceptedBefore)
        {
            _verdicts.Remove(_accepted.Pop());
        }

        return _verdicts[pair] = reasons;
    }

    /// <summary>A schema and the subschemas that describe the same value. What none of them describes is "unevaluated".</summary>
    /// <param name="schema">Comes first in the result.</param>
    /// <param name="onlyCertain">Leaves out the alternatives and conditions, which apply only to some values.</param>
    public IReadOnlyList<SchemaNode> InPlace(SchemaNode schema, bool onlyCertain)
    {
        if (onlyCertain)
        {
            return Written([schema]).Parts;
        }

        if (!_inPlace.TryGetValue(schema, out List<SchemaNode>? all))
        {
            _inPlace[schema] = all = [schema];
            HashSet<SchemaNode> seen = [schema];
            for (int index = 0; index < all.Count; index++)
            {
                SchemaNode[] next = [.. all[index].InPlace];
                Budget.Spend(next.Length);
                all.AddRange(next.Where(seen.Add));
            }
        }

        Budget.Spend(all.Count);
        return all;
    }

    private int IdOf(SchemaNode schema) => _ids.TryGetValue(schema, out int id) ? id : _ids[schema] = _ids.Count;

    /// <summary>Goes through the writer's alternatives only if the reader does not accept what they have in common.</summary>
    private Reasons CompareCases(SchemaNode reader, WrittenValues writer)
    {
        if (writer.Parts.FirstOrDefault(static part => part.Values is not null) is { Values: { } values })
        {
            return CompareValues(reader, writer, values.Values);
        }

        Reasons reasons = CompareKeywords(reader, writer);
        if (reasons.IsEmpty)
        {
            return reasons;
        }

        if (ChoiceFor(reader, writer) is { } choice)
        {
            return FirstRefused(reader, choice.Select(alternative => writer.And([alternative])));
        }

        bool hasAlternatives = reader.AnyOf.Count + reader.OneOf.Count > 0;
        return hasAlternatives && !int.IsPow2((int)writer.Types)
            ? FirstRefused(reader, JsonValues.Each(writer.Types).Select(type => writer.And([], type)))
            : reasons;
    }

    /// <summary>The open choice that is most like the reader's. Each unrelated one before it would double the work.</summary>
    private IReadOnlyList<SchemaNode>? ChoiceFor(SchemaNode reader, WrittenValues writer)
    {
        IReadOnlyList<SchemaNode>[] open = [.. writer.OpenChoices()];
        SchemaNode[] own = open.Length > 1 ? [.. reader.OneOf, .. reader.AnyOf] : [];
        if (own.Length == 0)
        {
            return open.FirstOrDefault();
        }

        Budget.Spend(own.Length + open.Sum(static choice => choice.Count));
        var findEqual = Equality.Index(own);
        HashSet<string> names = [.. own.SelectMany(NamesIn)];
        return open.MaxBy(choice => (choice.Count(old => findEqual(old).Any()), choice.SelectMany(NamesIn).Count(names.Contains)));

        IEnumerable<string> NamesIn(SchemaNode schema)
        {
            Budget.Spend((schema.Required.Count + schema.Properties.Count) / 4);
            return schema.Required.Concat(schema.Properties.Keys);
        }
    }

    private Reasons FirstRefused(SchemaNode reader, IEnumerable<WrittenValues> cases) =>
        cases.Select(writer => Compare(reader, writer)).FirstOrDefault(static reasons => !reasons.IsEmpty, None);

    /// <summary>The writer lists its values, so each can simply be tried.</summary>
    private Reasons CompareValues(SchemaNode reader, WrittenValues writer, IEnumerable<JsonElement> values)
    {
        Reasons reasons = new();
        List<Violation> refused =
        [
            .. values.Select(value => (Value: value, Violation: _validator.Validate(reader, value)))
                .Where(tried => tried.Violation is not null && writer.MayBe(JsonValues.TypeOf(tried.Value)))
                .Where(tried => writer.Parts.All(part => _validator.Validate(part, tried.Value) is null))
                .Select(static tried => tried.Violation! with { Value = tried.Value }).Take(11),
        ];
        if (refused.Count > 0)
        {
            string shown = JsonText.Show(refused.Select(static violation => JsonText.Show(violation.Value)));
            reasons.Add(
                refused.TrueForAll(static violation => violation.IsOfType && violation.Path == FieldPath.Root) ? "TYPE_CHANGED" : "ENUM_ARRAY_NARROWED",
                $"The writer allows {shown}, which the reader refuses. Keep allowing every value.");
        }

        return reasons;
    }

    private Reasons CompareKeywords(SchemaNode reader, WrittenValues writer)
    {
        Reasons reasons = new();
        if ((writer.Types & ~reader.Types) != 0)
        {
            string accepted = reader.Types == JsonTypes.None ? "nothing" : $"only {JsonValues.Describe(reader.Types)}";
            reasons.Add(
                writer.MayBe(reader.Types) ? "TYPE_NARROWED" : "TYPE_CHANGED",
                $"The writer allows {JsonValues.Describe(writer.Types)}, and the reader {accepted}. Keep the type, or widen it.");
            return reasons;
        }

        ScalarRules.Compare(reader, writer, reasons, Budget);
        if (writer.MayBe(JsonTypes.Array))
        {
            new ArrayRules(this, reader, writer, reasons).Compare();
        }

        if (writer.MayBe(JsonTypes.Object))
        {
            new ObjectRules(this, reader, writer, reasons).Compare();
        }

        foreach (SchemaNode part in reader.AllOf)
        {
            reasons.Add(Compare(part, writer));
        }

        CompareAlternatives(reader.AnyOf, "anyOf", writer, reasons);
        CompareAlternatives(reader.OneOf, "oneOf", writer, reasons);
        CompareExclusiveness(reader, writer, reasons);
        CompareNegation(reader, writer, reasons);
        CompareCondition(reader, writer, reasons);
        return reasons;
    }

    private void CompareAlternatives(IReadOnlyList<SchemaNode> alternatives, string keyword, WrittenValues writer, Reasons reasons)
    {
        if (alternatives.Count == 0
            || writer.Parts.Any(part => Equality.AreEqual(alternatives, keyword == "oneOf" ? part.OneOf : part.AnyOf)))
        {
            return;
        }

        // Most alternatives keep their place, so starting there avoids comparing each with each.
        IReadOnlyList<SchemaNode> written =
            writer.Parts.Select(part => keyword == "oneOf" ? part.OneOf : part.AnyOf).FirstOrDefault(static list => list.Count > 0, []);
        Budget.Spend(written.Count / 16);
        int start = written.TakeWhile(alternative => !writer.Has(alternative)).Count();
        List<Reasons> near = [];
        for (int tried = 0; tried < alternatives.Count; tried++)
        {
            int index = (start + tried) % alternatives.Count;
            Reasons refusal = Compare(alternatives[index], writer);
            if (refusal.IsEmpty)
            {
                if (keyword == "oneOf")
                {
                    _oneOf.Compare(alternatives, index, writer, reasons);
                }

                return;
            }

            if (!refusal.All[0].IsOfType)
            {
                near.Add(refusal);
            }
        }

        if (near.Count != 1)
        {
            reasons.Add(
                "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                $"No alternative of the reader's {keyword} accepts all that the writer allows as {JsonValues.Describe(writer.Types)}. Keep every alternative.");
        }

        reasons.Add(near.MinBy(static refusal => refusal.All.Count) ?? None);
    }

    private void CompareExclusiveness(SchemaNode reader, WrittenValues writer, Reasons reasons)
    {
        if (reader.OneOf.Count > 1 && writer.Parts.Any(static part => part.AnyOf.Count > 1) && writer.Parts.All(static part => part.OneOf.Count == 0))
        {
            JsonTypes[] types = [.. reader.OneOf.SelectMany(alternative => JsonValues.Each(Written([alternative]).Types))];
            if (types.Distinct().Count() < types.Length)
            {
                reasons.Add(
                    "COMBINED_TYPE_CHANGED", "The writer's anyOf allows a value that fits several alternatives, and the reader's oneOf does not. Keep anyOf.");
            }
        }
    }

    private void CompareNegation(SchemaNode reader, WrittenValues writer, Reasons reasons)
    {
        if (reader.Not is { } refused && writer.MayBe(Written([refused]).Types)
            && !writer.Parts.Any(part => part.Not is not null && Accepts(part.Not, refused)))
        {
            reasons.Add("NOT_TYPE_EXTENDED", "The reader's \"not\" refuses values that the writer allows. Remove it, or keep it as it was.");
        }
    }

    private void CompareCondition(SchemaNode reader, WrittenValues writer, Reasons reasons)
    {
        if (reader.If is not { } condition)
        {
            return;
        }

        SchemaNode[] conditional = [.. writer.Parts.Where(static part => part.If is not null)];
        SchemaNode[] same = Array.FindAll(conditional, part => Equality.AreEqual(part.If!, condition));
        if (same.Any(part => Follows(reader.Then, part.Then) && Follows(reader.Else, part.Else)))
        {
            return;
        }

        if (same.Length == 0)
        {
            same = Array.FindAll(conditional, part => Accepts(part.If!, condition) && Accepts(condition, part.If!));
        }

        Reasons inner = new();
        if (reader.Then is { } then)
        {
            inner.Add(Compare(then, writer.And(same.Select(static part => part.Then).OfType<SchemaNode>().Append(condition))));
        }

        if (reader.Else is { } otherwise && !Compare(condition, writer).IsEmpty)
        {
            inner.Add(Compare(otherwise, writer.And(same.Select(static part => part.Else).OfType<SchemaNode>())));
        }

        if (same.Length == 0 && !inner.IsEmpty)
        {
            reasons.Add(
                "CONDITION_CHANGED",
                "The reader has an \"if\" that the writer lacks, and its consequences refuse values that the writer allows. Keep the condition.");
        }

        reasons.Add(inner);
    }

    private bool Follows(SchemaNode? reader, SchemaNode? writer) => reader is null || Compare(reader, Written([writer])).IsEmpty;
}
