using System.Security.Cryptography.X509Certificates;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using static Barnabas.Broker.Configuration.Definitions.TlsConfigs;

namespace Barnabas.Broker.Tls;

/// <summary>
/// The loaded key and trust stores of one listener, for its own connections and for connections to the same listener on other nodes. Immutable.
/// </summary>
internal sealed class ListenerTls
{
    private readonly BrokerConfiguration _configuration;
    private readonly ListenerSettings _listener;
    private readonly TlsSettings _settings;
    private readonly TlsTrust _trust;
    private readonly string? _fileVersions;

    /// <exception cref="SettingException">A store cannot be used.</exception>
    /// <exception cref="ConfigurationException">A value is invalid.</exception>
    public ListenerTls(BrokerConfiguration configuration, string name, SystemProperties? properties = null)
    {
        _configuration = configuration;
        _listener = configuration.OfListener(name);
        _settings = SettingsOf(_listener, properties);
        if (_settings[SslEngineFactoryClass.Name] is { } engine
            && !engine.EndsWith(".DefaultSslEngineFactory", StringComparison.Ordinal))
        {
            throw new SettingException(
                $"{_listener.NameOf(SslEngineFactoryClass.Name)} is {engine}, and Java classes cannot be loaded: remove the key, and name the stores instead.");
        }

        if (configuration.TextOf(SecurityConfigs.SecurityProviders.Name) is { Length: > 0 })
        {
            throw new SettingException(
                $"{SecurityConfigs.SecurityProviders} is set, and Java classes cannot be loaded: remove the key, and name the stores instead.");
        }

        _fileVersions = _settings.FileVersions();
        Identity = TlsIdentity.Load(_settings);
        _trust = TlsTrust.Load(_settings);
        ClientAuth = IgnoresClientAuth
            ? ClientAuth.None
            : Enum.Parse<ClientAuth>(_settings[SslClientAuth.Name]!, ignoreCase: true);
        Client = new(_settings, Identity, _trust);
        if (configuration.Listeners.Any(listener => listener.Name == name))
        {
            Server = new(
                _settings,
                Identity ?? throw new SettingException($"Listener {name} has TLS, but no certificate: set {TlsSettings.KeyStore}, or {TlsSettings.KeyPem} and {TlsSettings.ChainPem}."),
                _trust,
                ClientAuth,
                _listener.Protocol.HasSasl
                    ? null
                    : new(_listener.NameOf(SslPrincipalMappingRules.Name), _settings[SslPrincipalMappingRules.Name] ?? "DEFAULT"));
        }
    }

    public SystemProperties Properties => _settings.Properties;

    public TlsIdentity? Identity { get; }

    /// <summary>When the listener's certificate and those of its issuers expire.</summary>
    public IReadOnlyList<(string Label, DateTimeOffset End)> Expiries => field ??= FindExpiries();

    public ClientAuth ClientAuth { get; }

    /// <summary>Null if only other nodes have the listener.</summary>
    public TlsServer? Server { get; }

    public TlsClient Client { get; }

    /// <inheritdoc cref="TlsServer.WhyUnusable"/>
    public string? WhyUnusable => Server?.WhyUnusable;

    /// <summary>Whether brokers connect to each other through this listener.</summary>
    public bool IsBetweenBrokers => _configuration.ExpectsOtherNodes && _listener.Name == _configuration.InterBrokerListenerName;

    public bool IsBetweenNodes => IsBetweenBrokers || (_configuration.ExpectsOtherNodes && _configuration.ControllerListenerNames.Contains(_listener.Name));

    /// <summary>With SASL only the listener's own key counts (KIP-684).</summary>
    private bool IgnoresClientAuth =>
        _listener.Protocol.HasSasl && _listener.NameOf(SslClientAuth.Name) == SslClientAuth.Name;

    /// <summary>A key store wins over librdkafka's two files, which Apache Kafka ignores in the same configuration.</summary>
    public static TlsSettings SettingsOf(ListenerSettings listener, SystemProperties? properties = null)
    {
        string[] ofStore = [TlsSettings.KeyStore, TlsSettings.KeyPem, TlsSettings.ChainPem];
        return new TlsSettings(key => Applies(key) ? listener.Text(key) : null, key => listener.NameOf(key), properties);

        bool Applies(string key) => key is TlsSettings.KeyFile or TlsSettings.ChainFile
            ? ofStore.All(other => string.IsNullOrEmpty(listener.Text(other)))
            : ConfigTable.Broker.TryFind(key, out _);
    }

    /// <summary>
    /// Whether a dynamic change requires a reload: a value has changed, or the listener has dynamic TLS keys and one of its files has changed.
    /// </summary>
    public bool IsOutdatedBy(BrokerConfiguration changed)
    {
        ListenerSettings next = changed.OfListener(_listener.Name);
        return TlsConfigs.Theme.Definitions.Any(key => next.Text(key.Name) != _listener.Text(key.Name))
            || (
                TlsConfigs.Theme.Definitions.Any(key => next.IsDynamic(key.Name)) && _settings.FileVersions() != _fileVersions);
    }

    /// <summary>
    /// Why a node with the stores of <paramref name="peer"/> would reject this one; null if it would not, or if nodes do not use this listener.
    /// </summary>
    public string? ErrorBefore(ListenerTls peer)
    {
        string? error = Identity is null || !IsBetweenNodes ? null
            : (Server is null ? null : peer._trust.FaultOf(Identity, TlsRole.Server)) ?? (peer.ClientAuth == ClientAuth.None ? null : peer._trust.FaultOf(Identity, TlsRole.Client));
        return error is null ? null : $"Nodes would refuse each other on listener {_listener.Name}, because the certificate {Identity} {error}.";
    }

    /// <summary>Why a certificate cannot replace the one in use; null if it can.</summary>
    public static string? ErrorOfRenewal(TlsIdentity? present, TlsIdentity? next, ListenerSettings listener)
    {
        if (present?.Certificate is { } before && next?.Certificate is { } after && !before.Equals(after))
        {
            if (after.FaultOfDates() is { } error)
            {
                return $"The certificate {next} {error}.";
            }

            if (DistinguishedName.Format(before.SubjectName) != DistinguishedName.Format(after.SubjectName)
                && listener.Get(SslAllowDnChanges) is false)
            {
                return $"The certificate {next} has a different subject from the one in use, {before.Label}: keep the subject, or restart with ssl.allow.dn.changes=true.";
            }

            if (before.Hosts.Except(after.Hosts, StringComparer.OrdinalIgnoreCase).ToArray() is [_, ..] lost
                && listener.Get(SslAllowSanChanges) is false)
            {
                return $"The certificate {next} lacks names of the one in use ({string.Join(", ", lost)}): keep them, or restart with ssl.allow.san.changes=true.";
            }
        }

        return null;
    }

    /// <summary>Why these stores cannot replace the ones in use; null if they can.</summary>
    public string? ErrorAfter(ListenerTls previous) =>
        ErrorOfRenewal(previous.Identity, Identity, _listener)
        ?? (previous.WhyUnusable is null && WhyUnusable is { } reason ? $"{reason} {TlsServer.Remedy}" : null)
        ?? (previous.ErrorBefore(previous) is null ? ErrorBefore(this) : null);

    /// <summary>Nodes change one at a time, so old and new stores must accept each other, unless the old ones are already unusable.</summary>
    public string? ErrorBeside(ListenerTls previous) =>
        previous.WhyUnusable is null && previous.ErrorBefore(previous) is null
            ? ErrorBefore(previous) ?? previous.ErrorBefore(this)
            : null;

    /// <summary>The versions of the files if they differ from the loaded ones, or else null. Empty if a file is missing.</summary>
    public string? ChangedFiles() => _settings.FileVersions() is var versions && versions != _fileVersions ? versions ?? "" : null;

    /// <exception cref="SettingException">The files cannot replace the stores in use.</exception>
    public ListenerTls ReadAgain()
    {
        var next = new ListenerTls(_configuration, _listener.Name, Properties);
        return (next.ErrorAfter(this) ?? next.ErrorBeside(this)) is { } error ? throw new SettingException(error) : next;
    }

    /// <summary>Settings that are probably mistakes, but may work for some clients.</summary>
    public IEnumerable<string> Warnings()
    {
        TlsRole role = Server is null ? TlsRole.Client : TlsRole.Server;
        if ((Identity?.FaultAs(role) is { } own ? $"The certificate {Identity} {own}." : ErrorBefore(this)) is { } error)
        {
            yield return error;
        }

        if (_configuration.AdvertisedListeners.FirstOrDefault(listener => listener.Name == _listener.Name)?.Host is { } host
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && Identity?.Certificate.MatchesHostname(host) == false)
        {
            yield return $"The certificate {Identity} is not for {host}, so clients that check host names will refuse it: have it issued for {host}, or correct advertised.listeners.";
        }

        if (_listener.Get(SslCertificateLocation) is { Length: > 0 } && _settings[TlsSettings.ChainFile] is null)
        {
            yield return $"{_listener.NameOf(TlsSettings.ChainFile)} has no effect here, because the listener has a key store.";
        }

        if (IgnoresClientAuth && _settings[SslClientAuth.Name] != "none")
        {
            yield return $"{SslClientAuth} does not apply to SASL_SSL: to ask for certificates here too, "
                + $"set {ConfigTable.OfListener(_listener.Name, SslClientAuth.Name)}.";
        }

        if (ClientAuth != ClientAuth.None && _trust.IsOfSystem)
        {
            yield return $"Clients with a certificate from any public authority are let in: set {TlsSettings.TrustStore} to accept only your own.";
        }
    }

    private List<(string Label, DateTimeOffset End)> FindExpiries()
    {
        if (Identity is null)
        {
            return [];
        }

        // The stores may also hold expired certificates that no chain uses.
        using var chain = new X509Chain { ChainPolicy = _trust.PolicyFor(TlsRole.Server) };
        chain.ChainPolicy.ExtraStore.AddRange(Identity.Issuers.ToArray());
        chain.Build(Identity.Certificate);
        var certificates = chain.ChainElements.Select(static element => element.Certificate).DefaultIfEmpty(Identity.Certificate);
        return [.. certificates.Select(static one => (one.Label, new DateTimeOffset(one.NotAfter.ToUniversalTime())))];
    }
}
