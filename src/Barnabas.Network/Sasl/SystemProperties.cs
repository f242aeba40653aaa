namespace Barnabas.Network.Sasl;

/// <summary>Java's system properties: those given in <c>KAFKA_OPTS</c>, and the built-in ones that JAAS files refer to. Immutable.</summary>
internal sealed class SystemProperties(IReadOnlyDictionary<string, string> given)
{
    /// <summary>The names of the properties that were given.</summary>
    public IEnumerable<string> Names => given.Keys;

    /// <summary>The value of a property; null if it is not set.</summary>
    public string? this[string name] => given.GetValueOrDefault(name) ?? name switch
    {
        "user.home" => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
        "user.name" => Environment.UserName,
        "user.dir" => Environment.CurrentDirectory,
        "/" or "file.separator" => Path.DirectorySeparatorChar.ToString(),
        _ => null,
    };

    /// <summary>Returns the items of a comma-separated property; null if it is not set.</summary>
    public string[]? ListOf(string name) => this[name]?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
