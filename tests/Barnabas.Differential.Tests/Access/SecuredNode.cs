using Barnabas.Differential.Tests.Nodes;
using Barnabas.Differential.Tests.Scenarios;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Access;

/// <summary>
/// A node with an authorizer, the ACLs of all accounts, and the <see cref="Known"/> resources. As broker and as controller it has one listener with SASL and one
/// for anonymous clients.
/// </summary>
/// <param name="node">Not started yet. The caller disposes of it.</param>
/// <param name="requests">Gets the requests of all accounts.</param>
internal sealed class SecuredNode(Node node, RequestDigest? requests = null) : IAsyncDisposable
{
    private const string Hour = "3600000";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly int _saslPort = Ports.Next();
    private readonly int _openControllerPort = Ports.Next();
    private readonly Dictionary<(Account, ApiListeners), Peer> _peers = [];

    public Node Node => node;

    public Peer Admin => _peers[(Account.Super, ApiListeners.Broker)];

    /// <summary>Of a token that the super user owns and the allowed one may renew.</summary>
    public ReadOnlyMemory<byte> Hmac { get; private set; }

    /// <summary>A topic that is there to be deleted; null once that has happened.</summary>
    public string? Spare { get; set; }

    /// <summary>Whether the groups of <see cref="ShareRows"/> have been created.</summary>
    public bool HasShareGroups { get; set; }

    /// <summary>The end of <see cref="Known.WrittenPartition"/> when the row began.</summary>
    public long WrittenBefore { get; private set; }

    /// <summary>Sets what all nodes of a secured cluster have in common.</summary>
    public static void Secure(Node node, Account self)
    {
        string users = string.Join(' ', Account.All.Where(static account => !account.IsAnonymous).Select(static account => $"user_{account.Name}=\"{account.Password}\""));
        node.Settings["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,OPEN:PLAINTEXT";
        node.Settings["inter.broker.listener.name"] = "SASL";
        node.Settings["sasl.enabled.mechanisms"] = "PLAIN";
        node.Settings["sasl.mechanism.inter.broker.protocol"] = "PLAIN";
        node.Settings["sasl.mechanism.controller.protocol"] = "PLAIN";
        node.Settings["listener.name.sasl.plain.sasl.jaas.config"] = $"{self.Login} {users};";
        node.Settings["listener.name.controller.plain.sasl.jaas.config"] = $"{self.Login} {users};";
        node.Settings["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        node.Settings["super.users"] = $"User:nobody; User:{Account.Super.Name}";
        node.Settings["delegation.token.secret.key"] = TokenScenarios.Secret;
    }

    public int PortOf(Account account, ApiListeners listener = ApiListeners.Broker) => listener == ApiListeners.Broker
        ? account.IsAnonymous ? node.Port : _saslPort
        : account.IsAnonymous ? _openControllerPort : node.ControllerPort;

    public async Task<Peer> AsAsync(Account account, ApiListeners listener = ApiListeners.Broker)
    {
        if (!_peers.TryGetValue((account, listener), out Peer? peer))
        {
            _peers[(account, listener)] = peer = new(PortOf(account, listener), account, requests);
            await peer.BeginAsync("spare");
        }

        return peer;
    }

    /// <summary>Makes a row of the access matrix independent of the rows before it.</summary>
    public async Task BeginRowAsync(string name)
    {
        const long Latest = -1;
        await Admin.BeginAsync(name);
        Spare = null;
        var end = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = Known.Topic, Partitions = [new() { PartitionIndex = Known.WrittenPartition, Timestamp = Latest }] }] };
        WrittenBefore = (await Admin.PrepareAsync(end, 5)).Topics[0].Partitions[0].Offset;
    }

    public async Task StartAsync()
    {
        string listeners = $"PLAINTEXT://127.0.0.1:{node.Port},SASL://127.0.0.1:{_saslPort},CONTROLLER://127.0.0.1:{node.ControllerPort},OPEN://127.0.0.1:{_openControllerPort}";
        Secure(node, Account.Super);
        node.Settings["listeners"] = listeners;
        node.Settings["advertised.listeners"] = listeners;
        node.Settings["controller.listener.names"] = "CONTROLLER,OPEN";
        node.Settings["offsets.topic.num.partitions"] = "1";
        node.Settings["transaction.state.log.num.partitions"] = "1";
        node.Settings["connections.max.idle.ms"] = Hour;
        node.Settings["transaction.max.timeout.ms"] = Hour;
        node.Settings["group.consumer.max.session.timeout.ms"] = Hour;
        node.Settings["group.consumer.session.timeout.ms"] = Hour;
        if (!node.IsApache)
        {
            // Ours serves the quorum's APIs only if other nodes can join it.
            node.Settings["controller.quorum.voters"] = "";
            node.Settings["controller.quorum.bootstrap.servers"] = $"127.0.0.1:{node.ControllerPort}";
        }

        await node.StartAsync();
        await AsAsync(Account.Super);
        var created = await Admin.PrepareAsync(new CreateAclsRequest { Creations = [.. Account.All.SelectMany(static account => account.Rules)] }, 3);
        Assert.All(created.Results, static result => Assert.Equal(ErrorCode.None, result.ErrorCode));
        Hmac = (await Admin.PrepareAsync(new CreateDelegationTokenRequest { Renewers = [new() { PrincipalType = "User", PrincipalName = Account.Allowed.Name }] }, 3)).Hmac;
        await Admin.ReusedTopicAsync(Known.Topic, 2);
        await Admin.ProduceAsync(Known.Topic, Batches.Of("first"));
        await CreateGroupsAsync();
        await BeginTransactionAsync();
        await Admin.SettleAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Peer peer in _peers.Values)
        {
            await peer.DisposeAsync();
        }
    }

    private async Task CreateGroupsAsync()
    {
        await UntilAsync(new FindCoordinatorRequest { Key = Known.Group }, 3, static found => found.ErrorCode == ErrorCode.None);
        await UntilAsync(
            new OffsetCommitRequest { GroupId = Known.Group, Topics = [new() { Name = Known.Topic, Partitions = [new()] }] },
            8,
            static committed => committed.Topics[0].Partitions[0].ErrorCode == ErrorCode.None);
        await UntilAsync(
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = Known.Consumers,
                MemberId = "member",
                RebalanceTimeoutMs = 60_000,
                SubscribedTopicNames = [Known.Topic],
                TopicPartitions = [],
            },
            1,
            static joined => joined.Assignment?.TopicPartitions.Count > 0);
    }

    private async Task BeginTransactionAsync()
    {
        await UntilAsync(new FindCoordinatorRequest { Key = Known.Transaction, KeyType = 1 }, 3, static found => found.ErrorCode == ErrorCode.None);
        var producer = await UntilAsync(
            new InitProducerIdRequest { TransactionalId = Known.Transaction, TransactionTimeoutMs = int.Parse(Hour) }, 4, static started => started.ErrorCode == ErrorCode.None);
        await UntilAsync(
            new AddPartitionsToTxnRequest
            {
                V3AndBelowTransactionalId = Known.Transaction,
                V3AndBelowProducerId = producer.ProducerId,
                V3AndBelowProducerEpoch = producer.ProducerEpoch,
                V3AndBelowTopics = [new() { Name = Known.Topic, Partitions = [0] }],
            },
            3,
            static added => added.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode == ErrorCode.None);
    }

    private async Task<TResponse> UntilAsync<TResponse>(IRequest<TResponse> request, short version, Func<TResponse, bool> isDone)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        TResponse response = new();
        await Poll.UntilAsync($"the node accepts {request.ApiKey}", Bound, async () => isDone(response = await Admin.PrepareAsync(request, version)));
        return response;
    }
}
