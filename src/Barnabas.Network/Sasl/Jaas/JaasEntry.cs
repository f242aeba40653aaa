using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.Jaas;

/// <summary>
/// One login module with its options. Not a record, because the options hold passwords. Immutable. <paramref name="module"/> is the Java class, and
/// <paramref name="source"/> is the key or file that holds the entry, for messages.
/// </summary>
internal sealed class JaasEntry(string module, IReadOnlyDictionary<string, string> options, string source)
{
    public string Module { get; } = module;

    public string Source { get; } = source;

    public string? this[string option] => options.GetValueOrDefault(option);

    /// <summary>Stands in for an entry that is not given, because some mechanisms need no options.</summary>
    public static JaasEntry Empty(string mechanism, string key) => new(SaslMechanisms.ModuleOf(mechanism), new Dictionary<string, string>(), key);

    /// <summary>Writes an entry for a mechanism as <c>sasl.jaas.config</c> holds it. Options without a value are left out.</summary>
    public static string Format(string mechanism, params IEnumerable<(string Name, string? Value)> options) =>
        $"{SaslMechanisms.ModuleOf(mechanism)} required{string.Concat(options.Where(static option => option.Value is not null).Select(static option => $" {option.Name}={Quote(option.Value!)}"))};";

    public bool IsTrue(string option) => "true".Equals(this[option], StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the options whose names begin with a prefix, under the rest of their names.</summary>
    public Dictionary<string, string> WithPrefix(string prefix) => options
        .Where(option => option.Key.StartsWith(prefix, StringComparison.Ordinal))
        .ToDictionary(option => option.Key[prefix.Length..], static option => option.Value, StringComparer.Ordinal);

    /// <exception cref="SettingException">The option is missing or empty.</exception>
    public string Require(string option) => this[option] is { Length: > 0 } value
        ? value
        : throw new SettingException($"{Source} has no {option} to log in with: write it as {Module} required {option}=\"...\" ...;");

    private static string Quote(string value) => $"\"{value.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n").Replace("\r", "\\r")}\"";
}
