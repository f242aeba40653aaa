using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Configuration;

/// <summary>The keys of <c>zoo.cfg</c> for TLS and logins. A key that asks for protection that is not implemented is refused. Stateless.</summary>
internal static class SecurityKeys
{
    private static readonly string[] Schemes = ["sasl", "digest", "ip", "x509"];

    /// <summary>Each key, the only value that turns the feature off, and the remedy.</summary>
    private static readonly (string Key, string? Harmless, string Remedy)[] Unsupported =
    [
        ("quorum.auth.enableSasl", "false", "use sslQuorum=true"),
        ("quorum.auth.serverRequireSasl", "false", "use sslQuorum=true"),
        ("quorum.auth.learnerRequireSasl", "false", "use sslQuorum=true"),
        ("client.portUnification", "false", "use secureClientPort"),
        ("portUnification", "false", "set sslQuorum on all servers at once"),
        ("ssl.authProvider", "x509", "remove the key"),
        ("ssl.context.supplier.class", null, "use ssl.keyStore.location"),
        ("ssl.quorum.context.supplier.class", null, "use ssl.quorum.keyStore.location"),
        ("ssl.clientHostnameVerification", "false", "remove the key"),
        ("ssl.quorum.clientHostnameVerification", "false", "remove the key"),
        ("DigestAuthenticationProvider.enabled", "true", "remove the key"),
        ("DigestAuthenticationProvider.digestAlg", "SHA1", "remove the key"),
        ("ensembleAuthName", null, "remove the key"),
        ("audit.enable", "false", "remove the key"),
        ("enforceQuota", "false", "remove the key"),
    ];

    public static ServerSecurity Logins(ServerKeys keys)
    {
        RefuseUnsupported(keys);
        var security = new ServerSecurity
        {
            Passwords = JaasSection.Users(keys.Properties, keys["sasl.serverconfig"] ?? "Server"),
            RequiredSchemes = RequiredSchemes(keys),
            SuperUsers =
            [
                .. keys.Starting("superUser").Select(user => new Identity("sasl", user.Value)),
                .. keys.Starting("DigestAuthenticationProvider.superDigest").Select(user => new Identity("digest", user.Value)),
                .. keys.Starting("X509AuthenticationProvider.superUser").Select(user => new Identity("x509", user.Value)),
                // With any other value, even "true", ZooKeeper keeps checking ACLs.
                .. keys["skipACL"] == "yes" ? [Identity.Anyone] : Array.Empty<Identity>(),
            ],
        };
        return security is { RequiredSchemes: ["sasl"], Passwords.Count: 0 }
            ? throw new SettingException("Clients must log in with SASL, but there are no users: set KAFKA_OPTS=-Djava.security.auth.login.config=FILE, with a Server section.")
            : security;
    }

    /// <summary>Builds the server and client TLS settings from the keys that start with <c>ssl.</c> or <c>ssl.quorum.</c>.</summary>
    public static (TlsServer Server, TlsClient Client) Tls(ServerKeys keys, string prefix)
    {
        TlsKeys.RefuseRevocation(key => keys[TlsKeys.NameOf(key, prefix)], prefix);
        TlsSettings settings = TlsKeys.SettingsOf(key => TlsKeys.ValueOf(key, prefix, name => keys[name]), key => TlsKeys.NameOf(key, prefix), keys.Properties);
        TlsIdentity identity = TlsIdentity.Load(settings) ?? throw new SettingException($"TLS needs a certificate: set {prefix}keyStore.location.");
        var trust = TlsTrust.Load(settings);
        ClientAuth clientAuth = keys[prefix + "clientAuth"]?.ToLowerInvariant() switch
        {
            "need" or null => ClientAuth.Required,
            "want" => ClientAuth.Requested,
            "none" => ClientAuth.None,
            var other => throw new SettingException($"{prefix}clientAuth is '{other}': set it to need, want or none."),
        };
        return clientAuth != ClientAuth.None && trust.IsOfSystem
            ? throw new SettingException($"Any certificate from a public authority would be let in: set {prefix}trustStore.location.")
            : (new(settings, identity, trust, clientAuth, new("the rule for names", "DEFAULT")), new(settings, identity, trust));
    }

    private static string[] RequiredSchemes(ServerKeys keys)
    {
        if (keys.IsOn("sessionRequireClientSASLAuth"))
        {
            return ["sasl"];
        }

        bool isEnforced = keys.IsOn("enforce.auth.enabled");
        string key = isEnforced ? "enforce.auth.schemes" : "requireClientAuthScheme";
        string[] schemes = keys.List(key);
        return schemes.Except(Schemes).Any() || (isEnforced && schemes.Length == 0)
            ? throw new SettingException($"{key} is '{keys[key]}': list some of {string.Join(", ", Schemes)}.")
            : schemes;
    }

    private static void RefuseUnsupported(ServerKeys keys)
    {
        foreach ((string key, string? harmless, string remedy) in Unsupported)
        {
            if (keys[key] is { } value && !value.Equals(harmless, StringComparison.OrdinalIgnoreCase))
            {
                throw new SettingException($"{key}={value} asks for a feature that Barnabas does not support: {remedy}.");
            }
        }

        foreach ((string key, string provider) in keys.Starting("authProvider."))
        {
            if (!Schemes.Any(scheme => provider.Equals($"org.apache.zookeeper.server.auth.{scheme}AuthenticationProvider", StringComparison.OrdinalIgnoreCase)))
            {
                throw new SettingException($"{key} is {provider}, a Java class that cannot run here: use the built-in schemes {string.Join(", ", Schemes)}.");
            }
        }
    }
}
