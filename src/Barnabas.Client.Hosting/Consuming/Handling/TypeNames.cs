namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>The names of types in records' headers. Pure.</summary>
internal static class TypeNames
{
    /// <summary>
    /// Drops the assembly from a name such as <c>Shop.Paid, Shop, Version=1.0.0.0</c>, which changes with the sender's
    /// releases. The arguments of a generic type stay.
    /// </summary>
    public static string WithoutAssembly(string name)
    {
        int comma = name.IndexOf(", ", name.LastIndexOf(']') + 1, StringComparison.Ordinal);
        return comma < 0 ? name : name[..comma];
    }
}
