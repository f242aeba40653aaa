namespace Barnabas.Schemas.Languages;

/// <summary>A schema that another one refers to.</summary>
/// <param name="Name">The Avro type, the Protobuf import or the JSON <c>$ref</c> by which it is known.</param>
/// <param name="Text">The schema as it was registered.</param>
internal sealed record ResolvedReference(string Name, string Text)
{
    /// <summary>JSON Schema only: whether the schema reaches this one only through others.</summary>
    public bool IsIndirect { get; init; }

    /// <summary>JSON Schema only: the positions of its own references in the list that it is part of.</summary>
    public IReadOnlyList<int> References { get; init; } = [];
}
