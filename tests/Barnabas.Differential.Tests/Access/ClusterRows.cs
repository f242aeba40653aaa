using Barnabas.Differential.Tests.Scenarios;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Access;

/// <summary>
/// The rows of the access matrix about the cluster, its security and its nodes. Requests of nodes name another cluster or an unknown broker, so they change nothing,
/// and that error shows that they got past the authorizer.
/// </summary>
internal static class ClusterRows
{
    private const string OtherCluster = "AAAAAAAAAAAAAAAAAAAAAQ";
    private const int Unknown = 999;

    public static Row[] All { get; } =
    [
        Row.Of(_ => new ApiVersionsRequest { ClientSoftwareName = "a", ClientSoftwareVersion = "1" }, reduce: WithoutLists) with { IsOpen = true },
        new("SaslHandshake", ApiKey.SaslHandshake, HandshakeAsync) { IsOpen = true, Lowest = 1 },
        Row.Of(_ => new SaslAuthenticateRequest()) with { IsOpen = true },
        Row.Of(_ => new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }) with { Only = ApiListeners.Broker },
        Row.Of(_ => new DescribeClusterRequest { EndpointType = 2, IncludeClusterAuthorizedOperations = true }, "of controllers") with { Only = ApiListeners.Controller, Lowest = 1 },
        Row.Of(cell => new DescribeQuorumRequest { Topics = [new() { TopicName = cell.Topic, Partitions = [new()] }] }),
        Row.Of(_ => new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "no.such.feature", MaxVersionLevel = 1 }] }),
        Row.Of(_ => new UnregisterBrokerRequest { BrokerId = Unknown }),
        Row.Of(_ => new UnregisterControllerRequest { ControllerId = Unknown }),
        Row.Of(cell => Acls.Description(cell.Topic, principal: "User:by_name")),
        Row.Of(cell => new CreateAclsRequest { Creations = [Acls.Of(Acls.Topic, cell.Topic, principal: "User:created")] }),
        Row.Of(cell => new DeleteAclsRequest { Filters = [Acls.Deletion(cell.Topic)] }),
        Row.Of(_ => new DescribeClientQuotasRequest { Components = [new() { EntityType = "user", Match = "nobody" }] }),
        Row.Of(_ => new AlterClientQuotasRequest { Entries = [QuotaScenarios.Entry("user=nobody", ("producer_byte_rate", 1))], ValidateOnly = true }),
        Row.Of(_ => new DescribeUserScramCredentialsRequest { Users = [new() { Name = "nobody" }] }) with { IsJudgedByBroker = true },
        Row.Of(_ => new AlterUserScramCredentialsRequest { Deletions = [new() { Name = "nobody", Mechanism = 1 }] }),
        new("CreateDelegationToken", ApiKey.CreateDelegationToken, CreateTokenAsync) { Only = ApiListeners.Controller },
        Row.Of(_ => InvalidToken(owner: ""), "for oneself") with { Only = ApiListeners.Broker },
        Row.Of(_ => InvalidToken(owner: "other"), "for another") with { Only = ApiListeners.Broker, Lowest = 3 },
        Row.Of(cell => new RenewDelegationTokenRequest { Hmac = cell.Hmac }),
        Row.Of(cell => new ExpireDelegationTokenRequest { Hmac = cell.Hmac, ExpiryTimePeriodMs = 86_400_000 }),
        Row.Of(
            cell => new DescribeDelegationTokenRequest { Owners = [new() { PrincipalType = "User", PrincipalName = cell.Exists ? Account.Super.Name : "nobody" }] },
            reduce: all => all.Tokens.RemoveAll(token => !token.Renewers.Exists(renewer => renewer.PrincipalName == Account.Allowed.Name))) with { IsJudgedByBroker = true },
        Row.Of(_ => new AddRaftVoterRequest { ClusterId = OtherCluster, TimeoutMs = 30_000 }),
        Row.Of(_ => new RemoveRaftVoterRequest { ClusterId = OtherCluster }),

        // Unlike Kafka, we do not tell a node of another cluster who leads this one.
        Row.Of(_ => new UpdateRaftVoterRequest { ClusterId = OtherCluster }, reduce: updated => updated.CurrentLeader = new()),
        Row.Of(_ => new VoteRequest { ClusterId = OtherCluster }),
        Row.Of(_ => new BeginQuorumEpochRequest { ClusterId = OtherCluster }),
        Row.Of(_ => new EndQuorumEpochRequest { ClusterId = OtherCluster }),
        Row.Of(_ => new FetchSnapshotRequest { ClusterId = OtherCluster }),
        Row.Of(_ => new FetchRequest { ClusterId = OtherCluster }, "of the metadata") with { Only = ApiListeners.Controller, Lowest = 12 },
        Row.Of(_ => new BrokerRegistrationRequest { BrokerId = Unknown, ClusterId = OtherCluster }),
        Row.Of(_ => new BrokerHeartbeatRequest { BrokerId = Unknown }),
        Row.Of(_ => new ControllerRegistrationRequest { ControllerId = Unknown }),
        Row.Of(_ => new AlterPartitionRequest { BrokerId = Unknown, Topics = [new() { TopicId = Cell.MissingId }] }),
        Row.Of(_ => new AssignReplicasToDirsRequest { BrokerId = Unknown }),
        Row.Of(_ => new AllocateProducerIdsRequest { BrokerId = Unknown }),
        Row.Of(_ => EnvelopeScenarios.Of(Deletion, 1, Account.Super.Name)),
        new("Envelope for each user", ApiKey.Envelope, ForwardAsync),
    ];

    private static DeleteTopicsRequest Deletion => new() { TopicNames = ["missing-topic"], TimeoutMs = 30_000 };

    private static void WithoutLists(ApiVersionsResponse versions) => (versions.ApiKeys, versions.SupportedFeatures, versions.FinalizedFeatures) = ([], [], []);

    /// <summary>A broker refuses this renewer after it has checked the rights.</summary>
    private static CreateDelegationTokenRequest InvalidToken(string owner) =>
        new() { OwnerPrincipalType = owner.Length == 0 ? "" : "User", OwnerPrincipalName = owner, Renewers = [new() { PrincipalType = "Group" }] };

    private static async Task CreateTokenAsync(Cell cell)
    {
        if (cell.Exists && await cell.Peer.AskAsync(new CreateDelegationTokenRequest(), cell.Version) is { ErrorCode: ErrorCode.None } token)
        {
            await TokenScenarios.DiscardAsync(cell.Peer, token);
        }
    }

    /// <summary>After a log-in, a handshake begins another one, so the connection is of no further use.</summary>
    private static async Task HandshakeAsync(Cell cell)
    {
        await cell.Peer.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, cell.Version);
        await cell.Peer.ReconnectAsync();
    }

    /// <summary>The super user passes on a request that the cell's user has sent from another host.</summary>
    private static async Task ForwardAsync(Cell cell)
    {
        Peer broker = await cell.Node.AsAsync(Account.Super, ApiListeners.Controller);
        cell.Peer.Transcript.Add("Envelope", await broker.PrepareAsync(EnvelopeScenarios.Of(Deletion, 1, cell.Account.Name), cell.Version));
    }
}
