using Barnabas.Differential.Tests.Nodes;
using Barnabas.Differential.Tests.Scenarios;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Access;

/// <summary>A broker of ours that has only CLUSTER_ACTION joins a controller, and passes on the requests of its clients.</summary>
public abstract class ForwardingChecks(SecuredFixture fixture)
{
    private const int BrokerId = 2;
    private const int TimeoutMs = 30_000;

    private readonly int _port = Ports.Next();

    [Fact]
    public async Task The_controller_applies_the_rights_and_the_quota_of_the_client()
    {
        SecuredNode controller = await fixture.StartAsync();
        await using var broker = new EmbeddedNode { ClusterId = (await controller.Admin.PrepareAsync(new DescribeClusterRequest(), 0)).ClusterId };
        string listeners = $"PLAINTEXT://127.0.0.1:{broker.Port},SASL://127.0.0.1:{_port}";
        SecuredNode.Secure(broker, Account.Named("only_cluster_action"));
        broker.Settings["process.roles"] = "broker";
        broker.Settings["node.id"] = $"{BrokerId}";
        broker.Settings["controller.quorum.voters"] = $"1@127.0.0.1:{controller.Node.ControllerPort}";
        broker.Settings["listeners"] = listeners;
        broker.Settings["advertised.listeners"] = listeners;

        // The broker lets this user pass, so it is the controller that refuses its address.
        broker.Settings["super.users"] = $"User:{Account.Elsewhere.Name}";
        try
        {
            await broker.StartAsync();
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await AskAsync(Creation("refused", 1), 7, Account.Elsewhere)).Topics[0].ErrorCode);
            await AdministerAsync();
            await OverdrawAsync(controller.Admin);
            await broker.StopAsync();
        }
        finally
        {
            await controller.Admin.PrepareAsync(Limit(null), 1);
            await controller.Admin.PrepareAsync(new UnregisterBrokerRequest { BrokerId = BrokerId }, 0);
            await controller.Admin.SettleAsync();
        }
    }

    private static AlterClientQuotasRequest Limit(double? rate) => new() { Entries = [QuotaScenarios.Entry($"user={Account.Allowed.Name}", ("controller_mutation_rate", rate))] };

    private static CreateTopicsRequest Creation(string name, int partitions) => new() { Topics = [new() { Name = name, NumPartitions = partitions, ReplicationFactor = 1 }] };

    private async Task AdministerAsync()
    {
        Assert.Equal(ErrorCode.None, (await AskAsync(new CreateAclsRequest { Creations = [Acls.Of(Acls.Topic, "forwarded")] }, 0)).Results[0].ErrorCode);
        Assert.Single((await AskAsync(new DeleteAclsRequest { Filters = [Acls.Deletion("forwarded")] }, 0)).FilterResults[0].MatchingAcls);
        Assert.Equal(ErrorCode.None, (await AskAsync(new AlterUserScramCredentialsRequest { Upsertions = [ScramScenarios.Of("carol")] }, 0)).Results[0].ErrorCode);
        Assert.Equal(ErrorCode.None, (await AskAsync(new AlterUserScramCredentialsRequest { Deletions = [new() { Name = "carol", Mechanism = 1 }] }, 0)).Results[0].ErrorCode);
        Assert.Equal(1, (await AskAsync(new DescribeQuorumRequest { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }] }, 2)).Topics[0].Partitions[0].LeaderId);

        var token = await AskAsync(new CreateDelegationTokenRequest(), 0);
        var expiry = new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = -1 };
        await Poll.UntilAsync("the controller knows the token", TimeSpan.FromMinutes(1), async () =>
            (await AskAsync(expiry, 2, Account.WithoutAcl)).ErrorCode == ErrorCode.DelegationTokenOwnerMismatch);
        Assert.Equal(ErrorCode.None, (await AskAsync(expiry, 2)).ErrorCode);

        await AskAsync(new MetadataRequest { Topics = [new() { Name = "automatic" }] }, 12);
        Assert.Equal(ErrorCode.None, (await AskAsync(new DeleteTopicsRequest { TopicNames = ["automatic"], TimeoutMs = TimeoutMs }, 0)).Responses[0].ErrorCode);
    }

    private async Task OverdrawAsync(Peer admin)
    {
        Assert.Equal(ErrorCode.None, (await AskAsync(Limit(0.001), 1)).Entries[0].ErrorCode);
        await admin.SettleAsync();
        var first = await AskAsync(Creation("costly", 2), 7);
        Assert.Equal((ErrorCode.None, 0), (first.Topics[0].ErrorCode, first.ThrottleTimeMs));

        var second = await AskAsync(Creation("late", 1), 6);
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, second.Topics[0].ErrorCode);
        Assert.InRange(second.ThrottleTimeMs, 1_900_000, 2_000_000);
        var growth = new CreatePartitionsRequest { Topics = [new() { Name = "costly", Count = 3, Assignments = null }], TimeoutMs = TimeoutMs };
        var deletion = new DeleteTopicsRequest { TopicNames = ["costly"], TimeoutMs = TimeoutMs };
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (await AskAsync(growth, 3)).Results[0].ErrorCode);
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (await AskAsync(deletion, 5)).Responses[0].ErrorCode);

        // Older clients are served, and then delayed for all six partitions.
        Assert.Equal(ErrorCode.None, (await AskAsync(growth, 2)).Results[0].ErrorCode);
        var deleted = await AskAsync(deletion, 4);
        Assert.Equal(ErrorCode.None, deleted.Responses[0].ErrorCode);
        Assert.InRange(deleted.ThrottleTimeMs, 5_800_000, 6_000_000);
    }

    /// <summary>Asks on a new connection, because a throttled one is not read from.</summary>
    private async Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> request, short version, Account? account = null)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        await using var peer = new Peer(_port, account ?? Account.Allowed);
        return await peer.PrepareAsync(request, version);
    }
}
