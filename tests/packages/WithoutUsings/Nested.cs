global using static Shop.Limits;

namespace Shop;

/// <summary>A private nested type is not imported, and this class needs no import for its own, so neither costs a using.</summary>
public static class Limits
{
    public static Serializers Default { get; } = new();

    public sealed record Serializers;

    private sealed record Headers;
}
