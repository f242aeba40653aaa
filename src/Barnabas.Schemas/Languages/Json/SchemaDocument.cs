namespace Barnabas.Schemas.Languages.Json;

/// <summary>A registered JSON Schema while it is parsed, with the references that count in it.</summary>
/// <param name="name">The name of the reference to it. Empty for the schema itself.</param>
/// <param name="address">That name as an absolute address.</param>
internal sealed class SchemaDocument(string name, Uri address)
{
    public string Name => name;

    public Uri Address => address;

    public SchemaLocation? Root { get; set; }

    /// <summary>Its subschemas that have an <c>$id</c>, by absolute address.</summary>
    public Dictionary<string, SchemaLocation> Resources { get; } = new(StringComparer.Ordinal);

    public List<SchemaDocument> References { get; } = [];

    public SchemaLocation? Find(string? wanted) =>
        wanted == address.AbsoluteUri ? Root : Resources.GetValueOrDefault(wanted ?? "");

    /// <summary>This document and all that it refers to, the nearest first.</summary>
    public IEnumerable<SchemaDocument> Reachable(WorkBudget budget)
    {
        List<SchemaDocument> found = [this];
        HashSet<SchemaDocument> seen = [this];
        for (int index = 0; index < found.Count; index++)
        {
            yield return found[index];
            budget.Spend(1 + found[index].References.Count);
            found.AddRange(found[index].References.Where(seen.Add));
        }
    }
}
