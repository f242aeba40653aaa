using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Processes;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.HonestClients;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The loads of <see cref="HonestLoadTests"/> on delegation tokens and quotas.</summary>
internal static class SecurityLoads
{
    private const int Connections = 50;

    private static readonly int LoginPort = Ports.Next();

    public static Task EnableTokensAsync(BrokerProcess node)
    {
        string listeners = $"PLAINTEXT://{node.Bootstrap},LOGIN://127.0.0.1:{LoginPort}";
        node.Set("listeners", $"{listeners},CONTROLLER://127.0.0.1:{node.ControllerPort}");
        node.Set("advertised.listeners", listeners);
        node.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
        node.Set("sasl.enabled.mechanisms", "PLAIN");
        node.Set(
            "listener.name.login.plain.sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required user_scheduler=\"secret\";");
        node.Set("delegation.token.secret.key", "key");
        return Task.CompletedTask;
    }

    /// <summary>A scheduler takes a token for each job. Some have the most renewers, with nearly the longest names.</summary>
    public static async Task CreateTokensAsync(HonestClients clients, int tokens)
    {
        var renewers = Enumerable.Range(0, 100).Select(
            static i => new CreateDelegationTokenRequest.CreatableRenewers { PrincipalType = "User", PrincipalName = $"{i:D35}" });

        // The start waits for only one listener, so let the node do some work before the other is used.
        await clients.CreateAsync("jobs", 1);
        await Task.WhenAll(Enumerable.Range(0, Connections).Select(async _ =>
        {
            await using KafkaConnection connection = await clients.Node.ConnectAsync(LoginPort);
            await LogInAsync(connection);
            for (int i = 0; i < tokens / Connections; i++)
            {
                var create = new CreateDelegationTokenRequest { Renewers = [.. renewers.Take(i == 0 ? 100 : 1)], MaxLifetimeMs = -1 };
                Assert.Equal(ErrorCode.None, (await CallAsync(connection, create, 2)).ErrorCode);
            }
        }));

        await using KafkaConnection admin = await clients.Node.ConnectAsync(LoginPort);
        await LogInAsync(admin);
        var all = new DescribeDelegationTokenRequest { Owners = null };
        await Poll.UntilAsync("all tokens are listed", Bound, async () => (await CallAsync(admin, all, 2)).Tokens.Count == tokens, 1000);
    }

    /// <summary>No client id becomes idle during the load, and a byte a second allows a burst of 1,000 bytes.</summary>
    public static Task LengthenQuotaWindowAsync(BrokerProcess node)
    {
        node.Set("quota.window.size.seconds", "100");
        return Task.CompletedTask;
    }

    /// <summary>Each job has a client id as long as a UUID. Three jobs that shared a quota would be throttled.</summary>
    public static async Task UseQuotasAsync(HonestClients clients, int ids)
    {
        await clients.CreateAsync("metered", 1);
        KafkaConnection admin = await clients.ConnectAsync();
        var alter = new AlterClientQuotasRequest
        {
            Entries = [new() { Entity = [new() { EntityType = "client-id", EntityName = null }], Ops = [new() { Key = "producer_byte_rate", Value = 1 }] }],
        };
        await RetryAsync(admin, alter, 1, static response => response.Entries[0].ErrorCode);
        ProduceRequest request = Produce("metered", 0, 300);
        await Poll.UntilAsync("the quota applies", Bound, async () => (await CallAsync(admin, request, 9)).ThrottleTimeMs > 0);

        await clients.RunAsync(ids, Connections, async (connection, i) =>
        {
            ProduceResponse response = await CallAsync(connection, request, 9, $"{i:D36}");
            RequireSuccess(response);
            Assert.Equal(0, response.ThrottleTimeMs);
        });
    }

    private static async Task LogInAsync(KafkaConnection connection)
    {
        Assert.Equal(ErrorCode.None, (await CallAsync(connection, new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode);
        var login = new SaslAuthenticateRequest { AuthBytes = "\0scheduler\0secret"u8.ToArray() };
        Assert.Equal(ErrorCode.None, (await CallAsync(connection, login, 1)).ErrorCode);
    }
}
