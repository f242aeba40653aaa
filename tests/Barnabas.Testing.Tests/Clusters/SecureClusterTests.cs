using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Time;

namespace Barnabas.Testing.Tests.Clusters;

public sealed class SecureClusterTests
{
    private static readonly TestUser Alice = new TestUser("alice") { Password = "a \"b\\" }.Writes("orders"), Bob = new TestUser("bob").Reads("orders", "billing");

    [Theory]
    [InlineData(SecurityProtocol.SaslSsl, 3, false)]
    [InlineData(SecurityProtocol.SaslPlaintext, 1, false)]
    [InlineData(SecurityProtocol.Ssl, 1, true)]
    public async Task Users_may_do_what_they_were_given_and_nothing_else(SecurityProtocol protocol, int brokers, bool inMemory)
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { SecurityProtocol = protocol, Users = [Alice, Bob], Brokers = brokers, InMemoryConnections = inMemory });
        await kafka.CreateTopicAsync("orders");
        string order = string.Join(',', Enumerable.Range(0, 100_000));
        await using var alice = new KafkaProducer<string, string>(ProducerOptions.FromProperties(kafka.ClientProperties("alice")));
        await alice.SendAsync(new("orders", "key", order));

        await using var bob = kafka.CreateConsumer<string, string>(kafka.As("bob", new ConsumerOptions { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest }));
        bob.Subscribe(["orders"]);
        Assert.Equal(order, Assert.Single(await bob.PollAsync(TimeSpan.FromMinutes(1))).Value);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAnyAsync<KafkaException>(() => alice.SendAsync(new("salaries", "key", "more")))).Code);
    }

    [Fact]
    public async Task Passwords_work_with_scram_too_and_after_a_restart()
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(Alice);
        await kafka.RestartAsync();
        AdminOptions options = kafka.As("alice", new AdminOptions());
        await using var right = kafka.CreateAdmin(options with { Sasl = SaslOptions.ScramSha512("alice", Alice.Password) });
        Assert.Empty(await right.ListTopicsAsync());
        await using var wrong = kafka.CreateAdmin(options with { Sasl = SaslOptions.ScramSha512("alice", "guessed") });
        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => wrong.ListTopicsAsync());
    }

    [Fact]
    public async Task Certificates_do_not_depend_on_the_clock_of_the_test()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.Ssl, Users = [Alice], Time = new ManualTime() });
        await using var admin = new AdminClient(kafka.As(TestUser.Admin, new AdminOptions()));
        Assert.Equal(Alice.Acls, await admin.DescribeAclsAsync(new()));
    }
}
