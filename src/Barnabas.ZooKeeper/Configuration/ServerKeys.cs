using System.Globalization;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.ZooKeeper.Configuration;

/// <summary>
/// The keys of <c>zoo.cfg</c>, each of which can also be the system property <c>zookeeper.KEY</c>. Remembers which were read, so that the others can be
/// reported. Every method throws <see cref="SettingException"/> for a value that it cannot use.
/// </summary>
internal sealed class ServerKeys
{
    private const string Prefix = "zookeeper.";

    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly HashSet<string> _asked = [];

    public ServerKeys(IReadOnlyDictionary<string, string> file, IReadOnlyDictionary<string, string> properties)
    {
        Properties = new(properties);
        Add(properties.Where(property => property.Key.StartsWith(Prefix, StringComparison.Ordinal) || property.Key is "jute.maxbuffer" or "znode.container.checkIntervalMs"));
        Add(file);
    }

    public SystemProperties Properties { get; }

    public IEnumerable<string> Unasked => _values.Keys.Except(_asked);

    /// <summary>The keys that have been read, whether they are set or not.</summary>
    public IReadOnlySet<string> Asked => _asked;

    /// <summary>Null if the key is missing or empty.</summary>
    public string? this[string key]
    {
        get
        {
            _asked.Add(key);
            return _values.GetValueOrDefault(key) is { Length: > 0 } value ? value : null;
        }
    }

    public void Add(IEnumerable<KeyValuePair<string, string>> settings)
    {
        foreach ((string key, string value) in settings)
        {
            _values[key.StartsWith(Prefix, StringComparison.Ordinal) ? key[Prefix.Length..] : key] = JavaText.Trim(value);
        }
    }

    public IEnumerable<(string Key, string Value)> Starting(string prefix) =>
        _values.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal) && this[key] is not null).Select(key => (key, _values[key]));

    public string[] List(string key) => this[key]?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    public bool IsOn(string key) => this[key]?.ToLowerInvariant() switch
    {
        "true" or "yes" => true,
        "false" or "no" or null => false,
        _ => throw new SettingException($"{key} is '{SecretText.Redact(_values[key])}': set it to true or false."),
    };

    public int? Number(string key, int least, int max = int.MaxValue)
    {
        if (this[key] is not { } text)
        {
            return null;
        }

        (string digits, NumberStyles style) = text is ['0', 'x', .. var hex] ? (hex, NumberStyles.HexNumber) : (text, NumberStyles.Integer);
        return int.TryParse(digits, style, CultureInfo.InvariantCulture, out int number) && number >= least && number <= max
            ? number
            : throw new SettingException($"{key} is '{SecretText.Redact(text)}': set it to a number from {least} to {max}.");
    }
}
