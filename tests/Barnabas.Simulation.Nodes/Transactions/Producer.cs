using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>One life of a transactional producer, on the wire. Each call repeats its request as long as clients would, and returns whether it has succeeded.</summary>
/// <param name="id">The transactional id, which is also the name of the group.</param>
/// <param name="dialect">The request versions.</param>
/// <param name="client">Sends the requests.</param>
/// <param name="echo">Sends some of them again later, like an abandoned connection that delivers after all.</param>
/// <param name="routes">Where they go.</param>
/// <param name="ledger">Hears what was acknowledged.</param>
internal sealed class Producer(string id, Dialect dialect, Client client, Client echo, Routes routes, TransactionLedger ledger)
{
    public const int TimeoutMs = 4000;

    private const short FirstVersionWithStable = 7;

    private readonly int[] _sequences = new int[Routes.Partitions];
    private readonly HashSet<int> _added = [];
    private long _producerId = -1;
    private short _epoch = -1;

    /// <summary>
    /// Whether a request of this epoch may still arrive, or has failed. Without an epoch for each transaction it could become part of the next one, so a careful old client
    /// asks for a new epoch first. A new producer needs one too.
    /// </summary>
    public bool NeedsEpoch { get; private set; } = true;

    public async Task<bool> InitAsync()
    {
        var request = new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = TimeoutMs, ProducerId = _producerId, ProducerEpoch = _epoch };
        var started = await CallAsync(Coordinator, request, dialect.InitProducerId, static response => response.ErrorCode);
        if (started is not null)
        {
            Adopt(started.ProducerId, started.ProducerEpoch);
        }

        return started is not null;
    }

    /// <summary>Sends a batch. If it <paramref name="isLate"/>, the producer gives up before the request arrives.</summary>
    public async Task<bool> SendAsync(int partition, int[] values, bool isLate)
    {
        if (!dialect.HasEpochs && _added.Add(partition) && !await AddAsync(partition))
        {
            return false;
        }

        using var batch = new RecordBatchBuilder(new() { ProducerId = _producerId, ProducerEpoch = _epoch, BaseSequence = _sequences[partition], IsTransactional = true });
        _sequences[partition] += values.Length;
        foreach (int value in values)
        {
            batch.Append(client.NowMs, BitConverter.GetBytes(value), BitConverter.GetBytes(value));
        }

        var request = new ProduceRequest
        {
            TransactionalId = id,
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new() { Name = Routes.Topic, PartitionData = [new() { Index = partition, Records = new RecordData(batch.ToArray()) }] }],
        };
        int Leader() => routes.LeaderOf(partition);
        if (isLate)
        {
            NeedsEpoch = true;
            Echo(Leader, request, dialect.Produce);
            return false;
        }

        var written = await CallAsync(Leader, request, dialect.Produce, static response => response.Responses[0].PartitionResponses[0].ErrorCode, mayEcho: true);
        if (written is not null)
        {
            ledger.OnAcknowledged(partition, written.Responses[0].PartitionResponses[0].BaseOffset + values.Length - 1);
        }

        return written is not null;
    }

    /// <summary>Adds an offset of the producer's own group, which has no members.</summary>
    public Task<bool> SendOffsetAsync(long offset) => SendOffsetAsync(id, partition: 0, offset, member: "", memberEpoch: -1);

    public async Task<bool> SendOffsetAsync(string group, int partition, long offset, string member, int memberEpoch)
    {
        var add = new AddOffsetsToTxnRequest { TransactionalId = id, ProducerId = _producerId, ProducerEpoch = _epoch, GroupId = group };
        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = id,
            GroupId = group,
            MemberId = member,
            GenerationId = memberEpoch,
            ProducerId = _producerId,
            ProducerEpoch = _epoch,
            Topics = [new() { Name = Routes.Topic, Partitions = [new() { PartitionIndex = partition, CommittedOffset = offset }] }],
        };
        int GroupCoordinator() => routes.GroupCoordinatorOf(group);
        return (dialect.HasEpochs || await CallAsync(Coordinator, add, dialect.AddToTxn, static response => response.ErrorCode) is not null)
            && await CallAsync(GroupCoordinator, commit, dialect.TxnOffsetCommit, static response => response.Topics[0].Partitions[0].ErrorCode, dialect.HasEpochs) is not null;
    }

    public async Task<bool> EndAsync(bool commit)
    {
        _added.Clear();
        var request = new EndTxnRequest { TransactionalId = id, ProducerId = _producerId, ProducerEpoch = _epoch, Committed = commit };
        var ended = await CallAsync(Coordinator, request, dialect.EndTxn, static response => response.ErrorCode, dialect.HasEpochs);
        if (ended is not null && dialect.HasEpochs)
        {
            Adopt(ended.ProducerId, ended.ProducerEpoch);
        }

        return ended is not null;
    }

    /// <summary>Fetches the group's stable offset, and has the ledger check it.</summary>
    public async Task CheckOffsetAsync()
    {
        long least = ledger.LeastOffset(id);
        var request = new OffsetFetchRequest { GroupId = id, RequireStable = true, Topics = [new() { Name = Routes.Topic, PartitionIndexes = [0] }] };
        if (await CallAsync(() => routes.GroupCoordinatorOf(id), request, FirstVersionWithStable, ErrorOf) is { } fetched)
        {
            ledger.OnOffset(id, fetched.Topics[0].Partitions[0].CommittedOffset, least);
        }

        static ErrorCode ErrorOf(OffsetFetchResponse response) => response.ErrorCode != ErrorCode.None ? response.ErrorCode : response.Topics[0].Partitions[0].ErrorCode;
    }

    private int Coordinator() => routes.CoordinatorOf(id);

    private void Adopt(long producerId, short epoch)
    {
        (_producerId, _epoch, NeedsEpoch) = (producerId, epoch, false);
        Array.Clear(_sequences);
    }

    private async Task<bool> AddAsync(int partition)
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = id,
            V3AndBelowProducerId = _producerId,
            V3AndBelowProducerEpoch = _epoch,
            V3AndBelowTopics = [new() { Name = Routes.Topic, Partitions = [partition] }],
        };
        return await CallAsync(Coordinator, request, dialect.AddToTxn, static response => response.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode) is not null;
    }

    /// <summary>Returns the response, or null if the request is refused for good.</summary>
    private async Task<TResponse?> CallAsync<TResponse>(Func<int> node, IRequest<TResponse> request, short version, Func<TResponse, ErrorCode> errorOf, bool mayEcho = false)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        if (mayEcho && client.Chance(request.ApiKey == ApiKey.EndTxn ? 50 : 15))
        {
            Echo(node, request, version);
        }

        while (true)
        {
            int asked = node();
            var response = await client.AskAsync(asked, request.ApiKey, request, version);
            var error = response is null ? ErrorCode.NetworkException : errorOf(response);
            client.Log($"{id} {_producerId}/{_epoch}: {request.ApiKey} v{version} to {Node.NameOf(asked + 1)}: {error}");
            if (error == ErrorCode.None)
            {
                return response;
            }

            if (!ClientErrors.IsRetriable(error, request.ApiKey, version))
            {
                bool hasExpired = ledger.IdsExpire && error == ErrorCode.InvalidProducerIdMapping;
                if (!hasExpired && !ClientErrors.IsRefusal(error, request.ApiKey, version, isOfMember: request is TxnOffsetCommitRequest { GenerationId: >= 0 }))
                {
                    ledger.Report(Anomaly.UnexpectedError, $"{id} gets {error} for {request.ApiKey} v{version}");
                }

                NeedsEpoch = true;
                return null;
            }

            NeedsEpoch |= response is null;
            await client.PauseAsync(TimeSpan.FromMilliseconds(200));
        }
    }

    private void Echo<TResponse>(Func<int> node, IRequest<TResponse> request, short version)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => echo.Start(async () =>
    {
        await echo.PauseAsync(TimeSpan.FromMilliseconds(echo.Chance(50) ? 50 : 1000));
        echo.Log($"{id}: a late {request.ApiKey}");
        await echo.AskAsync(node(), request.ApiKey, request, version);
    });
}
