using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Server;
using Barnabas.Network.Sasl.Jaas;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// The settings of a node of the Helm chart. They depend on the numbers of controllers and brokers only up to three, so a
/// larger cluster changes its size without a restart. Stateless.
/// </summary>
internal static class PodProperties
{
    private const string Client = "CLIENT";
    private const string Internal = "INTERNAL";
    private const string External = "EXTERNAL";
    private const string Controller = Release.ControllerListener;

    public static Dictionary<string, string> Of(Release release, int id, string? zone, PodFiles files)
    {
        Dictionary<string, string> properties = new ReplicaRules(release).NodeSettings();
        properties["node.id"] = $"{id}";
        properties["process.roles"] = (release.IsBroker(id), Release.IsController(id)) switch
        {
            (true, true) => "broker,controller",
            (true, false) => "broker",
            _ => "controller",
        };
        properties["log.dirs"] = string.Join(',', files.LogDirectories);
        properties["controller.quorum.auto.join.enable"] = Release.IsController(id) ? "true" : "false";
        properties["barnabas.balancer.mode"] = "auto";

        // A pod returns with its id, and copies what it lacks.
        properties["barnabas.balancer.heal.after.ms"] = "-1";
        if (!string.IsNullOrEmpty(zone))
        {
            properties["broker.rack"] = zone;
        }

        AddListeners(properties, release, id);
        AddHttp(properties, release);
        if (release.Tls)
        {
            properties["ssl.key.location"] = files.Key;
            properties["ssl.certificate.location"] = files.Certificate;
            properties["ssl.truststore.location"] = files.Authority;
            properties["barnabas.ssl.reload.interval.ms"] = "5000";

            // No principal comes from a certificate.
            properties["ssl.allow.dn.changes"] = "true";
        }

        if (release.Auth)
        {
            AddLogins(properties, release, files.PasswordOf(PodFiles.NodeUser));
        }

        if (release.Oidc is { } provider && release.IsBroker(id))
        {
            AddProvider(properties, provider);
        }

        foreach (var (key, value) in Release.AsText(release.Config))
        {
            properties[key] = key == "barnabas.http.host.names" ? $"{properties[key]},{value}" : value;
        }

        return properties;
    }

    /// <summary>The settings of the pod that has these variables.</summary>
    public static Dictionary<string, string> OfPod(Release release, PodFiles files, Func<string, string?> variable)
    {
        int id = release.IdOf(variable("POD_NAME") ?? "");
        Dictionary<string, string> properties = Of(release, id, variable("POD_ZONE"), files);
        if (variable("POD_METRICS_TOKEN") is { Length: > 0 } token)
        {
            properties["barnabas.metrics.token"] = token.TrimEnd('\r', '\n');
        }

        if (variable("POD_OIDC_SECRET") is { Length: > 0 } secret && release.IsBroker(id))
        {
            properties["barnabas.console.oidc.client.secret"] = secret.TrimEnd('\r', '\n');
        }

        return properties;
    }

    /// <summary>
    /// Why a node would refuse its settings, or null. This is <c>server check</c> for a hook, which has the chart's Secrets, but
    /// not the nodes' volumes, nor the variables and files of config providers.
    /// </summary>
    public static async Task<string?> FindErrorAsync(Release release, PodFiles files)
    {
        if (release.Config.ContainsKey("config.providers"))
        {
            return null;
        }

        try
        {
            foreach (int id in release.NodeIds.DistinctBy(Release.IsController))
            {
                var options = new BrokerOptions { Configuration = BrokerConfiguration.Parse(Of(release, id, zone: null, files)) };
                if (release.HasExtras)
                {
                    NodeSetup.CheckSettings(options);
                }
                else
                {
                    await ServerCheckCommand.CheckAsync(options, readsDirectories: false);
                }
            }

            return null;
        }
        catch (Exception failure) when (ServerStartCommand.IsRefusal(failure))
        {
            return failure.Message;
        }
    }

    private static void AddListeners(Dictionary<string, string> properties, Release release, int id)
    {
        (string Name, int Port, bool IsOpen)[] all =
        [
            (Client, Release.ClientPort, release.IsBroker(id)),
            (Internal, Release.InternalPort, release.IsBroker(id)),
            (External, Release.ExternalPort, release.IsBroker(id) && release.External is not null),
            (Controller, Release.ControllerPort, Release.IsController(id)),
        ];
        var open = all.Where(static listener => listener.IsOpen);
        properties["listeners"] = string.Join(',', open.Select(static listener => $"{listener.Name}://:{listener.Port}"));
        properties["advertised.listeners"] = string.Join(',', open.Select(listener => listener.Name == External
            ? $"{External}://{release.External!.AddressOf(id)}"
            : $"{listener.Name}://{release.HostOf(id)}:{listener.Port}"));
        properties["listener.security.protocol.map"] = string.Join(',', all.Select(listener => $"{listener.Name}:{release.Protocol}"));
        properties["inter.broker.listener.name"] = Internal;
        properties["controller.listener.names"] = Controller;

        // Every majority of five includes one of the first three.
        var contacts = Enumerable.Range(0, Math.Min(release.Controllers, Release.SafeCount));
        properties["controller.quorum.bootstrap.servers"] =
            string.Join(',', contacts.Select(contact => $"{release.HostOf(contact)}:{Release.ControllerPort}"));
    }

    private static void AddHttp(Dictionary<string, string> properties, Release release)
    {
        string service = $"{release.Name}.{release.Namespace}";
        properties["barnabas.http.listener"] = $"{(release.Tls ? "https" : "http")}://:{Release.HttpPort}";
        properties["barnabas.http.host.names"] = $"{release.Name},{service},{service}.svc,{release.ServiceHost}";
        properties["barnabas.console.listener.name"] = Client;
        if (release is { OpenRegistry: true } or { Tls: true, Auth: true })
        {
            properties["barnabas.schema.registry.listener.name"] = Client;
        }
    }

    private static void AddProvider(Dictionary<string, string> properties, OidcValues provider)
    {
        properties["barnabas.console.oidc.issuer"] = provider.Issuer;
        properties["barnabas.console.oidc.client.id"] = provider.ClientId;
        properties["barnabas.console.oidc.scopes"] = string.Join(',', provider.Scopes);
        properties["barnabas.console.public.url"] = provider.PublicUrl;
        properties["listener.name.client.sasl.enabled.mechanisms"] = "SCRAM-SHA-512,OAUTHBEARER";
        properties["sasl.oauthbearer.jwks.endpoint.url"] = provider.JwksUrl;
        properties["sasl.oauthbearer.expected.issuer"] = provider.Issuer;
        properties["sasl.oauthbearer.expected.audience"] = provider.Audience;
        properties["sasl.oauthbearer.sub.claim.name"] = provider.UserClaim;
    }

    /// <summary>Nodes log in with PLAIN, because SCRAM's credentials are in the metadata, which a new node lacks.</summary>
    private static void AddLogins(Dictionary<string, string> properties, Release release, string password)
    {
        const string User = PodFiles.NodeUser;
        properties["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        properties["super.users"] = string.Join(';', release.SuperUsers.Prepend(User).Select(static name => $"User:{name}"));
        properties["sasl.enabled.mechanisms"] = "SCRAM-SHA-512";
        properties["sasl.mechanism.inter.broker.protocol"] = "PLAIN";
        properties["sasl.mechanism.controller.protocol"] = "PLAIN";
        foreach (string listener in (string[])["internal", "controller"])
        {
            properties[$"listener.name.{listener}.sasl.enabled.mechanisms"] = "PLAIN";
            properties[$"listener.name.{listener}.plain.sasl.jaas.config"] =
                JaasEntry.Format("PLAIN", ("username", User), ("password", password), ($"user_{User}", password));
        }
    }
}
