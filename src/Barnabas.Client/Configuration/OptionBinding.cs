namespace Barnabas.Client.Configuration;

/// <summary>Connects a configuration key to a property of the options. Immutable.</summary>
/// <param name="Key">The key's name.</param>
/// <param name="Get">Returns the property as text; null if it is not set.</param>
/// <param name="Set">Returns the options with the property parsed from a text that the key accepts.</param>
internal sealed record OptionBinding<TOptions>(string Key, Func<TOptions, string?> Get, Func<TOptions, string, TOptions> Set)
    where TOptions : ClientOptions
{
    /// <summary>Whether the key is set, for a key whose default value has another effect once it is set.</summary>
    public Func<TOptions, bool>? IsExplicit { get; init; }
}
