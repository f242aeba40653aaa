using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Listeners;

/// <summary>The procedure of docs/security/existing.md, on three nodes with real sockets.</summary>
public sealed class RollingSecurityTests : IAsyncDisposable
{
    private const int Partitions = 3;

    private static readonly string[] Open = ["PLAINTEXT", "CONTROLLER"], Secure = ["CLIENTS", "BROKERS", "QUORUM"];
    private static readonly int[] Ids = [1, 2, 3];

    private readonly StoreFiles _files = new();
    private readonly KafkaBroker?[] _nodes = new KafkaBroker?[Ids.Length];
    private readonly Dictionary<(int Id, string Listener), int> _ports = Ids.SelectMany(static id => Open.Concat(Secure).Select(name => (id, name))).ToDictionary(static key => key, static _ => Ports.Next());

    /// <summary>Records that were written and read.</summary>
    private int _passed;

    [Fact]
    public async Task Cluster_goes_from_plaintext_to_tls_sasl_and_acls_while_clients_run()
    {
        Tier.RequireAll();
        _files.Write("node.pem", _files.Authority.Issue("node", "127.0.0.1"));
        await Task.WhenAll(Ids.Select(id => Task.Run(() => StartAsync(id, round: 0))));
        await using (var admin = new AdminClient(As(null, new AdminOptions())))
        {
            (await admin.CreateTopicsAsync([new("orders", Partitions, 3)])).EnsureSuccess();
            await WhileClientsRunAsync(null, () => RollAsync(1, admin));
            (await admin.AlterUserScramCredentialsAsync([.. new[] { "admin", "shop", "guest" }.Select(static user => ScramAlteration.Upsert(user, ScramMechanism.Sha512, $"{user}-secret"))])).EnsureSuccess();
            (await admin.CreateAclsAsync(new TestUser("shop").Writes("orders").Reads("orders", "billing").Acls)).EnsureSuccess();
            await Wait.UntilAsync(() => Task.FromResult(_nodes.All(static node => node!.Image.Acls.Entries.Count == 3)));
        }

        await using var root = new AdminClient(As("admin", new AdminOptions()));
        await WhileClientsRunAsync("shop", async () =>
        {
            await RollAsync(2, root);
            await RollAsync(3, root);
        });

        Assert.All(_nodes.SelectMany(static node => node!.Listeners), static listener => Assert.True(listener.SecurityProtocol.HasTls));
        await using var guest = new KafkaProducer<string, string>(As("guest", new ProducerOptions { EnableIdempotence = false }));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAnyAsync<KafkaException>(() => guest.SendAsync(new("orders", "key", "value")))).Code);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.OfType<KafkaBroker>().Select(static node => node.KillAsync()));
        _files.Dispose();
    }

    private async Task StartAsync(int id, int round)
    {
        string[] listeners = round switch { 0 => Open, 3 => Secure, _ => [.. Open, .. Secure] };
        string[] controllers = round switch { 0 => ["CONTROLLER"], 1 => ["CONTROLLER", "QUORUM"], 2 => ["QUORUM", "CONTROLLER"], _ => ["QUORUM"] };
        string security = round == 0 ? "" : $"""
            ssl.keystore.location={_files.PathOf("node.pem")}
            ssl.truststore.location={_files.Trust}
            listener.name.brokers.ssl.client.auth=required
            listener.name.quorum.ssl.client.auth=required
            sasl.enabled.mechanisms=SCRAM-SHA-512
            listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users=User:CN=node;User:admin{(round < 3 ? ";User:ANONYMOUS" : "")}
            """;
        var properties = PropertiesReader.Parse($"""
            node.id={id}
            log.dirs={_files.PathOf($"data-{id}")}
            offsets.topic.num.partitions=1
            min.insync.replicas=2
            group.initial.rebalance.delay.ms=0
            listeners={string.Join(',', listeners.Select(name => $"{name}://{AddressOf(id, name)}"))}
            listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:SASL_SSL,BROKERS:SSL,QUORUM:SSL
            inter.broker.listener.name={(round < 2 ? "PLAINTEXT" : "BROKERS")}
            controller.listener.names={string.Join(',', controllers)}
            controller.quorum.voters={string.Join(',', Ids.Select(voter => $"{voter}@{AddressOf(voter, controllers[0])}"))}
            {security}
            """.Replace('\\', '/'));
        _nodes[id - 1] = await CheckedStart.StartAsync(new() { Configuration = BrokerConfiguration.Parse(properties), ClusterId = "4L6g3nShT-eMCtK--X86sw" }).WaitAsync(TimeSpan.FromMinutes(2));
    }

    private async Task RollAsync(int round, AdminClient admin)
    {
        foreach (int id in Ids)
        {
            await GoOnAsync(static () => Task.FromResult(true));
            await _nodes[id - 1]!.StopAsync();
            await StartAsync(id, round);
            await GoOnAsync(async () => (await admin.DescribeTopicsAsync(["orders", "__consumer_offsets"])).EnsureSuccess().Values
                .SelectMany(static topic => topic.Partitions).All(static partition => partition.InSyncReplicas.Length == Ids.Length));
        }
    }

    /// <summary>Until a further record has passed through each partition, and the condition holds.</summary>
    private Task GoOnAsync(Func<Task<bool>> condition)
    {
        int wanted = Volatile.Read(ref _passed) + Partitions;
        return Wait.UntilAsync(async () => Volatile.Read(ref _passed) >= wanted && await condition());
    }

    /// <summary>No send may fail, and the group must read each record once, going on where its last member stopped.</summary>
    private async Task WhileClientsRunAsync(string? user, Func<Task> change)
    {
        await using var producer = new KafkaProducer<string, string>(As(user, new ProducerOptions { LingerMs = 20 }));
        await using var consumer = new KafkaConsumer<string, string>(As(user, new ConsumerOptions { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest }));
        consumer.Subscribe(["orders"]);
        Task changing = Task.Run(change);
        while (!changing.IsCompleted)
        {
            string value = _passed.ToString(CultureInfo.InvariantCulture);
            await producer.SendAsync(new("orders", _passed % Partitions, null, "key", value));
            Assert.Equal(value, Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(2))).Value);
            await consumer.CommitAsync();
            Interlocked.Increment(ref _passed);
        }

        await changing;
    }

    private TOptions As<TOptions>(string? user, TOptions options)
        where TOptions : ClientOptions
    {
        options = options with { BootstrapServers = string.Join(',', Ids.Select(id => AddressOf(id, user is null ? "PLAINTEXT" : "CLIENTS"))) };
        return user is null ? options : options with { SecurityProtocol = SecurityProtocol.SaslSsl, Tls = new() { TrustStoreLocation = _files.Trust }, Sasl = SaslOptions.ScramSha512(user, $"{user}-secret") };
    }

    private string AddressOf(int id, string listener) => $"127.0.0.1:{_ports[(id, listener)]}";
}
