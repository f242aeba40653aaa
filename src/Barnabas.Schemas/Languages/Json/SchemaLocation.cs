using System.Globalization;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Json;

internal enum JsonDraft
{
    Draft4,

    /// <summary>Also draft 6, which it only adds to.</summary>
    Draft7,

    /// <summary>Draft 7, as other registries assume, and the keywords of later drafts.</summary>
    Unspecified,

    /// <summary>2019-09 and 2020-12.</summary>
    Modern,
}

/// <summary>A value in a schema's document while it is parsed: what a JSON pointer points to.</summary>
internal sealed class SchemaLocation
{
    private readonly SchemaLocation? _parent;
    private readonly string _step;
    private readonly WorkBudget _budget;
    private OrderedDictionary<string, SchemaLocation>? _children;

    /// <summary>The root of a document.</summary>
    public SchemaLocation(JsonElement value, string name, Uri address, JsonDraft draft, bool isReferenced, WorkBudget budget)
    {
        budget.Spend();
        (Value, _step, Address, Draft, IsReferenced, Resource, _budget) = (value, name, address, draft, isReferenced, this, budget);
    }

    private SchemaLocation(JsonElement value, string step, SchemaLocation parent)
        : this(value, step, parent.Address, parent.Draft, parent.IsReferenced, parent._budget)
    {
        _parent = parent;
        Resource = parent.Resource;
    }

    public required SchemaDocument Document { get; init; }

    public JsonElement Value { get; }

    public bool IsReferenced { get; }

    /// <summary>The base of relative references. It is only ever a name.</summary>
    public Uri Address { get; private set; }

    public JsonDraft Draft { get; private set; }

    /// <summary>The nearest schema with an <c>$id</c>, or the document: where pointers and anchors start.</summary>
    public SchemaLocation Resource { get; private set; }

    /// <summary>Set once the value has been read as a schema.</summary>
    public SchemaNode? Node { get; set; }

    /// <summary>The members of an object or the items of an array.</summary>
    public OrderedDictionary<string, SchemaLocation> Children => _children ??= new(
        Value.ValueKind switch
        {
            JsonValueKind.Object => JsonText.Members(Value).Select(member => Child(member.Key, member.Value)),
            JsonValueKind.Array => Value.EnumerateArray().Select((item, index) => Child(index.ToString(CultureInfo.InvariantCulture), item)),
            _ => [],
        },
        StringComparer.Ordinal);

    public void BeginResource(Uri address, JsonDraft draft)
    {
        (Address, Draft, Resource) = (address, draft, this);
        _children = null;
    }

    /// <summary>Follows a JSON pointer, such as <c>/$defs/line</c>.</summary>
    public SchemaLocation? Find(string pointer) => pointer.Split('/').Skip(1).Aggregate(
        (SchemaLocation?)this,
        static (location, step) =>
            location?.Children.GetValueOrDefault(step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)));

    public override string ToString() => _parent is null ? $"{JsonText.Shorten(_step)}#" : $"{_parent}/{JsonText.Shorten(_step)}";

    private KeyValuePair<string, SchemaLocation> Child(string step, JsonElement value) =>
        new(step, new SchemaLocation(value, step, this) { Document = Document });
}
