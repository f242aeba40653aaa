using System.Text.Json;
using Barnabas.Protocol.Messages;
using Confluent.Kafka;
using static Barnabas.Interop.Tests.Sasl.SaslBroker;

namespace Barnabas.Interop.Tests.Sasl;

/// <summary>Runs the suite against Barnabas, and lets other people's clients log in with each mechanism that they have.</summary>
public sealed class OurSaslTests(SaslBroker.Ours broker) : SaslSuite(broker), IClassFixture<SaslBroker.Ours>
{
    [Fact]
    public void Unsigned_tokens_come_with_a_warning()
    {
        Assert.Contains("Listener SASL_SSL accepts UNSIGNED", Broker.Node.Log);
        Assert.DoesNotContain("Listener OIDC accepts UNSIGNED", Broker.Node.Log);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_oversized_message_closes_the_connection(bool isRenewal)
    {
        await using var wire = await WireConnection.ConnectAsync(Broker.PortOf(Open));
        await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        if (isRenewal)
        {
            await wire.AskAsync(PlainMessage("alice"), 2);
            await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        }

        await Assert.ThrowsAsync<EndOfStreamException>(() => wire.AskAsync(new SaslAuthenticateRequest { AuthBytes = new byte[524_288] }, 2));
    }

    [Fact]
    public async Task Kcat_logs_in_to_our_executable()
    {
        Assert.SkipUnless(Tool.OnPath("kcat"), "kcat is not installed (Debian: kcat).");
        await using OurExecutable executable = new();
        await executable.InitializeAsync();

        await EachWritesAsync(executable, Every(Enabled, executable.LibrdkafkaProperties), async (topic, logins) =>
        {
            foreach (var login in logins)
            {
                (await Tool.RunAsync("kcat", ["-F", executable.FileOf(login), "-P", "-t", topic], "value\n", executable.Kdc.Environment)).Succeeded();
            }
        });
    }

    /// <summary>kafka-python is the client that uses version 0 of the handshake.</summary>
    [Theory]
    [InlineData("kafka")]
    [InlineData("confluent_kafka")]
    public Task Python_logs_in(string module) => EachWritesAsync(Broker, Every(Enabled, Broker.LibrdkafkaProperties), async (topic, logins) =>
    {
        Tool.RequirePython(module);
        Assert.SkipUnless(module != "kafka" || !KeyDistributionCenter.IsInstalled || Directory.Exists("/usr/lib/python3/dist-packages/gssapi"), "Python has no gssapi (Debian: python3-gssapi).");
        (await Tool.RunAsync("/usr/bin/python3", [Tool.ScriptPath("sasl_logins.py"), module, topic], JsonSerializer.Serialize(logins), Broker.Kdc.Environment)).Succeeded();
    });

    [Fact]
    public async Task Confluent_Kafka_logs_in()
    {
        ProducerConfig oidc = new()
        {
            BootstrapServers = Broker.AddressOf("OIDC"),
            BrokerAddressFamily = BrokerAddressFamily.V4,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.OAuthBearer,
            SaslOauthbearerMethod = SaslOauthbearerMethod.Oidc,
            SaslOauthbearerTokenEndpointUrl = Broker.Provider.TokenUrl,
            SaslOauthbearerClientId = "alice",
            SaslOauthbearerClientSecret = IdentityProvider.Secret,
            SaslOauthbearerExtensions = "logicalCluster=one",
        };
        await EachWritesAsync(Broker, [.. Every(Mechanisms, Broker.LibrdkafkaProperties), oidc.ToDictionary()], static (topic, logins) => Task.WhenAll(logins.Select(async login =>
        {
            using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(login) { MessageTimeoutMs = 60_000 }).Build();
            await producer.ProduceAsync(topic, new() { Value = "value" });
        })));

        await using Client.Administration.AdminClient ours = new(Client.Administration.AdminOptions.FromProperties(oidc));
        Assert.NotEmpty(await ours.ListTopicsAsync());
    }

    /// <summary>With the system's librdkafka, because the package has no build with Kerberos that loads on Debian.</summary>
    [Fact]
    public async Task Confluent_Kafka_logs_in_with_Kerberos()
    {
        RequireKerberos();
        Assert.SkipUnless(Tool.OnPath("kcat"), "librdkafka is not installed (Debian: kcat brings it).");
        string program = Path.Combine(AppContext.BaseDirectory.Replace("Barnabas.Interop.Tests", "Barnabas.Copier"), "Barnabas.Copier");
        Dictionary<string, string> environment = new(Broker.Kdc.Environment) { [Confluent.Librdkafka.Variable] = "librdkafka.so.1" };

        await EachWritesAsync(Broker, Every(["GSSAPI"], Broker.LibrdkafkaProperties), async (topic, logins) =>
            (await Tool.RunAsync(program, ["send", topic], JsonSerializer.Serialize(logins), environment)).Succeeded());
    }

    [Fact]
    public async Task Javas_console_tools_log_in()
    {
        await JavaProgram.RequireAsync("4.3");
        await using Client.Administration.AdminClient owner = new(Client.Administration.AdminOptions.FromProperties(Broker.JavaProperties(Open, "PLAIN")));
        var token = await owner.CreateDelegationTokenAsync();
        Dictionary<string, string> delegated = new(Broker.JavaProperties(Open, "SCRAM-SHA-256"))
        {
            ["sasl.jaas.config"] = $"{Scram} username=\"{token.TokenId}\" password=\"{Convert.ToBase64String(token.Hmac.Span)}\" tokenauth=true;",
        };

        await EachWritesAsync(Broker, [.. Every(Enabled, Broker.JavaProperties), delegated, Broker.JavaPropertiesOfProvider()], async (topic, logins) =>
        {
            string input = Broker.FileOf(new() { ["one"] = "record" });
            string Command(string tool, Dictionary<string, string> login, string more = "") =>
                $"{input} {Tool.MainClass(tool, "4.3")} --bootstrap-server {login["bootstrap.servers"]} --topic {topic} --command-config {Broker.FileOf(login)}{more}\n".Replace(' ', '\t');
            string commands = string.Concat(logins.Select(login => Command("console-producer", login)))
                + Command("console-consumer", logins[^3], $" --from-beginning --max-messages {logins.Length} --timeout-ms 60000");
            string[] flags = [$"-Djava.security.krb5.conf={Broker.Kdc.Configuration}", $"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={Broker.Provider.TokenUrl}"];

            var run = await Tool.RunAsync("java", [.. flags, .. await JavaCommand.DescribeAsync("4.3", "256m", "ToolRunner")], commands, bound: TimeSpan.FromMinutes(5));

            Assert.True(run.Lines.Count(static line => line == "one=record") == logins.Length, run.All);
        });
    }

    [Fact]
    public async Task Java_outlasts_several_sessions_without_a_retry()
    {
        Storm.Require();
        string file = Broker.FileOf(new(Broker.JavaProperties(Open, "SCRAM-SHA-256")) { ["bootstrap.servers"] = Broker.AddressOf("BRIEF"), ["enable.idempotence"] = "false", ["retries"] = "0" });

        var run = await Tool.JavaAsync("producer-perf", $"--topic {await Broker.CreateTopicAsync()} --num-records 1000 --throughput 50 --record-size 10 --command-config {file} --print-metrics");

        Assert.Matches(@"successful-reauthentication-total:\S+ +: [1-9]", run.Succeeded().Out);
        Assert.Matches(@"producer-metrics:record-error-total:\S+ +: 0", run.Out);
    }

    [Theory]
    [InlineData("alice@", "carol@", "the keytab has no key of this principal")]
    [InlineData("alice@", "bob@", "no rule in the broker's sasl.kerberos.principal.to.local.rules")]
    [InlineData("storeKey=true", "serviceName=other", "no ticket for the service other/localhost")]
    public async Task A_mistake_with_Kerberos_ends_a_tool_with_a_sentence(string right, string wrong, string expected)
    {
        RequireKerberos();
        var properties = Broker.JavaProperties(Open, "GSSAPI");
        properties["sasl.jaas.config"] = properties["sasl.jaas.config"].Replace(right, wrong);

        Assert.Contains(expected, (await ListTopicsAsync(properties, Broker.Kdc.Environment)).Failed().All);
    }

    private static Dictionary<string, string>[] Every(string[] mechanisms, Func<string, string, Dictionary<string, string>> properties) =>
        [.. Protocols.SelectMany(_ => mechanisms, properties)];

    /// <summary>Has a client write one record with each login, and counts the records.</summary>
    private static async Task EachWritesAsync(SaslBroker target, Dictionary<string, string>[] logins, Func<string, Dictionary<string, string>[], Task> write)
    {
        string topic = await target.CreateTopicAsync();
        await write(topic, logins);

        await using Client.Consuming.KafkaConsumer<string, string> consumer = new(new() { BootstrapServers = target.Node.Bootstrap });
        Assert.Equal(logins.Length, Assert.Single(await consumer.EndOffsetsAsync([new(topic, 0)])).Value);
    }
}
