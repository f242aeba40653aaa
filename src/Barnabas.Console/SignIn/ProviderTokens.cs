namespace Barnabas.WebConsole.SignIn;

/// <summary>What an identity provider has issued. Not a record, because the values are secrets. Immutable.</summary>
internal sealed class ProviderTokens(string access, string? refresh)
{
    public string Access => access;

    /// <summary>Null if the provider has issued none, or wants the former one to be used again.</summary>
    public string? Refresh => string.IsNullOrEmpty(refresh) ? null : refresh;

    /// <summary>The scopes that the sign-in has granted, separated by spaces; null after a refresh.</summary>
    public string? Scopes { get; init; }
}
