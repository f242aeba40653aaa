using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>
/// Decides what the references of one schema mean, for the registry and all its clients. It does no I/O: the caller
/// supplies each <see cref="Missing"/> version, and then resolves.
/// </summary>
/// <remarks>
/// In JSON Schema, a name counts only in the document that has the reference. In Avro and Protobuf a name has one
/// meaning, so a schema's own reference wins over those of the schemas that it uses. The order matters only in a stored
/// schema that <see cref="ValidateAsNew"/> would refuse: the first wins, because its records were written that way.
/// </remarks>
internal sealed class ReferenceResolver
{
    public const int MaxDepth = 100;

    private readonly SchemaType? _type;
    private readonly Document _root;
    private readonly Dictionary<SchemaReference, Document> _documents = [];
    private readonly Queue<Document> _missing = [];
    private long _characters;

    /// <param name="type">The schema's language.</param>
    /// <param name="subject">Its subject or its context, which references without a context are in.</param>
    /// <param name="references">Its own references.</param>
    public ReferenceResolver(SchemaType? type, string subject, IEnumerable<SchemaReference> references)
    {
        _type = type;
        _root = new Document(new SchemaReference("", subject, 0), null);
        Link(_root, references);
    }

    /// <summary>The next version to supply, with the context in its subject. Null once all are there.</summary>
    public SchemaReference? Missing => _missing.TryPeek(out var next) ? next.Reference : null;

    /// <exception cref="InvalidSchemaException">The references exceed a limit.</exception>
    public void Supply(string text, IEnumerable<SchemaReference> references)
    {
        var document = _missing.Dequeue();
        document.Text = text;
        _characters += text.Length;
        if (_characters > SchemaLimits.MaxTotalSize)
        {
            throw TooMany();
        }

        Link(document, references);
    }

    public IReadOnlyList<ResolvedReference> Resolve() => _type == SchemaType.Json ? ResolveByDocument() : ResolveByName();

    /// <summary>Refuses two meanings of a name, unless a schema that includes both has chosen one.</summary>
    /// <exception cref="InvalidSchemaException">There is such a name.</exception>
    public void ValidateAsNew()
    {
        if (_type == SchemaType.Json)
        {
            return;
        }

        var budget = new WorkBudget(SchemaLimits.MaxComparisonSteps, TooMany);
        foreach (var (name, _) in _documents.Keys.CountBy(reference => reference.Name).Where(name => name.Value > 1))
        {
            if (MeaningsOf(name, budget).Distinct().DistinctBy(document => document.Text).ToArray() is [var one, var other, ..])
            {
                throw new InvalidSchemaException(
                    $"'{JsonText.Shorten(name)}' has two meanings: {one}, and {other}. " +
                    "Choose one by adding a reference with this name.");
            }
        }
    }

    private static InvalidSchemaException TooMany() => new(
        $"A schema may refer to at most {SchemaLimits.MaxReferences} others, at most {MaxDepth} deep, " +
        $"with {SchemaLimits.MaxTotalSize} characters in all.");

    private void Link(Document parent, IEnumerable<SchemaReference> references)
    {
        string context = SubjectName.PrefixOf(parent.Reference.Subject);
        var ordered = _type == SchemaType.Json ? references.OrderBy(to => to.Name, StringComparer.Ordinal) : references;
        foreach (var written in ordered)
        {
            bool isQualified = SubjectName.PrefixOf(written.Subject).Length > 0;
            var reference = isQualified ? written : written with { Subject = context + written.Subject };
            if (!_documents.TryGetValue(reference, out var document))
            {
                if (_documents.Count == SchemaLimits.MaxReferences || parent.Depth == MaxDepth)
                {
                    throw TooMany();
                }

                document = new Document(reference, parent) { Position = _documents.Count };
                _documents.Add(reference, document);
                _missing.Enqueue(document);
            }

            parent.Targets.Add(document);
        }
    }

    private ResolvedReference[] ResolveByDocument() =>
    [
        .. _documents.Values.OrderBy(document => document.Position).Select(document => new ResolvedReference(document.Name, document.Text)
        {
            IsIndirect = document.Depth > 1,
            References = [.. document.Targets.Select(target => target.Position)],
        }),
    ];

    /// <summary>One document for each name, after those that it needs.</summary>
    private List<ResolvedReference> ResolveByName()
    {
        Dictionary<string, Document> chosen = [];
        HashSet<string> visited = [];
        List<ResolvedReference> resolved = [];
        AddTargets(_root);
        return resolved;

        void AddTargets(Document parent)
        {
            parent.Targets.ForEach(target => chosen.TryAdd(target.Name, target));
            foreach (string name in parent.Targets.Select(target => target.Name).Where(visited.Add))
            {
                AddTargets(chosen[name]);
                resolved.Add(new ResolvedReference(name, chosen[name].Text));
            }
        }
    }

    /// <summary>The first reference with this name on each path from the schema.</summary>
    private IEnumerable<Document> MeaningsOf(string name, WorkBudget budget)
    {
        HashSet<Document> seen = [];
        Queue<Document> pending = new([_root]);
        while (pending.TryDequeue(out var document))
        {
            budget.Spend(document.Targets.Count);
            if (document.Targets.Find(target => target.Name == name) is { } meaning)
            {
                yield return meaning;
                continue;
            }

            foreach (var target in document.Targets.Where(seen.Add))
            {
                pending.Enqueue(target);
            }
        }
    }

    private sealed class Document(SchemaReference reference, Document? parent)
    {
        public SchemaReference Reference => reference;

        public string Name => reference.Name;

        public int Depth { get; } = parent is null ? 0 : parent.Depth + 1;

        public int Position { get; init; }

        public string Text { get; set; } = "";

        public List<Document> Targets { get; } = [];

        public override string ToString() =>
            $"version {reference.Version} of '{reference.Subject}'" + (Depth > 1 ? $" through {parent}" : "");
    }
}
