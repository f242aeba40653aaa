using System.Globalization;
using Barnabas.Client.Errors;
using Barnabas.Network.Security;

namespace Barnabas.Client.Configuration;

/// <summary>One configuration key of Kafka's clients. Immutable.</summary>
public sealed record ClientKey(string Name, ClientKeyType Type)
{
    public ClientKind Clients { get; init; } = ClientKind.All;

    /// <summary>The default; null if there is none.</summary>
    public string? Default { get; init; }

    public AllowedValues Allowed { get; init; } = AllowedValues.Any;

    public KeySupport Support { get; init; }

    /// <summary>The description, in one line.</summary>
    public string Doc { get; init; } = "";

    public bool IsSecret => Type == ClientKeyType.Password;

    /// <summary>The defaults of the clients that do not use <see cref="Default"/>.</summary>
    internal OtherDefault[] OtherDefaults { get; init; } = [];

    /// <summary>Other names for a value in librdkafka or Confluent.Kafka.</summary>
    internal (string Text, string Value)[] Synonyms { get; init; } = [];

    public string? DefaultOf(ClientKind client) => Array.Find(OtherDefaults, other => other.Client == client) is { } other ? other.Value : Default;

    /// <summary>
    /// Converts a value to Kafka's spelling, for example <c>ReadCommitted</c> to <c>read_committed</c>. An unknown value is returned unchanged.
    /// </summary>
    internal string Spell(string value) =>
        Array.Find(Synonyms, synonym => synonym.Text.Equals(value, StringComparison.OrdinalIgnoreCase)).Value ?? Allowed.Spell(value);

    /// <summary>Checks the type and range of a value.</summary>
    /// <exception cref="ClientConfigurationException">The key does not accept the value.</exception>
    public void Check(string value)
    {
        if (!IsOfType(value))
        {
            throw Refuse(value, TypeText);
        }

        if (!Allowed.Allows(value))
        {
            throw Refuse(value, Allowed.Description);
        }
    }

    public ClientConfigurationException Refuse(string value, string allowed) =>
        new($"{Name} is {(IsSecret ? "a secret that cannot be used" : $"'{SecretText.Redact(value)}'")}; allowed is {allowed}.");

    private string TypeText => Type switch
    {
        ClientKeyType.Boolean => "true or false",
        ClientKeyType.Short => "a whole number of 16 bits",
        ClientKeyType.Int => "a whole number of 32 bits",
        ClientKeyType.Long => "a whole number of 64 bits",
        ClientKeyType.Double => "a number",
        _ => "text",
    };

    private bool IsOfType(string value) => Type switch
    {
        ClientKeyType.Boolean => bool.TryParse(value, out _),
        ClientKeyType.Short => short.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
        ClientKeyType.Int => int.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
        ClientKeyType.Long => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
        ClientKeyType.Double => double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out _),
        _ => true,
    };
}
