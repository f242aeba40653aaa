namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Marks the failure to read a value whose type the application does not know. The exception keeps its own type, which
/// programs catch and dead letters name. Stateless.
/// </summary>
internal static class UnknownType
{
    private const string Key = "Barnabas.UnknownType";
    private const int MaxNameLength = 200;

    public static InvalidDataException Failure(string name, IEnumerable<string> known)
    {
        var failure = new InvalidDataException($"Its type '{Shorten(name)}' is not one of {string.Join(", ", known)}. "
            + "In a hosted service, add a handler for it, or call SkipUnknownTypes.");
        Mark(failure, name);
        return failure;
    }

    public static void Mark(Exception failure, string name) => failure.Data[Key] = Shorten(name);

    /// <summary>Null if the failure has another cause.</summary>
    public static string? NameIn(Exception? failure) => failure?.Data[Key] as string;

    private static string Shorten(string name) => name[..Math.Min(name.Length, MaxNameLength)];
}
