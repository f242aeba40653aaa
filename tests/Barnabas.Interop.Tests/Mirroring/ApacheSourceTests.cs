using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Interop.Tests.Sasl;
using Barnabas.Interop.Tests.Transactions;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Interop.Tests.Mirroring;

/// <summary>Apache Kafka is copied while it takes transactions and compacts. Java's consumer then reads the same from both clusters.</summary>
public sealed class ApacheSourceTests(ITestOutputHelper output)
{
    private const string Orders = "orders";
    private const string State = "state";

    private static readonly string Program = Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Mirroring", "MirrorClient.java");

    private static readonly (string, string)[] EagerCleaner =
        [("log.cleaner.backoff.ms", "200"), ("log.cleaner.dedupe.buffer.size", "2097152")];

    [Fact]
    public Task Committed_records_have_the_same_offsets_in_the_copy() => CopyAsync(BrokerKind.Apache44, isSecured: false, withKills: false);

    [Theory]
    [InlineData(BrokerKind.Apache39, false)]
    [InlineData(BrokerKind.Apache44, true)]
    public Task Kills_on_both_sides_change_nothing(BrokerKind kind, bool isSecured)
    {
        Storm.Require();
        return CopyAsync(kind, isSecured, withKills: true);
    }

    /// <summary>Adds a listener with TLS and SCRAM, and returns the settings of its client.</summary>
    private static string[] Secure(BrokerProcess node)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=source", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText($"{node.Directory}/certificate.pem", certificate.ExportCertificatePem());
        File.WriteAllLines($"{node.Directory}/store.pem", [key.ExportPkcs8PrivateKeyPem(), certificate.ExportCertificatePem()]);

        string address = $"127.0.0.1:{Ports.Next()}";
        string listeners = $"PLAINTEXT://{node.Bootstrap},SASL_SSL://{address}";
        node.Set("advertised.listeners", listeners);
        node.Set("listeners", $"{listeners},CONTROLLER://127.0.0.1:{node.ControllerPort}");
        node.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL");
        node.Set("ssl.keystore.type", "PEM");
        node.Set("ssl.keystore.location", $"{node.Directory}/store.pem");
        node.Set("sasl.enabled.mechanisms", "SCRAM-SHA-512");
        node.Set("listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", $"{SaslBroker.Scram};");
        node.Set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        node.Set("super.users", "User:ANONYMOUS");
        return
        [
            $"bootstrap.servers={address}",
            "security.protocol=SASL_SSL",
            "ssl.truststore.type=PEM",
            $"ssl.truststore.location={node.Directory}/certificate.pem",
            "sasl.mechanism=SCRAM-SHA-512",
            $"sasl.jaas.config={SaslBroker.Scram} username=\"mirror\" password=\"{SaslBroker.Password}\";",
        ];
    }

    /// <summary>The mirror may only read and describe.</summary>
    private static async Task AddUserAsync(AdminClient admin)
    {
        (await admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("mirror", ScramMechanism.Sha512, SaslBroker.Password)])).EnsureSuccess();
        AclBinding[] rights =
        [
            new(AclResourceType.Topic, "*", "User:mirror", AclOperation.Read),
            new(AclResourceType.Topic, "*", "User:mirror", AclOperation.DescribeConfigs),
            new(AclResourceType.Group, "*", "User:mirror", AclOperation.Describe),
        ];
        (await admin.CreateAclsAsync(rights)).EnsureSuccess();
    }

    private static Task<string[]> JavaAsync(string verb, CrashingCluster cluster) =>
        JavaCommand.DescribeAsync("4.3", "256m", Program, verb, cluster.Bootstrap, Orders, State);

    /// <summary>Each line begins with topic, partition, offset and key.</summary>
    private static async Task<ILookup<string, string[]>> ReadAsync(CrashingCluster cluster)
    {
        var read = (await Tool.RunAsync("java", await JavaAsync("read", cluster), bound: CrashingCluster.Patience)).Succeeded();
        return read.Lines.Select(static line => line.Split(' ')).OrderBy(static words => words[1]).ToLookup(static words => words[0]);
    }

    private static IEnumerable<string> Lines(IEnumerable<string[]> records) => records.Select(static words => string.Join(' ', words));

    private static IEnumerable<string> LastOfEachKey(IEnumerable<string[]> records) =>
        Lines(records.GroupBy(static words => words[3]).OrderBy(static key => key.Key).Select(static key => key.Last()));

    /// <summary>Apache Kafka must not take a copy request for ordinary records, and so give them new offsets.</summary>
    private static async Task AssertRefusesCopiesAsync(CrashingCluster apache)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(0, null, "copied"u8.ToArray());
        byte[] envelope = [.. new byte[CopyEnvelope.Size], .. builder.ToArray()];
        CopyEnvelope.Write(envelope, 0, new MirrorSetting("old", "new", Guid.Empty));
        await using var cluster = new ClusterClient(new AdminOptions { BootstrapServers = apache.Bootstrap }, new Random(1));
        ClusterView view = await cluster.RequireTopicsAsync([Orders], default);
        var request = new ProduceRequest
        {
            Acks = -1,
            TopicData = [new() { Name = Orders, TopicId = view.Topics[Orders].Id, PartitionData = [new() { Records = new RecordData(envelope) }] }],
        };

        var response = await cluster.SendAsync(1, request, default);

        Assert.Equal(ErrorCode.CorruptMessage, response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private async Task CopyAsync(BrokerKind kind, bool isSecured, bool withKills)
    {
        await using var source = new CrashingCluster(1, output, kind, EagerCleaner);
        await using var copy = new CrashingCluster(withKills ? 3 : 1, output, BrokerKind.Barnabas, EagerCleaner);
        using var mirror = new Mirror(copy.Bootstrap, isSecured ? Secure(source.Nodes[0]) : [$"bootstrap.servers={source.Bootstrap}"]);
        await Task.WhenAll(source.StartAsync(Orders), copy.StartAsync());
        await (isSecured ? AddUserAsync(source.Admin) : Task.CompletedTask);
        var compacted = new NewTopic(State, CrashingCluster.Partitions);
        compacted = compacted with
        {
            Configs = compacted.Configs.Add("cleanup.policy", "compact").Add("segment.ms", "1000").Add("min.cleanable.dirty.ratio", "0"),
        };
        (await source.Admin.CreateTopicsAsync([compacted])).EnsureSuccess();
        await AssertRefusesCopiesAsync(source);

        // The copy begins with a log whose start was deleted, and with one that compaction has left gaps in.
        source.Add(new ClientProcess("java", await JavaAsync("write", source)));
        await source.UntilAsync("the source has compacted", async () =>
            (await Mirror.EndsAsync(source, Orders)).Min() > 100 && HasCompacted(source.Nodes[0]));
        await DeleteStartAsync();
        copy.Add(mirror.Run);
        await ProgressAsync();
        if (withKills)
        {
            await mirror.Run.KillAsync();
            await ProgressAsync();
            await source.CrashAsync(1, ProgressAsync);

            // A killed broker forgets a log start that it has not checkpointed.
            await DeleteStartAsync();
            await ProgressAsync();
            await copy.CrashAsync(1, ProgressAsync);
            await copy.CrashAsync(2, ProgressAsync);
            await copy.CrashAsync(3, ProgressAsync);
        }

        await source.EndClientsAsync();
        await Poll.UntilAsync("the transactions have ended", CrashingCluster.Patience, async () =>
            (await source.Admin.ListTransactionsAsync()).All(static listed => $"{listed.State}" is "Empty" or "CompleteAbort" or "CompleteCommit"));
        await copy.UntilAsync("both logs end alike", async () =>
        {
            long[] there = await Mirror.EndsAsync(source, Orders, State);
            long[] here = await Mirror.EndsAsync(copy, Orders, State);
            return there.Min() > 0 && there.SequenceEqual(here);
        });

        var (theirs, ours) = (await ReadAsync(source), await ReadAsync(copy));
        output.WriteLine($"{theirs[Orders].Count()} orders; {theirs[State].Count()} states there, and {ours[State].Count()} here");
        Assert.NotEmpty(theirs[Orders]);
        Assert.Equal(Lines(theirs[Orders]), Lines(ours[Orders]));
        Assert.Equal(LastOfEachKey(theirs[State]), LastOfEachKey(ours[State]));
        (await mirror.CommandAsync("verify")).Succeeded();

        async Task DeleteStartAsync() =>
            (await source.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Orders, 0)] = 57 })).EnsureSuccess();

        async Task ProgressAsync()
        {
            long[] wanted = [];
            await source.UntilAsync("the source responds", async () => (wanted = await Mirror.EndsAsync(source, Orders, State)).Min() > 0);
            await source.UntilAsync("the copy has passed the source's ends", async () =>
            {
                mirror.Run.KeepRunning();
                return (await Mirror.EndsAsync(copy, Orders, State)).Zip(wanted).All(static ends => ends.First > ends.Second + 100);
            });
        }

        static bool HasCompacted(BrokerProcess node) =>
            Path.Combine(node.DataDirectory, "cleaner-offset-checkpoint") is var path && File.Exists(path) && File.ReadAllText(path).Contains(State);
    }
}
