using System.Text.Json;
using static Barnabas.Schemas.Languages.JsonText;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>Turns documents into a graph of <see cref="SchemaNode"/>s. A <c>$ref</c> is looked up among these documents, and is never fetched.</summary>
internal sealed class JsonSchemaParser
{
    /// <summary>A step stands for about a hundred bytes of memory. A subschema of three characters takes several.</summary>
    private const int MaxSteps = 1_000_000;

    private const int BytesPerStep = 100;
    private const int MaxSearchSteps = 20_000_000;
    private const int StepsOfSubschema = 4;
    private const int MaxAddressLength = 2000;

    private static readonly Uri DefaultAddress = new("schema://registry/");

    private readonly WorkBudget _search = new(
        MaxSearchSteps, static () => new InvalidSchemaException("The schema has too many $refs to other documents."));

    private readonly Dictionary<(SchemaLocation Resource, string Name), SchemaLocation> _anchors = [];
    private readonly Queue<(SchemaLocation From, string Keyword, string Target)> _references = [];

    public WorkBudget Budget { get; } = new(
        MaxSteps, static () => new InvalidSchemaException("The schema and its references have too many subschemas and keywords."));

    /// <summary>The first keyword with an invalid value, outside the references. Such keywords are ignored.</summary>
    public string? Flaw { get; private set; }

    public List<SchemaPattern> Patterns { get; } = [];

    /// <summary>The memory of all patterns once they are compiled, including those of references.</summary>
    public long PatternBytes { get; set; }

    /// <summary>An estimate of the graph's memory.</summary>
    public long Bytes => (BytesPerStep * Budget.Spent) + PatternBytes;

    public SchemaNode Parse(JsonElement document, IReadOnlyList<ResolvedReference> references)
    {
        SchemaLocation root = AddDocument(document, "", isReferenced: false);
        List<SchemaDocument> documents = [];
        foreach (ResolvedReference reference in references)
        {
            try
            {
                JsonElement text = ParseSchema(reference.Text, JsonCommentHandling.Disallow);
                documents.Add(AddDocument(text, reference.Name, isReferenced: true).Document);
            }
            catch (InvalidSchemaException error)
            {
                throw new InvalidSchemaException($"The reference '{Shorten(reference.Name)}' is invalid. {error.Message}", error);
            }
        }

        root.Document.References.AddRange(documents.Where((_, index) => !references[index].IsIndirect));
        foreach ((SchemaDocument referrer, ResolvedReference resolved) in documents.Zip(references))
        {
            referrer.References.AddRange(resolved.References.Select(index => documents[index]));
        }

        // From a queue, so that a chain of references needs no stack.
        while (_references.TryDequeue(out (SchemaLocation From, string Keyword, string Target) reference))
        {
            SchemaNode node = reference.From.Node!;
            node.AllOf = [.. node.AllOf, Resolve(reference.From, reference.Keyword, reference.Target, root)];
        }

        return root.Node!;
    }

    /// <summary>Reads a value as a schema. The recursion ends with the document, whose depth is limited.</summary>
    public SchemaNode Read(SchemaLocation location)
    {
        if (location.Node is { } known)
        {
            return known;
        }

        Budget.Spend(StepsOfSubschema);
        location.Node = new SchemaNode { Types = location.Value.ValueKind == JsonValueKind.False ? JsonTypes.None : JsonTypes.All };
        if (location.Value.ValueKind == JsonValueKind.Object)
        {
            ReadObject(location);
        }
        else if (!IsSchema(location.Value))
        {
            Complain(location, "must be a schema: an object, true or false");
        }

        return location.Node;
    }

    public void Complain(SchemaLocation location, string problem)
    {
        if (!location.IsReferenced)
        {
            Flaw ??= $"At {location}, {Show(location.Value)} {problem}.";
        }
    }

    private static bool IsSchema(JsonElement value) => value.ValueKind is JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False;

    private static JsonDraft DraftOf(JsonElement schema, JsonDraft outer) => TextOf(schema, "$schema") switch
    {
        null => outer,
        var name when name.Contains("draft-04", StringComparison.Ordinal) => JsonDraft.Draft4,
        var name when name.Contains("draft-06", StringComparison.Ordinal) || name.Contains("draft-07", StringComparison.Ordinal) => JsonDraft.Draft7,
        var name when name.Contains("/draft/20", StringComparison.Ordinal) => JsonDraft.Modern,
        _ => JsonDraft.Unspecified,
    };

    private static Uri? Combine(Uri address, string relative) =>
        relative.Length <= MaxAddressLength && Uri.TryCreate(address, relative, out Uri? combined) && combined.AbsoluteUri.Length <= MaxAddressLength
            ? combined
            : null;

    private static (string Document, string Fragment) Split(string reference) =>
        reference.Split('#', 2) is [string document, string fragment] ? (document, Uri.UnescapeDataString(fragment)) : (reference, "");

    private SchemaLocation AddDocument(JsonElement document, string name, bool isReferenced)
    {
        if (!IsSchema(document))
        {
            throw new InvalidSchemaException($"A JSON Schema is an object, true or false, not {Show(document)}.");
        }

        Uri address = Combine(DefaultAddress, Split(name).Document) ?? DefaultAddress;
        SchemaLocation root = new(document, name, address, DraftOf(document, JsonDraft.Unspecified), isReferenced, Budget)
        {
            Document = new SchemaDocument(name, address),
        };
        root.Document.Root = root;
        Read(root);
        return root;
    }

    private void ReadObject(SchemaLocation location)
    {
        // Up to draft 7, a reference replaces the keywords beside it.
        bool isOnlyReference = location.Draft != JsonDraft.Modern && TextOf(location.Value, "$ref") is not null;
        if (!isOnlyReference || location.Resource == location || location.Draft == JsonDraft.Unspecified)
        {
            Identify(location);
        }

        foreach (string keyword in (string[])["$ref", "$dynamicRef", "$recursiveRef"])
        {
            if (TextOf(location.Value, keyword) is { } target)
            {
                _references.Enqueue((location, keyword, target));
            }
            else if (location.Children.TryGetValue(keyword, out SchemaLocation? other))
            {
                Complain(other, "must be a string");
            }
        }

        KeywordReader keywords = new(this, location);
        keywords.ReadAnnotations(location.Node!);
        if (!isOnlyReference)
        {
            keywords.ReadAssertions(location.Node!);
        }
    }

    private void Identify(SchemaLocation location)
    {
        string? id = TextOf(location.Value, "$id") ?? (location.Draft is JsonDraft.Draft4 or JsonDraft.Unspecified ? TextOf(location.Value, "id") : null);
        (string document, string fragment) = Split(id ?? "");
        if (document.Length > 0 && Combine(location.Address, document) is { } address)
        {
            Budget.Spend(address.AbsoluteUri.Length / 16);
            location.BeginResource(address, DraftOf(location.Value, location.Draft));
            location.Document.Resources.TryAdd(address.AbsoluteUri, location);
        }

        foreach (string? anchor in (string?[])[fragment, TextOf(location.Value, "$anchor"), TextOf(location.Value, "$dynamicAnchor")])
        {
            if (!string.IsNullOrEmpty(anchor))
            {
                _anchors.TryAdd((location.Resource, anchor), location);
            }
        }
    }

    private SchemaNode Resolve(SchemaLocation from, string keyword, string reference, SchemaLocation root)
    {
        Budget.Spend(from.Address.AbsoluteUri.Length / 256);
        (string document, string fragment) = Split(reference);
        SchemaLocation? resource = document.Length == 0 ? from.Resource : FindDocument(from, document, root);
        if (resource is null && Combine(DefaultAddress, document) is { Host: "json-schema.org" })
        {
            // A value that is itself a schema. We have no copy of the meta-schemas, and do not check it.
            return new SchemaNode();
        }

        SchemaLocation? found = resource is null
            ? Visible(from, root).FirstOrDefault(other => other.Name == reference)?.Root
            : Find(resource, fragment);
        SchemaLocation target = found ?? throw new InvalidSchemaException(
            $"At {from}, the {keyword} '{Shorten(reference)}' "
            + (resource is null
                ? "is not among the schema's references. URLs and files are never read: register that schema, and add a reference with this name."
                : "points to nothing."));

        // A dynamic reference goes to the outermost schema with its anchor. Only the root is considered, so that the graph is the same for every value.
        if (keyword != "$ref" && Find(root, fragment) is { } outer && IsDynamicAnchor(target) && IsDynamicAnchor(outer))
        {
            target = outer;
        }

        if (target == from)
        {
            Complain(from, "refers to itself");
        }

        return Read(target);

        bool IsDynamicAnchor(SchemaLocation location) => keyword == "$dynamicRef"
            ? location.Children.GetValueOrDefault("$dynamicAnchor")?.Value is { ValueKind: JsonValueKind.String } name && name.ValueEquals(fragment)
            : location.Children.GetValueOrDefault("$recursiveAnchor")?.Value.ValueKind == JsonValueKind.True;
    }

    /// <summary>A document's own ids and references come first, so that it means the same wherever it is used.</summary>
    private SchemaLocation? FindDocument(SchemaLocation from, string name, SchemaLocation root)
    {
        string? address = Combine(from.Address, name)?.AbsoluteUri;
        string? plainAddress = Combine(DefaultAddress, name)?.AbsoluteUri;
        List<SchemaDocument> own = from.Document.References;
        _search.Spend(own.Count / 4);
        return from.Document.Resources.GetValueOrDefault(address ?? "")
            ?? own.Find(other => other.Name == name)?.Root
            ?? own.Select(other => other.Find(address) ?? other.Find(plainAddress)).FirstOrDefault(found => found is not null)
            ?? Visible(from, root).Select(other => other.Name == name ? other.Root : other.Find(address)).FirstOrDefault(found => found is not null);
    }

    /// <summary>Other registries also let a document use the references of other documents, and stored schemas rely on it.</summary>
    private IEnumerable<SchemaDocument> Visible(SchemaLocation from, SchemaLocation root) =>
        from.Document.Reachable(_search).Concat(root.Document.Reachable(_search));

    private SchemaLocation? Find(SchemaLocation resource, string fragment) =>
        fragment.Length == 0 || fragment[0] == '/' ? resource.Find(fragment) : _anchors.GetValueOrDefault((resource, fragment));
}
