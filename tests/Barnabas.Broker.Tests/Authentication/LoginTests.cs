using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Configuration;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Protocol.Errors;
using static Barnabas.Broker.Tests.Authentication.SaslNode;

namespace Barnabas.Broker.Tests.Authentication;

/// <summary>Our clients log in to a broker with passwords and delegation tokens, or learn why they cannot.</summary>
public sealed class LoginTests : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly SaslNode _node = new();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_wrong_password_and_an_unknown_user_get_the_same_answer()
    {
        const string Name = "zoë=a,b", Awkward = "hunter2 \"ü\\;\n";
        await _node.StartAsync();
        await AlterAsync(ScramAlteration.Upsert(Name, ScramMechanism.Sha256, Awkward));

        Assert.Equal("User:alice", await _node.LogInAsync(Alice));
        Assert.Equal($"User:{Name}", await _node.LogInAsync(SaslOptions.ScramSha256(Name, Awkward)));
        Assert.Equal(await _node.RefusalAsync(SaslOptions.Plain("alice", "not-hunter2")), await _node.RefusalAsync(SaslOptions.Plain(Password, "alice")));
        Assert.Equal(await _node.RefusalAsync(SaslOptions.ScramSha256(Name, Password)), await _node.RefusalAsync(SaslOptions.ScramSha256("nobody", Password)));
    }

    [Fact]
    public async Task A_refusal_reaches_every_kind_of_call()
    {
        await _node.StartAsync();
        var wrong = SaslOptions.Plain("alice", "not-hunter2");
        await using KafkaProducer<string, string> producer = new(_node.Client(new ProducerOptions(), wrong));
        await using KafkaProducer<string, string> transactional = new(_node.Client(new ProducerOptions { TransactionalId = "t" }, wrong));
        await using KafkaConsumer<string, string> consumer = new(_node.Client(new ConsumerOptions(), wrong));

        await Assert.ThrowsAsync<KafkaAuthenticationException>(async () => await producer.SendAsync(new("orders", "k", "v")));
        Assert.Contains("check the username and password", (await Assert.ThrowsAnyAsync<KafkaException>(async () => await transactional.InitTransactionsAsync())).Message);
        consumer.Assign([Orders]);
        await Assert.ThrowsAsync<KafkaAuthenticationException>(async () => await consumer.PollAsync(Bound));
        await Assert.ThrowsAsync<KafkaAuthenticationException>(async () => await consumer.EndOffsetsAsync([Orders]));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    [InlineData(GroupProtocol.Auto)]
    [Slow]
    public async Task Running_clients_report_a_removed_credential_and_go_on_when_it_is_back(GroupProtocol protocol)
    {
        await _node.StartAsync();
        var carol = SaslOptions.ScramSha256("carol", Password);
        await AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, Password));
        await using KafkaProducer<string, string> producer = new(_node.Client(new ProducerOptions(), carol));
        await using KafkaConsumer<string, string> consumer = new(_node.Client(new ConsumerOptions { GroupId = "g", GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest }, carol));
        await producer.SendAsync(new("orders", "k", "before"));

        await AlterAsync(ScramAlteration.Delete("carol", ScramMechanism.Sha256));
        await UntilClosedAsync("carol");
        consumer.Subscribe(["orders"]);
        await Assert.ThrowsAsync<KafkaAuthenticationException>(async () => await producer.SendAsync(new("orders", "k", "refused")));
        await Assert.ThrowsAsync<KafkaAuthenticationException>(async () => await consumer.PollAsync(Bound));

        await AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, Password));
        await UntilAcceptedAsync(async () => Assert.Equal(1, (await producer.SendAsync(new("orders", "k", "after"))).Offset));
        await UntilAcceptedAsync(async () => Assert.Equal("before", (await consumer.PollAsync(Bound)).First().Value));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    [Slow]
    public async Task Running_clients_report_a_missing_ACL_and_go_on_when_it_is_added(GroupProtocol protocol)
    {
        await _node.StartAsync(("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:alice"));
        var bob = SaslOptions.Plain("bob", Password);
        await using AdminClient admin = _node.Admin(Alice), outsider = _node.Admin(bob);
        await using KafkaProducer<string, string> producer = new(_node.Client(new ProducerOptions(), bob));
        await using KafkaConsumer<string, string> consumer = new(_node.Client(new ConsumerOptions { GroupId = "g", GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest }, bob));
        AclBinding topic = new(AclResourceType.Topic, "orders", "User:bob", AclOperation.All);

        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, (await Assert.ThrowsAsync<KafkaException>(async () => (await outsider.CreateAclsAsync([topic])).EnsureSuccess())).Code);
        Assert.Equal("orders: Not authorized to access the topic.", (await Assert.ThrowsAsync<KafkaException>(async () => await producer.SendAsync(new("orders", "k", "refused")))).Message);
        (await admin.CreateAclsAsync([topic])).EnsureSuccess();
        await UntilAcceptedAsync(async () => await producer.SendAsync(new("orders", "k", "allowed")));

        consumer.Subscribe(["orders"]);
        Assert.Equal("g: Not authorized to access the group.", (await Assert.ThrowsAsync<KafkaException>(async () => await consumer.PollAsync(Bound))).Message);
        (await admin.CreateAclsAsync([new(AclResourceType.Group, "g", "User:bob", AclOperation.Read)])).EnsureSuccess();
        await UntilAcceptedAsync(async () => Assert.Equal("allowed", (await consumer.PollAsync(Bound)).First().Value));

        consumer.Subscribe(["payroll"]);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAsync<KafkaException>(async () => await consumer.PollAsync(Bound))).Code);
    }

    [Fact]
    public async Task Users_that_are_changed_dynamically_count_at_once_and_after_a_restart()
    {
        await _node.StartAsync();

        Assert.Contains("semicolon", (await Assert.ThrowsAsync<KafkaException>(() => SetPlainEntryAsync($"{PlainModule} required user_erin={Password}"))).Message);
        await SetPlainEntryAsync($"{PlainModule} required user_erin={Password};");
        await _node.RefusalAsync(Alice);
        await _node.Broker.StopAsync();
        await _node.StartAsync();

        await _node.RefusalAsync(Alice);
        Assert.Equal("User:erin", await _node.LogInAsync(SaslOptions.Plain("erin", Password)));
    }

    [Fact]
    public async Task The_wrong_port_or_mechanism_is_named_with_its_remedy()
    {
        await _node.StartAsync();
        await using AdminClient without = new(new() { BootstrapServers = _node.Address });
        await using AdminClient needless = new(_node.Client(new AdminOptions(), Alice) with { BootstrapServers = _node.OpenAddress });

        Assert.Contains("requires a SASL login: set security.protocol", (await Assert.ThrowsAsync<KafkaAuthenticationException>(() => without.ListTopicsAsync())).Message);
        Assert.Contains("does not use SASL on this port", (await Assert.ThrowsAsync<KafkaAuthenticationException>(() => needless.ListTopicsAsync())).Message);
        Assert.Contains("set sasl.mechanism to PLAIN or SCRAM-SHA-256", await _node.RefusalAsync(SaslOptions.ScramSha512("alice", Password)));
    }

    [Fact]
    public async Task A_changed_password_ends_the_sessions_of_that_user_only()
    {
        await _node.StartAsync();
        await AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, Password));
        await AlterAsync(ScramAlteration.Upsert("dave", ScramMechanism.Sha256, Password));
        await using AdminClient carol = _node.Admin(SaslOptions.ScramSha256("carol", Password));
        await using AdminClient dave = _node.Admin(SaslOptions.ScramSha256("dave", Password));
        await Task.WhenAll(carol.ListTopicsAsync(), dave.ListTopicsAsync());

        await AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, $"new-{Password}"));
        await UntilClosedAsync("carol");

        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => carol.ListTopicsAsync());
        Assert.DoesNotContain("connections of User:dave", _node.Log);
    }

    [Theory]
    [InlineData("")]
    [InlineData($"user_bob=new-{Password}")]
    public async Task A_PLAIN_user_who_is_removed_or_gets_another_password_loses_the_sessions(string entryOfBob)
    {
        await _node.StartAsync();
        await using AdminClient alice = _node.Admin(Alice);
        await using AdminClient bob = _node.Admin(SaslOptions.Plain("bob", Password));
        await Task.WhenAll(alice.ListTopicsAsync(), bob.ListTopicsAsync());

        await SetPlainEntryAsync($"{PlainModule} required user_alice={Password} {entryOfBob};");
        await UntilClosedAsync("bob");

        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => bob.ListTopicsAsync());
        Assert.DoesNotContain("connections of User:alice", _node.Log);
    }

    [Fact]
    [Slow]
    public async Task A_producer_that_knows_the_password_loses_nothing_when_its_sessions_end()
    {
        await _node.StartAsync();
        await AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, Password));
        await using KafkaProducer<string, string> producer = new(_node.Client(new ProducerOptions(), SaslOptions.ScramSha256("carol", Password)));
        await producer.SendAsync(new("orders", "k", "first"));

        // The same password gets a new salt, so the credential changes.
        Task changing = AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, Password)).ContinueWith(_ => UntilClosedAsync("carol"), TaskScheduler.Default).Unwrap();
        long sent = 1;
        for (; !changing.IsCompleted; sent++)
        {
            Assert.Equal(sent, (await producer.SendAsync(new("orders", "k", "during"))).Offset);
        }

        await changing;
        Assert.Equal(sent, (await producer.SendAsync(new("orders", "k", "last"))).Offset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_sessions_of_a_delegation_token_end_with_the_token_or_with_its_owner(bool deletesOwner)
    {
        await _node.StartAsync(("delegation.token.secret.key", Password));
        await AlterAsync(ScramAlteration.Upsert("carol", ScramMechanism.Sha256, Password));
        await using AdminClient owner = _node.Admin(SaslOptions.ScramSha256("carol", Password));
        var token = await owner.CreateDelegationTokenAsync();
        await using AdminClient holder = _node.Admin(SaslOptions.DelegationToken(token.TokenId, Convert.ToBase64String(token.Hmac.Span)));
        await holder.ListTopicsAsync();

        await (deletesOwner ? AlterAsync(ScramAlteration.Delete("carol", ScramMechanism.Sha256)) : owner.ExpireDelegationTokenAsync(token.Hmac));

        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => holder.ListTopicsAsync()) is KafkaAuthenticationException);
    }

    [Fact]
    public async Task A_delegation_token_logs_in_as_its_owner_until_it_expires()
    {
        await _node.StartAsync(("delegation.token.secret.key", Password), ("delegation.token.expiry.time.ms", "600000"));
        await using AdminClient owner = _node.Admin(Alice);
        var token = await owner.CreateDelegationTokenAsync();
        string hmac = Convert.ToBase64String(token.Hmac.Span);
        var login = SaslOptions.DelegationToken(token.TokenId, hmac);
        await using AdminClient holder = _node.Admin(login);

        Assert.Equal("User:alice", await _node.LogInAsync(login));
        Assert.Equal(ErrorCode.DelegationTokenRequestNotAllowed, (await Assert.ThrowsAsync<KafkaException>(() => holder.CreateDelegationTokenAsync())).Code);
        await _node.RefusalAsync(SaslOptions.DelegationToken(token.TokenId, Password));
        await _node.RefusalAsync(SaslOptions.ScramSha256(token.TokenId, hmac));

        _node.Time.Skip(601);
        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => holder.ListTopicsAsync());
    }

    [Theory]
    [InlineData(Acks.All)]
    [InlineData(Acks.None)]
    public async Task Sessions_are_renewed_between_pipelined_requests_without_a_retry(Acks acks)
    {
        const int Rounds = 4, Records = 200;
        ConcurrentDictionary<string, long> counts = [];
        AsyncLocal<bool> isOurs = new();
        using MeterListener meters = new();
        meters.InstrumentPublished = (instrument, listener) =>
        {
            if (isOurs.Value && instrument.Meter.Name == AuthenticationMetrics.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        meters.SetMeasurementEventCallback<long>((instrument, _, _, _) => counts.AddOrUpdate(instrument.Name, 1, static (_, count) => count + 1));
        meters.Start();
        isOurs.Value = true;
        await _node.StartAsync(("listener.name.sasl_plaintext.plain.connections.max.reauth.ms", "600000"), ("connections.max.idle.ms", "86400000"));
        ProducerOptions options = new() { Acks = acks, EnableIdempotence = false, Retries = 0, LingerMs = 0, BatchSize = 1, RequestTimeoutMs = 9_000_000, DeliveryTimeoutMs = 10_000_000, ConnectionsMaxIdleMs = -1 };
        await using KafkaProducer<string, string> producer = new(_node.Client(options, Alice));
        await using KafkaConsumer<string, string> consumer = new(new() { BootstrapServers = _node.OpenAddress, AutoOffsetReset = AutoOffsetReset.Earliest });
        await producer.SendAsync(new("orders", "k", "0"));
        consumer.Assign([Orders]);
        List<string?> read = [];

        for (int sent = 1; sent <= Rounds * Records; sent++)
        {
            _ = producer.SendAsync(new("orders", "k", $"{sent}"));
            _node.Time.Skip(sent % Records == Records / 2 ? 515 : 0);
            while (sent % Records == 0 && read.Count <= sent)
            {
                var records = await consumer.PollAsync(Bound);
                Assert.NotEmpty(records);
                read.AddRange(records.Select(static record => record.Value));
            }
        }

        Assert.Equal(Enumerable.Range(0, (Rounds * Records) + 1).Select(static number => $"{number}"), read);
        Assert.Equal(["reauthentication-latency", "successful-authentication-total", "successful-reauthentication-total"], counts.Keys.Order());
        Assert.Equal(Rounds, counts["successful-reauthentication-total"]);
    }

    [Fact]
    public async Task A_client_that_does_not_renew_its_session_is_disconnected()
    {
        await _node.StartAsync(("connections.max.reauth.ms", "300000"));
        await using AdminClient admin = new(_node.Client(new AdminOptions(), Alice) with { Time = TimeProvider.System });
        await admin.ListTopicsAsync();

        _node.Time.Skip(301);
        await admin.ListTopicsAsync();

        await Wait.UntilAsync(() => Task.FromResult(_node.Log.Contains("the SASL session of User:alice has expired")));
    }

    [Fact]
    public async Task A_step_of_the_wall_clock_neither_ends_nor_extends_a_session()
    {
        const string Expired = "the SASL session of User:alice has expired";
        await _node.StartAsync(("connections.max.reauth.ms", "300000"));
        await using AdminClient admin = new(_node.Client(new AdminOptions(), Alice) with { Time = TimeProvider.System });
        await admin.ListTopicsAsync();

        _node.Time.StepWallClock(3600);
        await admin.ListTopicsAsync();
        Assert.DoesNotContain(Expired, _node.Log);

        _node.Time.StepWallClock(-7200);
        _node.Time.Skip(301);
        await admin.ListTopicsAsync();
        await Wait.UntilAsync(() => Task.FromResult(_node.Log.Contains(Expired)));
    }

    [Fact]
    public async Task The_listeners_section_of_the_JAAS_file_comes_before_KafkaServer()
    {
        string file = Path.Combine(_node.Directory, "jaas.conf");
        File.WriteAllText(file, $$"""
            KafkaServer { {{PlainModule}} required user_alice="hunter2"; };
            /* The listener's own. */
            sasl_plaintext.KafkaServer {
                org.apache.kafka.common.security.scram.ScramLoginModule required; // Users are in the metadata.
                {{PlainModule}} required
                    user_dave="${dave.password}";
            };
            """);
        _node.KafkaOpts = $"-Xmx1G -Djava.security.auth.login.config={file} -Ddave.password=hunter2";
        await _node.StartAsync((PlainKey, ""));

        Assert.Equal("User:dave", await _node.LogInAsync(SaslOptions.Plain("dave", Password)));
        await _node.RefusalAsync(Alice);
    }

    [Fact]
    public async Task The_users_of_PLAIN_are_those_of_all_its_modules_and_of_no_other()
    {
        string file = Path.Combine(_node.Directory, "jaas.conf");
        File.WriteAllText(file, $$"""
            KafkaServer {
                org.apache.kafka.common.security.scram.ScramLoginModule required user_admin="hunter2";
                {{PlainModule}} required user_alice="not-hunter2";
                {{PlainModule}} required user_alice="hunter2" user_bob="hunter2";
            };
            """);
        _node.KafkaOpts = $"-Djava.security.auth.login.config={file}";
        await _node.StartAsync((PlainKey, ""));

        Assert.Equal("User:bob", await _node.LogInAsync(SaslOptions.Plain("bob", Password)));
        await _node.RefusalAsync(Alice);
        await _node.RefusalAsync(SaslOptions.Plain("admin", Password));
    }

    [Fact]
    public async Task A_password_outside_ASCII_works_with_a_warning()
    {
        await _node.StartAsync((PlainKey, $"{PlainModule} required user_alice=\"hunter2ä\";"));

        Assert.Equal("User:alice", await _node.LogInAsync(SaslOptions.Plain("alice", "hunter2ä")));
        Assert.Contains($"{PlainKey} has characters outside ASCII", _node.Log);
    }

    [Theory]
    [InlineData(PlainKey, "org.apache.kafka.common.security.scram.ScramLoginModule required user_alice=hunter2;", "has no users")]
    [InlineData(PlainKey, $"{PlainModule} required user_admin\u00A0=hunter2;", "U+00A0")]
    [InlineData(PlainKey, $"{PlainModule} required user_alice=\"hunter2\"", "does not end with a semicolon")]
    [InlineData(PlainKey, "", "has no users")]
    [InlineData(PlainKey, "com.sun.security.auth.module.LdapLoginModule required;", $"use {PlainModule}")]
    [InlineData("sasl.enabled.mechanisms", "DIGEST-MD5", "choose from PLAIN")]
    [InlineData("sasl.enabled.mechanisms", "GSSAPI", "list the mechanisms that you mean")]
    [InlineData("sasl.enabled.mechanisms", "OAUTHBEARER", "nothing checks tokens")]
    [InlineData("sasl.server.callback.handler.class", "com.example.Ldap", "remove the key")]
    public async Task A_broker_with_unusable_settings_does_not_start(string key, string value, string expected)
    {
        string message = (await Assert.ThrowsAsync<ConfigurationException>(() => _node.StartAsync((key, value)))).Message;

        Assert.Contains(key, message);
        Assert.Contains(expected, message);
        Assert.DoesNotContain(Password, message);
    }

    /// <summary>A refusal is remembered until the client's back-off is over.</summary>
    private static Task UntilAcceptedAsync(Func<Task> call) => Wait.UntilAsync(async () =>
    {
        try
        {
            await call();
            return true;
        }
        catch (KafkaException e) when (e is KafkaAuthenticationException or { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed })
        {
            return false;
        }
    });

    private Task UntilClosedAsync(string user) =>
        Wait.UntilAsync(() => Task.FromResult(_node.Log.Contains($"connections of User:{user}, whose credential has been deleted or changed")));

    private async Task SetPlainEntryAsync(string entry)
    {
        await using AdminClient admin = new(new() { BootstrapServers = _node.OpenAddress });
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.Broker(1)] = [ConfigAlteration.Set(PlainKey, entry)],
        };
        (await admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
    }

    private async Task AlterAsync(ScramAlteration alteration)
    {
        await using AdminClient admin = _node.Admin(Alice);
        (await admin.AlterUserScramCredentialsAsync([alteration])).EnsureSuccess();
    }
}
