using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using static Barnabas.Broker.Configuration.Definitions.SaslConfigs;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// Reads the SASL settings under one listener name: for this node's own listener, and for its logins to the same listener on other nodes. Immutable.
/// </summary>
internal sealed class ListenerSasl(BrokerOptions options, string name)
{
    private readonly BrokerConfiguration _configuration = options.Configuration;
    private readonly ListenerSettings _settings = options.Configuration.OfListener(name);
    private readonly SystemProperties _properties = new(options.SystemProperties);

    public string Name => name;

    public bool IsOfControllers => _configuration.ControllerListenerNames.Contains(name);

    /// <summary>Whether other nodes log in to this listener.</summary>
    public bool IsBetweenNodesOf(ClusterImage cluster) =>
        IsOfControllers || (name == _configuration.InterBrokerListenerName && HasPeers(_configuration, cluster));

    public string[] Enabled =>
        [.. ConfigValue.ParseList(_settings.Text(SaslEnabledMechanisms.Name)!)
            .Select(mechanism => SaslMechanisms.Require(_settings.NameOf(SaslEnabledMechanisms.Name), mechanism))
            .Distinct()];

    /// <summary>A JAAS key that is set without the prefix of a mechanism, and so has no effect; null if there is none.</summary>
    public string? IgnoredJaasKey =>
        _settings.Text(SaslJaasConfig.Name) is null ? null : _settings.NameOf(SaslJaasConfig.Name);

    /// <summary>The values that may change while the node runs. They include passwords.</summary>
    public IEnumerable<string?> DynamicValues => Enabled.SelectMany(mechanism =>
        new[]
        {
            mechanism,
            _settings.NameOf(SaslJaasConfig.Name, mechanism),
            _settings.Text(SaslJaasConfig.Name, mechanism),
            _settings.Text(SaslKerberosPrincipalToLocalRules.Name, mechanism),
        });

    private string[] Sections => [$"{name.ToLowerInvariant()}.KafkaServer", "KafkaServer"];

    private bool LogsIn => _settings.Protocol.HasSasl && (IsOfControllers || _configuration.IsBroker);

    private string LoginMechanismKey => IsOfControllers ? SaslMechanismControllerProtocol.Name : SaslMechanismInterBrokerProtocol.Name;

    /// <summary>The file of a broker that is also the only controller does not say whether other brokers have joined.</summary>
    public static bool HasPeers(BrokerConfiguration node, ClusterImage cluster) => node.ExpectsOtherNodes || cluster.Brokers.Count > 1;

    /// <summary>Returns the SCRAM users as which a node logs in to the controllers and to other brokers.</summary>
    public static string[] ScramUsersOf(BrokerOptions options)
    {
        BrokerConfiguration node = options.Configuration;
        var listeners = node.ControllerListenerNames.Take(1).Append(node.InterBrokerListenerName);
        return [.. listeners.Select(listener => new ListenerSasl(options, listener).FindScramLogin()?.Jaas["username"]).OfType<string>().Distinct()];
    }

    public string JaasKey(string mechanism) =>
        ConfigTable.OfListener(name, $"{mechanism.ToLowerInvariant()}.{SaslJaasConfig}");

    public JaasEntry? FindJaas(string mechanism) =>
        JaasLookup.Find(mechanism, JaasKey(mechanism), _configuration.TextOf(JaasKey(mechanism)), _properties, Sections);

    /// <summary>All entries that the mechanism's key or the listener's section has, for any module.</summary>
    public List<JaasEntry> AllJaas(string mechanism) =>
        JaasLookup.FindAll(JaasKey(mechanism), _configuration.TextOf(JaasKey(mechanism)), _properties, Sections);

    public SaslSettings SettingsOf(string mechanism, string? mechanismKey = null) => new()
    {
        Mechanism = mechanism,
        MechanismKey = _settings.NameOf(mechanismKey ?? SaslEnabledMechanisms.Name),
        Jaas = FindJaas(mechanism) ?? JaasEntry.Empty(mechanism, JaasKey(mechanism)),
        Values = key => ConfigTable.Broker.TryFind(key, out _) ? _settings.Text(key, mechanism) : null,
        Properties = _properties,
        Time = options.Time,
        Threads = options.Threads,
    };

    /// <summary>Returns this node's login to the listener on other nodes; null if it needs none.</summary>
    /// <exception cref="ConfigurationException">The settings are incomplete.</exception>
    public SaslLogin? CreateLogin()
    {
        if (!LogsIn)
        {
            return null;
        }

        string key = LoginMechanismKey;
        try
        {
            string mechanism = SaslMechanisms.Require(key, _settings.Text(key)!);
            return Enabled.Contains(mechanism) || !_configuration.Listeners.Any(listener => listener.Name == name)
                ? SaslLogin.Of(SettingsOf(mechanism, key))
                : throw new SettingException($"{key} is {mechanism}, which is not in {_settings.NameOf(SaslEnabledMechanisms.Name)}: "
                    + (Enabled.Length == 0 ? "add it there." : $"set it to {string.Join(" or ", Enabled)}."));
        }
        catch (SettingException e)
        {
            // A single node has nobody to log in to.
            return _configuration.ExpectsOtherNodes ? throw new ConfigurationException(e.Message) : null;
        }
    }

    /// <summary>Returns this node's login to the listener on other nodes; null unless that login uses SCRAM.</summary>
    public (string Mechanism, JaasEntry Jaas)? FindScramLogin()
    {
        string? mechanism = LogsIn ? SaslMechanisms.Find(_settings.Text(LoginMechanismKey)!) : null;
        try
        {
            return mechanism is SaslMechanisms.ScramSha256 or SaslMechanisms.ScramSha512 && FindJaas(mechanism) is { } jaas
                ? (mechanism, jaas)
                : null;
        }
        catch (SettingException) when (!_configuration.ExpectsOtherNodes)
        {
            // As in CreateLogin, a single node needs no login.
            return null;
        }
    }
}
