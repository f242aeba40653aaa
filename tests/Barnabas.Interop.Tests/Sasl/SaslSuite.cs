using System.Diagnostics;
using System.Text;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Interop.Tests.Sasl.SaslBroker;

namespace Barnabas.Interop.Tests.Sasl;

/// <summary>What Barnabas and Apache Kafka have to do alike: let our client in, and answer the requests of a login.</summary>
public abstract class SaslSuite(SaslBroker broker)
{
    protected const string Open = "SASL_PLAINTEXT";

    public static MatrixTheoryData<string, string> Logins => new(Protocols, Mechanisms);

    protected SaslBroker Broker => broker;

    [Theory]
    [MemberData(nameof(Logins))]
    public async Task Our_client_writes_with_Javas_properties_and_reads_with_librdkafkas(string protocol, string mechanism)
    {
        string topic = await broker.CreateTopicAsync();
        await using KafkaProducer<string, string> producer = new(ProducerOptions.FromProperties(broker.JavaProperties(protocol, mechanism)));
        await using KafkaConsumer<string, string> consumer = new(ConsumerOptions.FromProperties(broker.LibrdkafkaProperties(protocol, mechanism)) with { AutoOffsetReset = AutoOffsetReset.Earliest });

        await producer.SendAsync(new(topic, "key", mechanism));
        consumer.Assign([new(topic, 0)]);

        Assert.Equal(mechanism, Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1))).Value);
    }

    [Fact]
    public async Task Our_tools_log_in_with_a_keytab_in_a_JAAS_file_and_with_a_ticket_cache()
    {
        RequireKerberos();
        string topic = await broker.CreateTopicAsync();
        var properties = broker.JavaProperties("SASL_SSL", "GSSAPI");
        properties.Remove("sasl.jaas.config", out string? entry);
        string jaas = $"{broker.Node.Directory}/client-jaas.conf";
        File.WriteAllText(jaas, $"KafkaClient {{ {entry} }};");
        string noRealm = $"{broker.Node.Directory}/no-realm.conf";
        File.WriteAllText(noRealm, "[libdefaults]\ndns_lookup_kdc = false\n");

        var withKeytab = await ListTopicsAsync(properties, new() { ["KRB5_CONFIG"] = noRealm, ["KAFKA_OPTS"] = $"-Djava.security.auth.login.config={jaas} -Djava.security.krb5.conf={broker.Kdc.Configuration}" });
        var withTicket = await ListTopicsAsync(broker.LibrdkafkaProperties(Open, "GSSAPI"), broker.Kdc.Environment);

        Assert.Contains(topic, withKeytab.Succeeded().Lines);
        Assert.Contains(topic, withTicket.Succeeded().Lines);
    }

    [Fact]
    public async Task A_ticket_for_another_service_in_the_keytab_is_refused()
    {
        RequireKerberos();
        var properties = broker.JavaProperties(Open, "GSSAPI");
        properties["sasl.kerberos.service.name"] = "web";

        Assert.Contains("check that the broker runs as the service web", (await ListTopicsAsync(properties, broker.Kdc.Environment)).Failed().All);
    }

    [Fact]
    public async Task Our_client_logs_in_with_a_signed_token_unless_it_is_for_another_audience()
    {
        string topic = await broker.CreateTopicAsync();
        var options = AdminOptions.FromProperties(broker.JavaPropertiesOfProvider());
        OAuthToken foreign = new(broker.Provider.Issue("alice", static claims => claims["aud"] = "shop"), DateTimeOffset.UtcNow.AddHours(1));

        await using AdminClient welcome = new(options), stranger = new(options with { Sasl = SaslOptions.OAuthBearer(_ => Task.FromResult(foreign)) });

        Assert.Contains(await welcome.ListTopicsAsync(), listed => listed.Name == topic);
        Assert.Contains("refused the OAUTHBEARER login", (await Assert.ThrowsAsync<KafkaAuthenticationException>(() => stranger.ListTopicsAsync())).Message);
    }

    [Fact]
    public async Task Our_client_logs_in_with_a_delegation_token()
    {
        var options = AdminOptions.FromProperties(broker.JavaProperties(Open, "PLAIN"));
        await using AdminClient owner = new(options);
        var token = await owner.CreateDelegationTokenAsync();
        string topic = await broker.CreateTopicAsync();

        await using AdminClient holder = new(options with { Sasl = SaslOptions.DelegationToken(token.TokenId, Convert.ToBase64String(token.Hmac.Span), "SCRAM-SHA-512") });

        Assert.Contains(await holder.ListTopicsAsync(), listed => listed.Name == topic);
    }

    [Fact]
    public async Task Our_client_explains_each_refusal()
    {
        var good = AdminOptions.FromProperties(broker.JavaProperties(Open, "PLAIN"));
        (AdminOptions, string)[] cases =
        [
            (good with { Sasl = SaslOptions.Plain("alice", "wrong") }, "(Authentication failed: Invalid username or password)"),
            (good with { Sasl = SaslOptions.ScramSha512("alice", "wrong") }, "due to invalid credentials with SASL mechanism SCRAM-SHA-512)"),
            (good with { Sasl = SaslOptions.OAuthBearer(static _ => Task.FromResult(new OAuthToken("a.b.", default))) }, "refused the OAUTHBEARER login"),
            (good with { BootstrapServers = broker.Node.Bootstrap }, "does not use SASL on this port"),
            (new() { BootstrapServers = good.BootstrapServers }, "requires a SASL login"),
            (AdminOptions.FromProperties(broker.JavaProperties("SASL_SSL", "PLAIN")) with { Tls = new() }, "ssl.truststore.location"),
        ];

        foreach (var (options, expected) in cases)
        {
            await using AdminClient admin = new(options);
            Assert.Contains(expected, (await Assert.ThrowsAsync<KafkaAuthenticationException>(() => admin.ListTopicsAsync())).Message);
        }
    }

    [Fact]
    public async Task Our_client_outlasts_several_sessions_without_a_retry()
    {
        Storm.Require();
        string topic = await broker.CreateTopicAsync();
        var options = ProducerOptions.FromProperties(broker.JavaProperties(Open, "SCRAM-SHA-256"));
        await using KafkaProducer<string, string> producer = new(options with { BootstrapServers = broker.AddressOf("BRIEF"), EnableIdempotence = false, Retries = 0 });

        for (var (offset, clock) = (0, Stopwatch.StartNew()); clock.Elapsed.TotalSeconds < 7; offset++)
        {
            Assert.Equal(offset, (await producer.SendAsync(new(topic, "key", "value"))).Offset);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_before_the_end_of_the_login_closes_the_connection(bool afterHandshake)
    {
        await using var wire = await WireConnection.ConnectAsync(broker.PortOf(Open));
        Assert.NotEmpty((await wire.AskAsync(new ApiVersionsRequest(), 0)).ApiKeys);
        if (afterHandshake)
        {
            await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        }

        // After the handshake Apache Kafka first sends a response without content.
        await Assert.ThrowsAsync<EndOfStreamException>(async () =>
        {
            Assert.Empty((await wire.AskAsync(new MetadataRequest(), 1)).Brokers);
            await wire.ReceiveAsync();
        });
    }

    [Fact]
    public async Task A_request_right_behind_a_wrong_password_is_not_served()
    {
        await using var wire = await WireConnection.ConnectAsync(broker.PortOf(Open));
        await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        CreateTopicsRequest creation = new() { Topics = [new() { Name = "uninvited", NumPartitions = 1, ReplicationFactor = 1 }] };

        await wire.SendAsync((byte[])[.. WireConnection.Encode(PlainMessage("nobody"), 1, 2), .. WireConnection.Encode(creation, 4, 3)]);

        await Assert.ThrowsAsync<EndOfStreamException>(async () =>
        {
            await wire.ReceiveAsync();
            await wire.ReceiveAsync();
        });
        await TopicAdmin.CreateAsync(broker.Node.Port, "uninvited", 1);
    }

    [Fact]
    public async Task An_unknown_mechanism_gets_the_list_and_then_the_connection_closes()
    {
        await using var wire = await WireConnection.ConnectAsync(broker.PortOf(Open));

        var response = await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "plain" }, 1);

        Assert.Equal(ErrorCode.UnsupportedSaslMechanism, response.ErrorCode);
        Assert.Equal(Enabled.Order(), response.Mechanisms.Order());
        await Assert.ThrowsAsync<EndOfStreamException>(() => wire.ReceiveAsync());
    }

    [Theory]
    [InlineData("PLAIN", "alice", ErrorCode.None)]
    [InlineData("PLAIN", "bob", ErrorCode.SaslAuthenticationFailed)]
    [InlineData("SCRAM-SHA-256", "alice", null)]
    public async Task A_session_is_renewed_only_with_the_same_mechanism_and_principal(string mechanism, string user, ErrorCode? expected)
    {
        await using var wire = await WireConnection.ConnectAsync(broker.PortOf(Open));
        await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        Assert.Equal(SessionMs, (await wire.AskAsync(PlainMessage("alice"), 2)).SessionLifetimeMs);
        Assert.Equal(ErrorCode.IllegalSaslState, (await wire.AskAsync(PlainMessage("bob"), 2)).ErrorCode);

        await wire.AskAsync(new SaslHandshakeRequest { Mechanism = mechanism }, 1);

        if (expected is null)
        {
            await Assert.ThrowsAsync<EndOfStreamException>(() => wire.AskAsync(PlainMessage(user), 2));
        }
        else
        {
            Assert.Equal(expected, (await wire.AskAsync(PlainMessage(user), 2)).ErrorCode);
        }
    }

    protected Task<ToolResult> ListTopicsAsync(Dictionary<string, string> properties, Dictionary<string, string> environment) => Tool.RunAsync(
        BrokerProcess.Executable(), ["topics", "--list", "--bootstrap-server", properties["bootstrap.servers"], "--command-config", broker.FileOf(properties)], environment: environment);

    protected static SaslAuthenticateRequest PlainMessage(string user) => new() { AuthBytes = Encoding.UTF8.GetBytes($"\0{user}\0{Password}") };
}
