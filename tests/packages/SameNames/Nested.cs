using static Shop.Formats.Csv;

namespace Shop.Formats;

public static class Csv
{
    public const char Opening = '{';

    public sealed record class Serializers(string Name);
}

/// <summary>Imports a nested type that has the name of a type of Barnabas.</summary>
public sealed record Export(Serializers Serializers);
