using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.Kerberos;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Tls;

namespace Barnabas.Client.Configuration.Librdkafka;

/// <summary>Rewrites librdkafka's SASL settings as those of Kafka's clients, which keep most of them in a JAAS entry. Used once.</summary>
internal sealed class LibrdkafkaSasl(List<Setting> settings)
{
    private const string Username = "sasl.username";
    private const string Password = "sasl.password";
    private const string Extensions = "sasl.oauthbearer.extensions";
    private const string Unsigned = "sasl.oauthbearer.config";
    private const string Authorities = "https.ca.location";

    /// <summary>Changes the list in place.</summary>
    /// <exception cref="ClientConfigurationException">The settings are incomplete, or contradict each other.</exception>
    public void Translate()
    {
        if (!settings.Exists(static setting => setting.Name.Contains("sasl", StringComparison.OrdinalIgnoreCase)))
        {
            return;
        }

        Rename("sasl.mechanisms", SaslOptions.MechanismKey);
        Rename("sasl.oauthbearer.client.id", ClientCredentialsGrant.IdKey);
        Rename("sasl.oauthbearer.client.secret", ClientCredentialsGrant.SecretKey);
        // These two follow from whether there is a token endpoint.
        Take("sasl.oauthbearer.method");
        Take("enable.sasl.oauthbearer.unsecure.jwt");
        settings.RemoveAll(static setting => Spelling.AreSame(setting.Name, "sasl.oauthbearer.grant.type") && Spelling.AreSame(setting.Value, "client_credentials"));

        var (user, password) = (Take(Username), Take(Password));
        var (principal, keytab) = (Take("sasl.kerberos.principal"), Take("sasl.kerberos.keytab"));
        var (extensions, unsigned, authorities) = (Take(Extensions), Take(Unsigned), Take(Authorities));
        if (user is not null && ValueOf(SaslOptions.MechanismKey) is null)
        {
            throw new ClientConfigurationException($"{Username} is set, but {SaslOptions.MechanismKey} is not: set it to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512.");
        }

        switch (SaslMechanisms.Find(ValueOf(SaslOptions.MechanismKey) ?? SaslMechanisms.Gssapi))
        {
            case { } mechanism when SaslMechanisms.UsesPassword(mechanism) && (user ?? password) is not null:
                AddEntry(Username, mechanism, ("username", user ?? throw Missing(Username)), ("password", password ?? throw Missing(Password)));
                break;
            case SaslMechanisms.Gssapi when (keytab ?? principal) is not null:
                // The defaults are librdkafka's.
                settings.Insert(0, new(KerberosSetup.ServiceKey, KerberosSetup.ServiceKey, "kafka"));
                AddEntry("sasl.kerberos.principal", SaslMechanisms.Gssapi, (keytab is null ? "useTicketCache" : "useKeyTab", "true"), ("keyTab", keytab), ("principal", principal ?? "kafkaclient"));
                break;
            case SaslMechanisms.OAuthBearer when (extensions ?? unsigned ?? authorities) is not null:
                AddEntry(
                    extensions is not null ? Extensions : unsigned is not null ? Unsigned : Authorities,
                    SaslMechanisms.OAuthBearer,
                    [
                        (TlsSettings.TrustedFile, authorities),
                        .. Pairs(extensions, ',').Select(static pair => (TokenSources.ExtensionPrefix + pair.Key, (string?)pair.Value)),
                        .. UnsignedOptions(Pairs(unsigned, ' ')),
                    ]);
                break;
        }
    }

    private static ClientConfigurationException Missing(string key) => new($"{key} is missing or empty: set both {Username} and {Password}.");

    private static Dictionary<string, string> Pairs(string? text, char separator)
    {
        Dictionary<string, string> pairs = [];
        foreach (string item in (text ?? "").Split(separator, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            string[] parts = item.Split('=', 2);
            pairs[parts[0]] = parts.ElementAtOrDefault(1) ?? "";
        }

        return pairs;
    }

    private static IEnumerable<(string, string?)> UnsignedOptions(Dictionary<string, string> config) => config.Select(pair => pair.Key switch
    {
        "principal" => ($"unsecuredLoginStringClaim_{config.GetValueOrDefault("principalClaimName", "sub")}", pair.Value),
        "principalClaimName" => ("unsecuredLoginPrincipalClaimName", pair.Value),
        "scope" => ($"unsecuredLoginListClaim_{config.GetValueOrDefault("scopeClaimName", "scope")}", $",{pair.Value}"),
        "lifeSeconds" => ("unsecuredLoginLifetimeSeconds", pair.Value),
        var name when name.StartsWith(TokenSources.ExtensionPrefix, StringComparison.Ordinal) => ($"unsecuredLoginExtension_{name[TokenSources.ExtensionPrefix.Length..]}", pair.Value),
        var name => (name, (string?)null),
    });

    private void AddEntry(string given, string mechanism, params (string, string?)[] options) => settings.Add(ValueOf(SaslOptions.JaasKey) is null
        ? new(given, SaslOptions.JaasKey, JaasEntry.Format(mechanism, options))
        : throw new ClientConfigurationException($"Both {given} and {SaslOptions.JaasKey} are set: remove one of them."));

    private string? ValueOf(string key) => settings.FindLast(setting => Spelling.AreSame(setting.Name, key))?.Value is { Length: > 0 } value ? value : null;

    private string? Take(string key)
    {
        string? value = ValueOf(key);
        settings.RemoveAll(setting => Spelling.AreSame(setting.Name, key));
        return value;
    }

    private void Rename(string key, string kafka)
    {
        if (Take(key) is { } value)
        {
            settings.Add(new(key, kafka, value));
        }
    }
}
