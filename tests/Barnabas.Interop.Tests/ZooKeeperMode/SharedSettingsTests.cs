using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.ZooKeeperMode;

/// <summary>ACLs, quotas, users, tokens and passwords in ZooKeeper: what one kind of broker writes, the other understands.</summary>
public sealed class SharedSettingsTests
{
    private const string User = "CN=a b*~,O=é";
    private const string Jaas = "listener.name.secure.plain.sasl.jaas.config";

    private static readonly AclBinding[] Acls =
    [
        new(AclResourceType.TransactionalId, "pay", $"User:{User}", AclOperation.Write) { PatternType = AclPatternType.Prefixed },
        new(AclResourceType.Topic, "secret", "User:*", AclOperation.DescribeConfigs) { Permission = AclPermission.Deny, Host = "127.0.0.2" },
    ];

    private static readonly Dictionary<QuotaEntity, IReadOnlyDictionary<string, double?>> Quotas = new()
    {
        [new(User)] = new Dictionary<string, double?> { ["producer_byte_rate"] = 20_000_000_000 },
        [new(QuotaName.Standard, "a/b")] = new Dictionary<string, double?> { ["request_percentage"] = 12.5 },
        [new(Ip: "127.0.0.3")] = new Dictionary<string, double?> { ["connection_creation_rate"] = 7 },
    };

    private readonly int _securePort = Ports.Next();

    [Theory]
    [InlineData(BrokerKind.Barnabas, BrokerKind.Apache39)]
    [InlineData(BrokerKind.Apache39, BrokerKind.Barnabas)]
    public async Task A_broker_finds_what_its_predecessor_of_the_other_kind_has_stored(BrokerKind writer, BrokerKind reader)
    {
        Storm.Require();
        await using var zooKeeper = await TestZooKeeper.StartAsync(isOriginal: false);
        await using BrokerProcess node = Describe(writer, zooKeeper, 1);
        await node.StartAsync();
        DelegationToken token;
        await using (AdminClient admin = LogIn(SaslOptions.Plain("admin", "static")))
        {
            (await admin.CreateAclsAsync(Acls)).EnsureSuccess();
            (await admin.AlterClientQuotasAsync(Quotas)).EnsureSuccess();
            (await admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("a@b", ScramMechanism.Sha256, "scram")])).EnsureSuccess();
            token = await admin.CreateDelegationTokenAsync();
        }

        await node.StopAsync();
        await SetPasswordAsync(writer, zooKeeper, node);
        Assert.DoesNotContain("dynamic", (await zooKeeper.GetAsync("/config/brokers/1"))!.ToString());
        node.Kind = reader;
        await node.StartAsync();
        foreach (var login in new[] { SaslOptions.ScramSha256("a@b", "scram"), SaslOptions.DelegationToken(token.TokenId, Convert.ToBase64String(token.Hmac.Span)), SaslOptions.Plain("admin", "dynamic") })
        {
            await using AdminClient admin = LogIn(login);
            Assert.Equal(Acls, (await admin.DescribeAclsAsync(new())).OrderBy(static acl => acl.ResourceName));
            var found = await admin.DescribeClientQuotasAsync(new());
            Assert.All(Quotas, quota => Assert.Equal(quota.Value.Single().Value, found[quota.Key][quota.Value.Single().Key]));
        }

        if (reader == BrokerKind.Apache39)
        {
            await NotifyAsync(zooKeeper, node);
        }
    }

    private static string Users(string password) => $"org.apache.kafka.common.security.plain.PlainLoginModule required user_admin={password};";

    /// <summary>Apache Kafka's broker does not let the login of a running listener change, so its tool writes to ZooKeeper itself.</summary>
    private static async Task SetPasswordAsync(BrokerKind writer, TestZooKeeper zooKeeper, BrokerProcess node)
    {
        if (writer == BrokerKind.Apache39)
        {
            string[] arguments = ["--zookeeper", zooKeeper.Connect, "--alter", "--broker", "1", "--add-config", $"password.encoder.secret=encoder,{Jaas}=[{Users("dynamic")}]"];
            (await Tool.RunAsync("java", await JavaCommand.DescribeAsync("3.9", "128m", "kafka.admin.ConfigCommand", arguments))).Succeeded();
            return;
        }

        await node.StartAsync();
        await using var admin = new AdminClient(new() { BootstrapServers = node.Bootstrap });
        var change = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [ConfigResource.Broker(1)] = [ConfigAlteration.Set(Jaas, Users("dynamic"))] };
        (await admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        await node.StopAsync();
    }

    /// <summary>A running broker of Apache Kafka reads ACLs again only when it is notified.</summary>
    private async Task NotifyAsync(TestZooKeeper zooKeeper, BrokerProcess apache)
    {
        await using BrokerProcess ours = Describe(BrokerKind.Barnabas, zooKeeper, 2);
        await ours.StartAsync();
        await using WireConnection toOurs = await WireConnection.ConnectAsync(ours.NewClient(), ours.Port), toApache = await WireConnection.ConnectAsync(apache.NewClient(), apache.Port);
        await toOurs.AskAsync(new DeleteAclsRequest { Filters = [new() { ResourceTypeFilter = 1, PatternTypeFilter = 1, Operation = 1, PermissionType = 1, ResourceNameFilter = null, PrincipalFilter = null, HostFilter = null }] }, 2);
        var all = new DescribeAclsRequest { ResourceTypeFilter = 1, PatternTypeFilter = 1, Operation = 1, PermissionType = 1, ResourceNameFilter = null, PrincipalFilter = null, HostFilter = null };
        await Poll.UntilAsync("Apache Kafka has dropped the ACLs", TestZooKeeper.Patience, async () => await toApache.AskAsync(all, 2) is { ErrorCode: ErrorCode.None, Resources: [] });
    }

    private AdminClient LogIn(SaslOptions login) => new(new() { BootstrapServers = $"127.0.0.1:{_securePort}", SecurityProtocol = SecurityProtocol.SaslPlaintext, Sasl = login });

    private BrokerProcess Describe(BrokerKind kind, TestZooKeeper zooKeeper, int id)
    {
        var node = new BrokerProcess(
            kind,
            null,
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SECURE:SASL_PLAINTEXT"),
            ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256"),
            (Jaas, Users("static")),
            ("listener.name.secure.scram-sha-256.sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required;"),
            ("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true"),
            ("delegation.token.secret.key", "tokens"),
            ("password.encoder.secret", "encoder"));
        zooKeeper.Enroll(node, id);
        node.Set("listeners", $"PLAINTEXT://{node.Bootstrap},SECURE://127.0.0.1:{(id == 1 ? _securePort : Ports.Next())}");
        node.Unset("advertised.listeners");
        return node;
    }
}
