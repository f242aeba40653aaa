namespace Barnabas.Tools.Configs;

/// <summary>An entity that a command applies to. Immutable.</summary>
/// <param name="Type">One of <see cref="EntityType"/>.</param>
/// <param name="Name">The name, null for all entities of the type, or empty for the type's default.</param>
internal sealed record ConfigEntity(string Type, string? Name)
{
    public bool IsNamed => Name is { Length: > 0 };

    public bool IsDefault => Name is { Length: 0 };
}
