using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>The schema of a decoded key or value, as an export names it. Only id and message count in an import.</summary>
internal sealed record SchemaLabel(SchemaId Id, string? Message)
{
    public SchemaType? Type { get; init; }

    public string? Subject { get; init; }

    public int? Version { get; init; }
}
