using System.Net;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;

namespace Barnabas.ZooKeeper.Security;

/// <summary>How a client protects its connections, and who it logs in as. Immutable.</summary>
internal sealed record ClientSecurity(TlsClient? Tls = null, NetworkCredential? Login = null)
{
    private const string Prefix = "zookeeper.", ContextSupplier = "zookeeper.ssl.context.supplier.class";

    /// <summary>Reads Kafka's <c>zookeeper.ssl.*</c> keys, ZooKeeper's own system properties, and the <c>Client</c> section of the JAAS file.</summary>
    /// <param name="valueOf">Returns the value of one of Kafka's keys if it was set, else null.</param>
    /// <param name="properties">From <c>KAFKA_OPTS</c>.</param>
    /// <exception cref="SettingException">A setting cannot be used.</exception>
    public static ClientSecurity From(Func<string, string?> valueOf, SystemProperties properties)
    {
        TlsClient? tls = null;
        if (TlsKeys.IsTrue(valueOf("zookeeper.ssl.client.enable") ?? properties["zookeeper.client.secure"]))
        {
            TlsKeys.RefuseRevocation(key => valueOf($"{Prefix}{key}.enable") ?? properties[Prefix + key], Prefix + "ssl.");
            if (properties[ContextSupplier] is { Length: > 0 })
            {
                throw new SettingException($"-D{ContextSupplier} names a Java class, which cannot run here: remove it, and name the stores instead.");
            }

            TlsSettings settings = TlsKeys.SettingsOf(
                key => valueOf(Prefix + key) ?? TlsKeys.ValueOf(key, "ssl.", name => properties[Prefix + name]), key => Prefix + key, properties);
            tls = new(settings, TlsIdentity.Load(settings), TlsTrust.Load(settings));
        }

        return TlsKeys.IsTrue(properties["zookeeper.sasl.client"] ?? "true") && JaasSection.Find(properties, properties["zookeeper.sasl.clientconfig"] ?? "Client") is { } entry
            ? new(tls, new(entry.Require("username"), entry.Require("password")))
            : new(tls);
    }
}
