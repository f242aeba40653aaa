using Barnabas.Schemas.Languages;

namespace Barnabas.Operations.Decoding;

/// <summary>The schema that a key or a value names, as far as the registry tells, and either the decoded JSON or the reason why there is none.</summary>
internal sealed record SchemaReading(int? Id, Guid? Guid, SchemaType? Type, string? Subject, int? Version)
{
    /// <summary>The Protobuf message.</summary>
    public string? Message { get; init; }

    /// <summary>Text, because a browser would round 64-bit numbers.</summary>
    public string? Json { get; init; }

    /// <summary>Whether a preview has only the beginning of <see cref="Json"/>.</summary>
    public bool IsCut { get; init; }

    public string? Fault { get; init; }
}
