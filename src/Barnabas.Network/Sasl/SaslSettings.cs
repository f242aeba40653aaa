using System.Globalization;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;
using Barnabas.Threading;

namespace Barnabas.Network.Sasl;

/// <summary>The settings of one mechanism, in a client or on a broker's listener. Immutable.</summary>
internal sealed class SaslSettings
{
    /// <summary>One of <see cref="SaslMechanisms"/>.</summary>
    public required string Mechanism { get; init; }

    /// <summary>The key that chose the mechanism, for messages.</summary>
    public required string MechanismKey { get; init; }

    public required JaasEntry Jaas { get; init; }

    /// <summary>Returns the value of one of Kafka's keys, else its default, else null.</summary>
    public required Func<string, string?> Values { private get; init; }

    public required SystemProperties Properties { get; init; }

    public required TimeProvider Time { get; init; }

    public Threads Threads { get; init; } = Threads.System;

    /// <summary>The value of a key; null if it is empty.</summary>
    public string? this[string key] => JavaText.Trim(Values(key) ?? "") is { Length: > 0 } value ? value : null;

    /// <exception cref="SettingException">The value is not a number.</exception>
    public double? Number(string key) => this[key] is not { } text ? null
        : double.TryParse(text, CultureInfo.InvariantCulture, out double number) ? number
        : throw new SettingException($"{key} is '{text}': set it to a number.");

    /// <summary>Returns the simple name of the Kafka class that a key names; null if the key is not set.</summary>
    /// <exception cref="SettingException">The class is not one whose behavior is built in.</exception>
    public string? BuiltInClass(string key, params string[] known)
    {
        if (this[key] is not { } name)
        {
            return null;
        }

        string simple = name[(name.LastIndexOf('.') + 1)..];
        return name.StartsWith("org.apache.kafka.", StringComparison.Ordinal) && known.Contains(simple)
            ? simple
            : throw new SettingException($"{key} is {name}, a Java class that cannot run here: remove the key to use the built-in {Mechanism}.");
    }
}
