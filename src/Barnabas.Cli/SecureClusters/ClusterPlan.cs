using Barnabas.Broker.Configuration;
using Barnabas.Network.Sasl.Jaas;

namespace Barnabas.Cli.SecureClusters;

/// <summary>The nodes of a secure cluster, numbered from 1, and their settings. Immutable.</summary>
internal sealed class ClusterPlan(string id, string metricsToken, IReadOnlyList<NodeHost> hosts)
{
    public const int Controllers = 3;
    public const string Administrator = "admin";
    public const string Mechanism = "SCRAM-SHA-512";
    public const string KeyStore = "node.pem";
    public const string TrustStore = "ca.pem";
    public const string Data = "data";

    public string Id => id;

    public string MetricsToken => metricsToken;

    public IReadOnlyList<NodeHost> Hosts => hosts;

    public IEnumerable<int> Nodes => Enumerable.Range(1, hosts.Count);

    public NodeHost HostOf(int node) => hosts[node - 1];

    public string SettingsOf(int node)
    {
        const string Here = PropertiesReader.OwnDirectory;
        NodeHost host = HostOf(node);
        bool isController = node <= Controllers;
        var voters = Nodes.Take(Controllers).Select(voter => $"{voter}@{HostOf(voter).Name}:{HostOf(voter).ControllerPort}");
        return $"""
            # Node {node} of cluster {id}. {Here} is the folder of this file.
            node.id={node}
            process.roles={(isController ? "broker,controller" : "broker")}
            controller.quorum.voters={string.Join(',', voters)}
            log.dirs={Here}/{Data}

            default.replication.factor=3
            min.insync.replicas=2

            listeners={Listeners(host.Bound)}
            advertised.listeners={Listeners(host.Name)}
            listener.security.protocol.map=CLIENTS:SASL_SSL,BROKERS:SSL,CONTROLLER:SSL
            inter.broker.listener.name=BROKERS
            controller.listener.names=CONTROLLER

            # The node loads a renewed certificate while it runs.
            ssl.keystore.type=PEM
            ssl.keystore.location={Here}/{KeyStore}
            ssl.truststore.type=PEM
            ssl.truststore.location={Here}/{TrustStore}
            barnabas.ssl.reload.interval.ms=5000

            # Clients log in with a password, and nodes with their certificate.
            sasl.enabled.mechanisms={Mechanism}
            listener.name.clients.scram-sha-512.sasl.jaas.config={JaasEntry.Format(Mechanism)}
            listener.name.brokers.ssl.client.auth=required
            listener.name.controller.ssl.client.auth=required

            # Other users may do only what an ACL allows.
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users=User:{Authority.NodeSubject};User:{Administrator}

            # The console and the schema registry take the clients' passwords, and /metrics takes the token.
            barnabas.http.listener=https://{host.Bound}:{host.HttpPort}
            barnabas.console.listener.name=CLIENTS
            barnabas.schema.registry.listener.name=CLIENTS
            barnabas.metrics.token={metricsToken}

            """;

        string Listeners(string name) => $"CLIENTS://{name}:{host.Port},BROKERS://{name}:{host.BrokerPort}"
            + (isController ? $",CONTROLLER://{name}:{host.ControllerPort}" : "");
    }

    /// <summary>It contains the authority's certificate, so that it works from anywhere, also with Apache Kafka's tools.</summary>
    public string Profile(string password, Authority authority) => $"""
        # The administrator of cluster {id}, who may do everything.
        bootstrap.servers={string.Join(',', hosts)}
        security.protocol=SASL_SSL
        sasl.mechanism={Mechanism}
        sasl.jaas.config={JaasEntry.Format(Mechanism, ("username", Administrator), ("password", password))}
        schema.registry.url={string.Join(',', hosts.Select(static host => $"https://{host.Name}:{host.HttpPort}"))}
        basic.auth.credentials.source=SASL_INHERIT
        ssl.truststore.type=PEM
        ssl.truststore.certificates={authority.Certificate.Trim().ReplaceLineEndings("\\n\\\n  ")}

        """;
}
