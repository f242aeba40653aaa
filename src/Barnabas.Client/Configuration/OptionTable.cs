using Barnabas.Client.Configuration.Librdkafka;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Java;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Configuration;

/// <summary>Converts between the options of one kind of client and Kafka's properties. Immutable.</summary>
internal sealed class OptionTable<TOptions>
    where TOptions : ClientOptions
{
    private readonly ClientKind _client;
    private readonly TOptions _standard;
    private readonly Dictionary<string, OptionBinding<TOptions>> _bindings;

    /// <param name="client">The kind of client.</param>
    /// <param name="standard">Options that hold every default.</param>
    /// <param name="own">The bindings that only this kind of client has.</param>
    public OptionTable(ClientKind client, TOptions standard, params IEnumerable<OptionBinding<TOptions>> own)
    {
        _client = client;
        _standard = standard;
        _bindings = CommonBindings.Of<TOptions>().Concat(own).ToDictionary(static binding => binding.Key, StringComparer.Ordinal);
    }

    /// <summary>The names of the keys that correspond to a property of the options.</summary>
    public IReadOnlyCollection<string> Keys => _bindings.Keys;

    /// <summary>
    /// Creates options from properties with Kafka's or librdkafka's names in any spelling (<c>linger.ms</c>, <c>LingerMs</c>, <c>queue.buffering.max.ms</c>).
    /// If a key repeats, the last value wins. Like Kafka's clients, logs the names of keys that are unknown or have no effect.
    /// </summary>
    /// <exception cref="ClientConfigurationException">A value is not accepted, or a key is not supported and ignoring it would be dangerous.</exception>
    public TOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? logging)
    {
        try
        {
            return Read([.. properties.Select(pair => new Setting(pair.Key, KeyNames.Find(_client, pair.Key) ?? pair.Key, pair.Value))], logging);
        }
        catch (SettingException e)
        {
            throw new ClientConfigurationException(e.Message);
        }
    }

    private TOptions Read(List<Setting> all, ILoggerFactory? logging)
    {
        var providers = new ConfigProviders(key => all.FindLast(setting => setting.Name == key)?.Value);
        Setting Provided(Setting setting, bool isNeeded) =>
            setting with { Value = JavaText.Trim(isNeeded ? providers.Resolve(setting.Given, setting.Value) : setting.Value) };

        // The protocol comes first, because secrets that it does not need may be missing on this machine.
        List<Setting> given = [.. all.Where(static setting => !ConfigProviders.Owns(setting.Name)).Select(setting => Provided(setting, setting.Name == SecuritySettings.ProtocolKey))];
        given = LibrdkafkaValues.Translate(given);

        // These are set aside early: a line of a private key that happens to begin with "ssl" would be named as a TLS setting.
        List<string> unknown = [.. given.Where(IsStrayLine).Select(static setting => setting.Given)];
        given.RemoveAll(IsStrayLine);
        List<string> idle = SecuritySettings.RemoveUnneeded(_client, given);
        given = given.ConvertAll(setting => Provided(setting, ClientKeys.Knows(_client, setting.Name)));
        new LibrdkafkaSasl(given).Translate();
        LibrdkafkaSettings librdkafka = new(_client, given);
        List<Setting> settings = librdkafka.Read();
        idle.AddRange(librdkafka.Idle);
        TOptions options = _standard;
        foreach (Setting setting in settings)
        {
            if (ClientKeys.Find(_client, setting.Name) is not { } key)
            {
                Sort(setting, unknown, idle);
                continue;
            }

            string value = key.Spell(setting.Value);
            (key with { Name = setting.Label }).Check(value);
            if (_bindings.TryGetValue(key.Name, out var binding))
            {
                options = binding.Set(options, value);
            }
            else if (!value.Equals(key.DefaultOf(_client) ?? "", StringComparison.OrdinalIgnoreCase))
            {
                RefuseOrIgnore(key, value, idle);
            }
        }

        if (logging is not null)
        {
            options = (TOptions)((ClientOptions)options with { Logging = logging });
        }

        string? listed = unknown.Count == 0 ? null : UnknownKeys.List(
            all.Select(static setting => KeyValuePair.Create(setting.Given, setting.Value)), unknown, ClientKeys.Of(_client).Select(static key => key.Name));
        Warn(options.Logging.CreateLogger<TOptions>(), listed, idle, librdkafka.WithoutCounterpart);
        return options;
    }

    /// <summary>Returns the properties that differ from their defaults, under Kafka's names.</summary>
    public IReadOnlyDictionary<string, string> ToProperties(TOptions options) => _bindings.Values
        .Select(binding => (binding.Key, Value: binding.Get(options), Standard: binding.IsExplicit?.Invoke(options) == true ? null : binding.Get(_standard)))
        .Where(static pair => pair.Value is not null && pair.Value != pair.Standard)
        .OrderBy(static pair => pair.Key, StringComparer.Ordinal)
        .ToDictionary(static pair => pair.Key, static pair => pair.Value!, StringComparer.Ordinal);

    /// <summary>Checks each value on its own, not how values fit together.</summary>
    /// <exception cref="ClientConfigurationException">A value is not accepted; the message names the key, the value and what is allowed.</exception>
    public void Check(TOptions options)
    {
        foreach (var binding in _bindings.Values)
        {
            if (ClientKeys.Find(_client, binding.Key) is { } key && binding.Get(options) is { } value)
            {
                key.Check(value);
            }
        }
    }

    /// <summary>Checks the options, and logs those that differ from their defaults; at Debug, all of them. Secrets are hidden.</summary>
    /// <exception cref="ClientConfigurationException">A value is not accepted.</exception>
    public void Start(TOptions options, ILogger logger)
    {
        Check(options);
        if (logger.IsEnabled(LogLevel.Information))
        {
            // A value may have several lines, such as a certificate.
            ConfigurationLog.Starts(logger, _client, ClientSoftware.Version, OptionText.Of(this, options).ReplaceLineEndings(" "));
        }

        if (logger.IsEnabled(LogLevel.Debug))
        {
            ConfigurationLog.Resolved(logger, _client, string.Concat(Resolved(options).Select(static pair => $"\n    {pair.Key} = {pair.Value}")));
        }
    }

    /// <summary>Returns all properties and their values for display, with secrets hidden.</summary>
    public IEnumerable<KeyValuePair<string, string>> Resolved(TOptions options) => _bindings.Values
        .OrderBy(static binding => binding.Key, StringComparer.Ordinal)
        .Select(binding => KeyValuePair.Create(
            binding.Key,
            binding.Get(options) is not { } value ? "null" : ClientKeys.Find(_client, binding.Key)!.IsSecret ? SecretText.Hidden : SecretText.Redact(value)));

    private static bool IsStrayLine(Setting setting) => !setting.Value.AsSpan().ContainsAnyExcept('=') && !KeyNames.IsOfOthers(setting.Given);

    /// <summary>Sorts a setting that this client has no key for into one of the lists, or rejects it if it asks for TLS or SASL.</summary>
    private void Sort(Setting setting, List<string> unknown, List<string> idle)
    {
        if (LibrdkafkaKeys.IsOfSecurity(Spelling.Plain(setting.Given)))
        {
            if (SecuritySettings.AsksForSomething(_client, setting))
            {
                throw NotProtected(setting.Given, "");
            }

            idle.Add(setting.Given);
        }
        else if (KeyNames.IsOfOthers(setting.Given))
        {
            idle.Add(setting.Given);
        }
        else
        {
            unknown.Add(setting.Given);
        }
    }

    private static void RefuseOrIgnore(ClientKey key, string value, List<string> idle)
    {
        switch (key.Support)
        {
            case KeySupport.Refused:
            case var _ when JavaTlsOptions.NamesOtherProvider(key.Name, value):
                throw NotProtected(key.Name, key.IsSecret ? "" : $" to '{SecretText.Redact(value)}'");
            case KeySupport.SetInCode:
                throw new ClientConfigurationException($"{key.Name} is '{SecretText.Redact(value)}', the name of a Java class: set the object in code instead.");
            default:
                idle.Add(key.Name);
                break;
        }
    }

    private static ClientConfigurationException NotProtected(string name, string value) =>
        new($"{name} is set{value}: this client does not support that key, and ignoring it could weaken the protection. Remove it.");

    private static void Warn(ILogger logger, string? unknown, List<string> idle, List<(string Name, string Instead)> withoutCounterpart)
    {
        if (unknown is not null)
        {
            ConfigurationLog.Unknown(logger, unknown);
        }

        if (idle.Count > 0)
        {
            ConfigurationLog.WithoutEffect(logger, string.Join(", ", idle));
        }

        foreach (var (name, instead) in withoutCounterpart)
        {
            ConfigurationLog.OnlyInLibrdkafka(logger, name, instead);
        }
    }
}
