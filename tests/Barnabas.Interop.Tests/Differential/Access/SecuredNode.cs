using Barnabas.Differential.Tests.Access;
using Barnabas.Interop.Tests.Differential.Scenarios;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Interop.Tests.Differential.Access;

/// <summary>
/// A node with an authorizer, the ACLs of all accounts, and the resources of <see cref="Cell"/>. As broker and as controller it has one listener with SASL and one
/// for anonymous clients.
/// </summary>
internal sealed class SecuredNode(BrokerProcess process) : IAsyncDisposable
{
    private const string Hour = "3600000";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly int _saslPort = Ports.Next();
    private readonly int _openControllerPort = Ports.Next();
    private readonly Dictionary<(Account, ApiListeners), Peer> _peers = [];

    public BrokerProcess Process => process;

    public Peer Admin => _peers[(Account.Super, ApiListeners.Broker)];

    /// <summary>Of a token that the super user owns and the allowed one may renew.</summary>
    public ReadOnlyMemory<byte> Hmac { get; private set; }

    /// <summary>A topic that is there to be deleted; null once that has happened.</summary>
    public string? Spare { get; set; }

    /// <summary>Sets what all nodes of a secured cluster have in common.</summary>
    public static void Secure(BrokerProcess node, Account self)
    {
        string users = string.Join(' ', Account.All.Where(static account => !account.IsAnonymous).Select(static account => $"user_{account.Name}=\"{account.Password}\""));
        node.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,OPEN:PLAINTEXT");
        node.Set("inter.broker.listener.name", "SASL");
        node.Set("sasl.enabled.mechanisms", "PLAIN");
        node.Set("sasl.mechanism.inter.broker.protocol", "PLAIN");
        node.Set("sasl.mechanism.controller.protocol", "PLAIN");
        node.Set("listener.name.sasl.plain.sasl.jaas.config", $"{self.Login} {users};");
        node.Set("listener.name.controller.plain.sasl.jaas.config", $"{self.Login} {users};");
        node.Set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        node.Set("super.users", $"User:nobody; User:{Account.Super.Name}");
        node.Set("delegation.token.secret.key", TokenScenarios.Secret);
    }

    public int PortOf(Account account, ApiListeners listener = ApiListeners.Broker) => listener == ApiListeners.Broker
        ? account.IsAnonymous ? process.Port : _saslPort
        : account.IsAnonymous ? _openControllerPort : process.ControllerPort;

    public async Task<Peer> AsAsync(Account account, ApiListeners listener = ApiListeners.Broker)
    {
        if (!_peers.TryGetValue((account, listener), out Peer? peer))
        {
            _peers[(account, listener)] = peer = new(PortOf(account, listener), account);
            await peer.BeginAsync("spare");
        }

        return peer;
    }

    public async Task StartAsync()
    {
        string listeners = $"PLAINTEXT://{process.Bootstrap},SASL://127.0.0.1:{_saslPort},CONTROLLER://127.0.0.1:{process.ControllerPort},OPEN://127.0.0.1:{_openControllerPort}";
        Secure(process, Account.Super);
        process.Set("listeners", listeners);
        process.Set("advertised.listeners", listeners);
        process.Set("controller.listener.names", "CONTROLLER,OPEN");
        process.Set("offsets.topic.num.partitions", "1");
        process.Set("transaction.state.log.num.partitions", "1");
        process.Set("transaction.max.timeout.ms", Hour);
        process.Set("group.consumer.max.session.timeout.ms", Hour);
        process.Set("group.consumer.session.timeout.ms", Hour);
        if (process.Kind == BrokerKind.Barnabas)
        {
            // Ours serves the quorum's APIs only if other nodes can join it.
            process.Set("controller.quorum.voters", "");
            process.Set("controller.quorum.bootstrap.servers", $"127.0.0.1:{process.ControllerPort}");
            await process.FormatAsync("--standalone");
        }

        await process.StartAsync();
        await AsAsync(Account.Super);
        var created = await Admin.PrepareAsync(new CreateAclsRequest { Creations = [.. Account.All.SelectMany(static account => account.Rules)] }, 3);
        Assert.All(created.Results, static result => Assert.Equal(ErrorCode.None, result.ErrorCode));
        Hmac = (await Admin.PrepareAsync(new CreateDelegationTokenRequest { Renewers = [new() { PrincipalType = "User", PrincipalName = Account.Allowed.Name }] }, 3)).Hmac;
        await Admin.SharedTopicAsync(Known.Topic, Batches.Of("first"));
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
        await Poll.UntilAsync($"{process.Kind} accepts {request.ApiKey}", Bound, async () => isDone(response = await Admin.PrepareAsync(request, version)));
        return response;
    }
}
