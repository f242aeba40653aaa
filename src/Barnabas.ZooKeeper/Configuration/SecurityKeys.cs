using System.Security.Cryptography.X509Certificates;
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
    public static (TlsServer Server, TlsClient Client) Tls(ServerKeys keys, string prefix, Func<X509Certificate2, string?>? clientCheck = null)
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
            : (new(settings, identity, trust, clientAuth, new("the rule for names", "DEFAULT")) { ClientCheck = clientCheck }, new(settings, identity, trust));
    }

    /// <summary>
    /// TLS between the servers, or null. If asked to, it admits only certificates for one of <paramref name="hosts"/>.
    /// Comparing with the peer's address instead would admit every client that has a certificate for its own machine.
    /// </summary>
    public static (TlsServer Server, TlsClient Client)? QuorumTls(ServerKeys keys, string[] hosts)
    {
        const string Key = "ssl.quorum.clientHostnameVerification";
        if (!keys.IsOn("sslQuorum"))
        {
            return keys.IsOn(Key) ? throw new SettingException($"{Key} needs certificates: set sslQuorum=true.") : null;
        }

        bool checksPeers = keys[Key] is null ? TlsKeys.IsTrue(keys["ssl.quorum.hostnameVerification"]) : keys.IsOn(Key);
        return Tls(keys, "ssl.quorum.", checksPeers ? Check : null);

        string? Check(X509Certificate2 certificate) => hosts.Any(host => IsFor(certificate, host))
            ? null
            : $"is for none of the servers ({string.Join(", ", hosts)}): have it issued for the host in its server line, or set {Key}=false";
    }

    /// <summary>As in Java, an IP address counts only among the alternative names.</summary>
    private static bool IsFor(X509Certificate2 certificate, string host) => Uri.CheckHostName(host) switch
    {
        UriHostNameType.Dns => certificate.MatchesHostname(host),
        UriHostNameType.IPv4 or UriHostNameType.IPv6 => certificate.MatchesHostname(host, allowCommonName: false),
        _ => false,
    };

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
